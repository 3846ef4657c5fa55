#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>

#include "base/child_process.h"
#include "base/fd.h"
#include "tar/extractor.h"
#include "tar/names.h"
#include "tar/pack_files.h"
#include "tar/reader.h"
#include "tar/writer.h"

namespace swarm::tar {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::Optional;
using testing::Pair;

Writer::Sink AppendTo(std::string& out) {
  return [&out](std::string_view bytes) {
    out += bytes;
    return true;
  };
}

Reader::Source From(std::string_view bytes) {
  return [bytes]() mutable { return std::exchange(bytes, {}); };
}

// Each file is filled with 'x'.
std::string ArchiveOf(const std::vector<Header>& headers, Format format = Format::kGnu) {
  std::string out;
  Writer writer(AppendTo(out), 0, format);
  for (const Header& header : headers)
    EXPECT_TRUE(writer.Begin(header) && writer.Write(std::string(header.size, 'x')));
  EXPECT_TRUE(writer.Close());
  return out;
}

// Maps the names to the contents or the targets.
std::map<std::string, std::string> ContentsOf(const std::string& bytes) {
  std::map<std::string, std::string> out;
  Reader reader(From(bytes));
  while (archive_entry* entry = reader.Next()) {
    const char* target = archive_entry_symlink(entry);
    out[archive_entry_pathname(entry)] = target != nullptr ? target : reader.ReadAll();
  }
  EXPECT_FALSE(reader.failed()) << reader.Why("");
  return out;
}

TEST(TarNamesTest, NoNameLeadsOutOfTheRoot) {
  for (const DotDot dot_dot : {DotDot::kRefuse, DotDot::kResolve}) {
    for (const char* name : {"..", "../a", "/../a", "./a/../../b", "a//../.."})
      EXPECT_EQ(PartsOf(name, dot_dot), std::nullopt) << name;
    EXPECT_THAT(PartsOf("//a/./..b/", dot_dot), Optional(ElementsAre("a", "..b")));
    EXPECT_THAT(PartsOf("./", dot_dot), Optional(IsEmpty()));
    EXPECT_THAT(PartsOf(nullptr, dot_dot), Optional(IsEmpty()));
  }
  EXPECT_EQ(PartsOf("a/../b", DotDot::kRefuse), std::nullopt);
  EXPECT_THAT(PartsOf("a/../b", DotDot::kResolve), Optional(ElementsAre("b")));
}

TEST(TarReaderTest, KeepsOddNames) {
  const std::string odd = "\xff" + std::string(300, 'n');
  for (const Format format : {Format::kGnu, Format::kPaxForGnuTar}) {
    EXPECT_THAT(
        ContentsOf(ArchiveOf({{.path = "._a", .size = 1}, {.path = odd, .size = 2}}, format)),
        ElementsAre(Pair("._a", "x"), Pair(odd, "xx")));
  }
}

TEST(TarReaderTest, KeepsHolesAndAttributes) {
  const std::string bytes = ArchiveOf(
      {{.path = "a", .size = 8192, .extents = {{4096, 512}}, .attributes = {{"user.a", "b"}}}},
      Format::kPaxForLibarchive);
  Reader reader(From(bytes));
  archive_entry* entry = reader.Next();
  ASSERT_NE(entry, nullptr);
  EXPECT_EQ(archive_entry_xattr_count(entry), 1);
  std::map<std::int64_t, std::int64_t> data;
  while (const auto block = reader.NextBlock()) {
    if (!block->bytes.empty()) data[block->offset] = std::ssize(block->bytes);
  }
  EXPECT_THAT(data, ElementsAre(Pair(4096, 512)));
}

TEST(TarReaderTest, NoticesInputThatIsCutOffOrNotAccepted) {
  const std::string bytes = ArchiveOf({{.path = "a", .size = 2000}});
  Reader cut(From(std::string_view(bytes).substr(0, 1000)));
  ASSERT_NE(cut.Next(), nullptr);
  (void)cut.ReadAll();
  EXPECT_TRUE(cut.failed());
  EXPECT_EQ(cut.Next(), nullptr);

  EXPECT_TRUE(Reader(From("")).failed());
  EXPECT_FALSE(Reader(From(""), kEmpty).failed());
  EXPECT_TRUE(Reader([] { return std::nullopt; }).failed());
}

TEST(TarWriterTest, AnAbandonedArchiveHasNoEndMark) {
  std::string bytes;
  ASSERT_TRUE(Writer(AppendTo(bytes)).Begin({.path = "a"}));
  Reader reader(From(bytes));
  EXPECT_NE(reader.Next(), nullptr);
  EXPECT_EQ(reader.Next(), nullptr);
  EXPECT_EQ(reader.EndMarkBytes(), 0);
}

TEST(TarWriterTest, ASinkThatRefusesIsNotCalledAgain) {
  int calls = 0;
  Writer writer([&calls](std::string_view) { return ++calls == 0; });
  EXPECT_FALSE(writer.Begin({.path = "a"}));
  EXPECT_FALSE(writer.Close());
  EXPECT_TRUE(writer.SinkHasRefused());
  EXPECT_EQ(calls, 1);
}

class TarFilesTest : public testing::Test {
 protected:
  static constexpr int kRefused = 10;
  static constexpr int kCannotConfine = 11;

  void SetUp() override {
    std::string pattern = testing::TempDir() + "tar-XXXXXX";
    ASSERT_NE(mkdtemp(pattern.data()), nullptr);
    top_ = pattern;
    fs::create_directory(top_ / "in");
    std::ofstream(top_ / "outside") << "kept";
  }
  void TearDown() override {
    EXPECT_EQ(Content("outside"), "kept");
    EXPECT_EQ(fs::hard_link_count(top_ / "outside"), 1U);
    fs::remove_all(top_);
  }

  std::string Content(const char* name) const {
    return base::ReadAll(base::Fd(open((top_ / name).c_str(), O_RDONLY | O_CLOEXEC)).get());
  }

  static std::string Locate(const char* name) {
    const auto parts = PartsOf(name, DotDot::kRefuse);
    if (!parts) _exit(kRefused);
    fs::path path = ".";
    for (const std::string& part : *parts) path /= part;
    return path;
  }

  // Extracts into the folder "in" as the helper programs do, and returns the exit code.
  int Extract(const std::vector<Header>& headers, bool confined = false) const {
    const std::string bytes = ArchiveOf(headers);
    const pid_t child = fork();
    if (child != 0) {
      const int status = base::WaitForChild(child);
      return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    }
    if (!LoadCharacterSets() || chdir((top_ / "in").c_str()) != 0) _exit(2);
    if (confined && chroot(".") != 0 && (unshare(CLONE_NEWUSER) != 0 || chroot(".") != 0))
      _exit(kCannotConfine);
    Reader input(From(bytes));
    Extractor disk({.locate = Locate});
    while (archive_entry* entry = input.Next()) {
      if (!disk.Add(input, entry, Locate(archive_entry_pathname(entry)), "it")) _exit(1);
    }
    _exit(!input.failed() && disk.Close("it") ? 0 : 1);
  }

  fs::path top_;
};

TEST_F(TarFilesTest, ExtractsModesTimesAndHardLinks) {
  ASSERT_EQ(Extract({{.path = "d/a", .mode = S_IFREG | 0640, .size = 3, .modified = {1000, 0}},
                     {.path = "b", .original = "/d/a"}}),
            0);
  struct stat info{};
  ASSERT_EQ(stat((top_ / "in/b").c_str(), &info), 0);
  EXPECT_EQ(info.st_mode, S_IFREG | 0640U);
  EXPECT_EQ(info.st_mtime, 1000);
  EXPECT_EQ(info.st_nlink, 2U);
  EXPECT_EQ(Content("in/b"), "xxx");
}

TEST_F(TarFilesTest, NamesAndHardLinksStayInside) {
  EXPECT_EQ(Extract({{.path = "../outside", .size = 1}}), kRefused);
  EXPECT_EQ(Extract({{.path = "a", .original = "../outside"}}), kRefused);
  EXPECT_EQ(Extract({{.path = "a", .original = top_ / "outside"}}), 1);
  EXPECT_EQ(Extract({{.path = top_ / "outside", .size = 1}}), 0);
}

TEST_F(TarFilesTest, AFileReplacesALinkInsteadOfFollowingIt) {
  EXPECT_EQ(Extract({{.path = "a", .mode = S_IFLNK | 0777, .link_target = "../outside"},
                     {.path = "a", .size = 1}}),
            0);
  EXPECT_EQ(Content("in/a"), "x");
}

TEST_F(TarFilesTest, ALinkToAFolderDoesNotLeadOutOfTheChroot) {
  const int code = Extract({{.path = "up", .mode = S_IFLNK | 0777, .link_target = ".."},
                            {.path = "up/outside", .size = 1}},
                           true);
  if (code == kCannotConfine) GTEST_SKIP() << "chroot is not permitted";
  EXPECT_EQ(code, 0);
  EXPECT_EQ(Content("in/outside"), "x");
}

TEST_F(TarFilesTest, PacksAFolderWithoutFollowingLinks) {
  fs::create_directory(top_ / "in/d");
  std::ofstream(top_ / "in/d/a") << "text";
  fs::create_symlink("..", top_ / "in/up");
  ASSERT_EQ(mkfifo((top_ / "in/pipe").c_str(), 0600), 0);
  const base::Fd own_files(open("/proc/self/fd", O_PATH | O_CLOEXEC));
  const auto pack = [&](const char* name, int through) {
    std::string bytes;
    Writer out(AppendTo(bytes), 1024);
    const auto includes = [](const std::string&, mode_t mode) { return !S_ISFIFO(mode); };
    EXPECT_TRUE(PackFiles(out, top_ / "in", name, {.includes = includes, .own_files = through}));
    return ContentsOf(bytes);
  };
  EXPECT_THAT(pack("", -1), ElementsAre(Pair("d/", ""), Pair("d/a", "text"), Pair("up", "..")));
  EXPECT_THAT(pack("n", own_files.get()), ElementsAre(Pair("n/", ""), Pair("n/d/", ""),
                                                      Pair("n/d/a", "text"), Pair("n/up", "..")));
}

TEST_F(TarFilesTest, PackingReportsAFileThatShrinksOrIsMissing) {
  std::ofstream(top_ / "in/a") << "text";
  std::string bytes;
  Writer out(AppendTo(bytes));
  const PackOptions shrinking{
      .includes = [](const std::string& path, mode_t) { return truncate(path.c_str(), 1) == 0; }};
  EXPECT_EQ(PackFiles(out, top_ / "in/a", "a", shrinking).error_or(Error()).code, Code::kAborted);
  EXPECT_EQ(PackFiles(out, top_ / "in/b", "b", shrinking).error_or(Error()).number, ENOENT);
}

}  // namespace
}  // namespace swarm::tar
