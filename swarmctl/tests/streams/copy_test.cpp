// The local side of `swarmctl cp`.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "image_builder.h"
#include "streams/copy_plan.h"
#include "streams/tar_files.h"
#include "support/process.h"

namespace swarm::ctl {
namespace {

namespace fs = std::filesystem;
using images::test::Tar;
using images::test::TarEntry;
using test::ReadText;
using test::WriteText;
using testing::HasSubstr;

std::string Planned(const std::string& source, bool folder, const std::string& to, PathKind kind) {
  const auto plan = PlanCopy(source, folder, to, kind);
  return plan.ok() ? plan->folder + " " + plan->name : plan.status().message();
}

TEST(CopyPlanTest, FollowsDockersRules) {
  EXPECT_EQ(Planned("/a/f", false, "/b/g", PathKind::kAbsent), "/b g");
  EXPECT_EQ(Planned("/a/f", false, "g", PathKind::kFile), ". g");
  EXPECT_EQ(Planned("/a/f", false, "/b", PathKind::kFolder), "/b f");
  EXPECT_THAT(Planned("/a/f", false, "/b/", PathKind::kAbsent), HasSubstr("no such folder"));
  EXPECT_THAT(Planned("/a/f", false, "/dev/null", PathKind::kOther), HasSubstr("neither"));
  EXPECT_EQ(Planned("/a/d", true, "/b/", PathKind::kAbsent), "/ b");
  EXPECT_EQ(Planned("/a/d/.", true, "/b", PathKind::kAbsent), "/ b");
  EXPECT_EQ(Planned("/a/d/", true, "/b", PathKind::kFolder), "/b d");
  for (const char* contents : {"/a/d/.", ".", "/", "a/.."}) {
    EXPECT_EQ(Planned(contents, true, "/b", PathKind::kFolder), "/b ");
  }
  EXPECT_THAT(Planned("/a/d", true, "/b", PathKind::kFile), HasSubstr("it is a file"));
}

TEST(CopyPlanTest, AColonNamesATaskUnlessThePathIsPlainlyLocal) {
  EXPECT_EQ(ParseCopyArgument("web.1:/a:b").task, "web.1");
  EXPECT_EQ(ParseCopyArgument("web.1:/a:b").path, "/a:b");
  for (const char* local : {"./a:b", "/a:b", "d/a:b", ":a", "-"}) {
    EXPECT_EQ(ParseCopyArgument(local).task, "") << local;
    EXPECT_EQ(ParseCopyArgument(local).path, local);
  }
}

class TarFilesTest : public testing::Test {
 protected:
  TarFilesTest() {
    fs::create_directory(into);
    fs::create_directory(outside);
    WriteText(outside + "/file", "untouched");
  }
  Status Unpack(std::string_view tar, const std::string& name = "copy") {
    return UnpackFiles(
        {into, name}, [&]() -> Result<std::string_view> { return std::exchange(tar, {}); },
        [this](const std::string& path) { skipped.push_back(path); });
  }
  void ExpectNothingOutside() const {
    const auto count = [](const std::string& path) {
      return std::distance(fs::directory_iterator(path), fs::directory_iterator());
    };
    EXPECT_EQ(count(folder.path()), 2);
    EXPECT_EQ(count(outside), 1);
    EXPECT_EQ(ReadText(outside + "/file"), "untouched");
    EXPECT_EQ(fs::hard_link_count(outside + "/file"), 1U);
  }

  test::TemporaryFolder folder;
  const std::string into = folder / "into";
  const std::string outside = folder / "outside";
  std::vector<std::string> skipped;
};

TEST_F(TarFilesTest, AFolderComesBackAsItWasPacked) {
  const std::string odd = "/sub/\xff\xc3\xa4" + std::string(150, 'n');
  fs::create_directory(outside + "/sub");
  WriteText(outside + odd, std::string(200'000, 'x'));
  fs::permissions(outside + odd, fs::perms(04751));
  fs::create_symlink("/nowhere", outside + "/link");
  ASSERT_EQ(mkfifo((outside + "/pipe").c_str(), 0600), 0);
  const auto long_ago = std::chrono::floor<std::chrono::seconds>(fs::last_write_time(outside)) -
                        std::chrono::years(1);
  fs::create_directory(outside + "/locked");
  fs::last_write_time(outside + "/sub", long_ago);
  fs::permissions(outside + "/locked", fs::perms(0555));
  std::string tar;
  const auto write = [&](std::string_view block) { return !tar.append(block).empty(); };
  ASSERT_EQ(
      PackFiles(outside, "top", write, [this](const std::string& p) { skipped.push_back(p); }),
      Status());
  ASSERT_EQ(Unpack(tar), Status());
  EXPECT_EQ(ReadText(into + "/copy" + odd), ReadText(outside + odd));
  EXPECT_EQ(fs::status(into + "/copy" + odd).permissions(), fs::perms(0751));
  EXPECT_EQ(fs::status(into + "/copy/locked").permissions(), fs::perms(0555));
  EXPECT_TRUE(fs::last_write_time(into + "/copy/sub") == long_ago);
  EXPECT_EQ(fs::read_symlink(into + "/copy/link"), "/nowhere");
  EXPECT_THAT(skipped, testing::ElementsAre(outside + "/pipe"));
}

TEST_F(TarFilesTest, AFileIsReplacedOnlyByACompleteOne) {
  WriteText(into + "/copy", "old");
  const std::string tar = Tar({{"f", std::string(5000, 'x')}});
  EXPECT_FALSE(Unpack(tar.substr(0, tar.find("xxxx") + 100)).ok());
  EXPECT_EQ(ReadText(into + "/copy"), "old");
  EXPECT_EQ(std::distance(fs::directory_iterator(into), fs::directory_iterator()), 1);
  EXPECT_EQ(Unpack(tar), Status());
  EXPECT_EQ(fs::file_size(into + "/copy"), 5000U);
}

TEST_F(TarFilesTest, AFileHasNoNameUntilItIsComplete) {
  const std::string tar = Tar({{"f", std::string(5000, 'x')}});
  std::size_t given = 0;
  const auto read = [&]() -> Result<std::string_view> {
    if (given < 5000) {
      EXPECT_TRUE(fs::is_empty(into)) << "a killed swarmctl would leave a partial file behind";
    }
    const std::string_view block = std::string_view(tar).substr(given, 512);
    given += block.size();
    return block;
  };
  EXPECT_EQ(UnpackFiles({into, "copy"}, read, nullptr), Status());
  EXPECT_EQ(ReadText(into + "/copy"), std::string(5000, 'x'));
}

TEST_F(TarFilesTest, NothingIsWrittenOutsideOfTheDestination) {
  const TarEntry top{"top", "", TarEntry::kFolder};
  const TarEntry link{"top/link", outside, TarEntry::kSymbolicLink};
  const std::vector<std::vector<TarEntry>> refused = {
      {top, {"top/../../outside/file", "x"}},
      {top, link, {"top/link/file", "x"}},
      {top, link, {"top/link", "", TarEntry::kFolder}},
      {top, link, {"top/hard", "top/link/file", TarEntry::kHardLink}},
      {top, {"top/hard", "../outside/file", TarEntry::kHardLink}},
      {top, {"top/hard", outside + "/file", TarEntry::kHardLink}},
      {top, {outside + "/file", "x"}},
  };
  for (const char* name : {"copy", ""}) {
    for (const auto& entries : refused) {
      EXPECT_FALSE(Unpack(Tar(entries), name).ok()) << entries.back().name;
      ExpectNothingOutside();
    }
  }
  EXPECT_THAT(Unpack(Tar({top, {"sibling", "x"}})).message(), HasSubstr("outside of what is"));
  EXPECT_EQ(Unpack(Tar({top,
                        {"top/f", outside + "/file", TarEntry::kSymbolicLink},
                        {"top/f", "x"},
                        {"top/g", "top/f", TarEntry::kHardLink},
                        {"top/null", "", TarEntry::kCharacterDevice}})),
            Status());
  EXPECT_EQ(ReadText(into + "/copy/g"), "x");
  EXPECT_THAT(skipped, testing::ElementsAre(into + "/copy/null"));
  ExpectNothingOutside();
}

TEST_F(TarFilesTest, RandomArchivesStayInside) {
  std::mt19937 random(7);
  const std::vector<std::string> names = {"a", "a", "a", "b", ".", "..", "", "outside", "file"};
  const auto path = [&] {
    std::string out = "a";
    for (auto more = random() % 4; more > 0; --more) out += "/" + names[random() % names.size()];
    return out;
  };
  int accepted = 0;
  for (int run = 0; run < 400; ++run) {
    std::vector<TarEntry> entries = {{"a", "", TarEntry::kFolder}};
    for (auto more = 1 + random() % 4; more > 0; --more) {
      const auto type = static_cast<TarEntry::Type>(random() % 4);
      const std::string target = random() % 2 == 0 ? outside : path();
      entries.push_back({path(), type == TarEntry::kFolder ? "" : target, type});
    }
    accepted += Unpack(Tar(entries), run % 2 == 0 ? "copy" : "").ok();
    ExpectNothingOutside();
  }
  EXPECT_GT(accepted, 0);
}

}  // namespace
}  // namespace swarm::ctl
