// What layers look like once they are unpacked, also when their archives are hostile.
#include <linux/capability.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <cstdio>
#include <optional>

#include "registry/reference.h"
#include "store_rig.h"

namespace swarm::images::test {
namespace {

using enum TarEntry::Type;

struct stat StatusOf(const std::string& path) {
  struct stat status{};
  EXPECT_EQ(lstat(path.c_str(), &status), 0) << path;
  return status;
}

// Returns a text such as "4755 1:2".
std::string ModeAndOwner(const std::string& path) {
  const struct stat status = StatusOf(path);
  std::ostringstream out;
  out << std::oct << (status.st_mode & 07777) << std::dec << ' ' << status.st_uid << ':'
      << status.st_gid;
  return out.str();
}

std::string AttributeOf(const std::string& path, const char* name) {
  char value[256];
  const ssize_t size = lgetxattr(path.c_str(), name, value, sizeof value);
  return size < 0 ? "none" : std::string(value, static_cast<std::size_t>(size));
}

// Returns the headers of an entry that claims a size but has no content. The large uid forces a pax
// header.
std::string WithFalseSize(const std::string& name, TarEntry::Type type) {
  std::string tar = Tar({{name, "first", type, 0755, 3'000'000}});
  tar.resize(1536);
  tar.replace(1024 + 124, 11, "00000001000").replace(1024 + 148, 8, 8, ' ');
  unsigned sum = 0;
  for (const char c : tar.substr(1024)) sum += static_cast<unsigned char>(c);
  std::snprintf(&tar[1024 + 148], 7, "%06o", sum & 0777777);
  return tar;
}

class UnpackTest : public testing::Test {
 protected:
  void SetUp() override {
    SKIP_UNLESS_ROOT();
    ASSERT_EQ(node_.Open(), Status::Ok());
    if (!PrivateMount("tmpfs", root_, "")) GTEST_SKIP() << "this process lacks the right to mount";
  }

  Result<UnpackedImage> Unpack(const std::vector<std::string>& layers) {
    SWARM_RETURN_IF_ERROR(
        node_.Load(OciArchive({BuildImage({.name = "app.invalid/app", .layers = layers})}))
            .status());
    return node_.Unpack("t" + std::to_string(++tasks_), "app.invalid/app");
  }

  // Stacks the layers at root_.
  void Mount(const std::vector<std::string>& layers) {
    const auto image = Unpack(layers);
    ASSERT_THAT(image, Succeeds());
    std::string lower = root_;
    for (const std::string& layer : image->layers) lower.insert(0, layer + ":");
    mount_.emplace("overlay", root_, "lowerdir=" + lower);
    ASSERT_TRUE(*mount_);
  }

  Node node_;
  const std::string root_ = node_.scratch / "root";
  std::optional<PrivateMount> mount_;
  int tasks_ = 0;
};

TEST_F(UnpackTest, KeepsOwnersModesTimesAndCapabilities) {
  vfs_cap_data data{};
  data.magic_etc = VFS_CAP_REVISION_2 | VFS_CAP_FLAGS_EFFECTIVE;
  data.data[0].permitted = 1U << CAP_NET_RAW;
  const std::string capability(reinterpret_cast<const char*>(&data), XATTR_CAPS_SZ_2);
  ASSERT_NO_FATAL_FAILURE(Mount({Tar({
      {"./", "", kFolder, 0700},
      {"bin/", "", kFolder, 0555, 3, 4},
      {"bin/ping",
       "x",
       kFile,
       04750,
       70'000,
       3'000'000,
       {{"security.capability", capability}, {"user.a", "b"}, {"com.apple.x", "y"}}},
      {"bin/again", "bin/ping", kHardLink},
      {"bin/link", "ping", kSymbolicLink, 0777, 5, 6},
      {"bin/._ping", "not of macOS"},
      {"fifo", "", kFifo, 0640},
      {"null", "", kCharacterDevice, 0666},
  })}));
  EXPECT_EQ(ModeAndOwner(root_), "755 0:0");
  EXPECT_EQ(ModeAndOwner(root_ + "/bin"), "555 3:4");
  EXPECT_EQ(ModeAndOwner(root_ + "/bin/again"), "4750 70000:3000000");
  EXPECT_EQ(ModeAndOwner(root_ + "/bin/link"), "777 5:6");
  EXPECT_EQ(AttributeOf(root_ + "/bin/ping", "security.capability"), capability);
  EXPECT_EQ(AttributeOf(root_ + "/bin/ping", "user.a"), "b");
  EXPECT_EQ(StatusOf(root_ + "/bin/ping").st_nlink, 2U);
  EXPECT_EQ(ReadText(root_ + "/bin/._ping"), "not of macOS");
  EXPECT_TRUE(S_ISFIFO(StatusOf(root_ + "/fifo").st_mode) &&
              S_ISCHR(StatusOf(root_ + "/null").st_mode));
  for (const char* name : {"/bin", "/bin/ping", "/bin/link"})
    EXPECT_EQ(StatusOf(root_ + name).st_mtime, kTarTime);
}

TEST_F(UnpackTest, WhiteoutsHideOnlyLowerLayers) {
  ASSERT_NO_FATAL_FAILURE(Mount({
      Tar({{"gone", "1"},
           {"tree/a", "1"},
           {"opaque/old", "1"},
           {"opaque/deep/old", "1"},
           {"again/old", "1"},
           {"kept/old", "1"},
           {"both", "1"}}),
      Tar({{".wh.gone"},
           {".wh.tree"},
           {"opaque/deep/new", "2"},
           {"opaque/.wh.old"},
           {"opaque/.wh..wh..opq"},
           {".wh.again"},
           {"again/new", "2"},
           {"both", "2"},
           {".wh.both"},
           {"fresh/.wh.nothing"},
           {"kept/",
            "",
            kFolder,
            0755,
            0,
            0,
            {{"trusted.overlay.opaque", "y"}, {"trusted.overlay.redirect", "/tree"}}}}),
  }));
  EXPECT_THAT(NamesIn(root_), ElementsAre("again", "both", "fresh", "kept", "opaque"));
  EXPECT_THAT(NamesIn(root_ + "/opaque"), ElementsAre("deep"));
  EXPECT_THAT(NamesIn(root_ + "/opaque/deep"), ElementsAre("new"));
  EXPECT_THAT(NamesIn(root_ + "/again"), ElementsAre("new"));
  EXPECT_THAT(NamesIn(root_ + "/kept"), ElementsAre("old"));
  EXPECT_THAT(NamesIn(root_ + "/fresh"), IsEmpty());
  EXPECT_EQ(ReadText(root_ + "/both"), "2");
}

TEST_F(UnpackTest, AnOpaqueRootHidesEverything) {
  ASSERT_NO_FATAL_FAILURE(
      Mount({Tar({{"a", "1"}, {"d/old", "1"}}), Tar({{"d/new", "2"}, {".wh..wh..opq"}})}));
  EXPECT_THAT(NamesIn(root_), ElementsAre("d"));
  EXPECT_THAT(NamesIn(root_ + "/d"), ElementsAre("new"));
}

TEST_F(UnpackTest, ImplicitFoldersAndHardLinksLookAtLowerLayers) {
  const std::string top = Tar({{"tmp/new/file", "2"}, {"link", "bin/tool", kHardLink, 0777, 9, 9}});
  // The same layer on a different base must be unpacked separately.
  ASSERT_THAT(Unpack({Tar({{"bin/tool", "other"}}), top}), Succeeds());
  ASSERT_NO_FATAL_FAILURE(Mount(
      {Tar({{"tmp/", "", kFolder, 01777, 7, 8, {{"user.a", "b"}}}, {"bin/tool", "1", kFile, 0700}}),
       Tar({{"bin/more"}}), top}));
  EXPECT_EQ(ModeAndOwner(root_ + "/tmp"), "1777 7:8");
  EXPECT_EQ(AttributeOf(root_ + "/tmp", "user.a"), "b");
  EXPECT_EQ(ModeAndOwner(root_ + "/tmp/new"), "755 0:0");
  EXPECT_EQ(ReadText(root_ + "/link"), "1");
  EXPECT_EQ(ModeAndOwner(root_ + "/link"), "700 0:0");
  EXPECT_EQ(StatusOf(root_ + "/link").st_ino, StatusOf(root_ + "/bin/tool").st_ino);
  EXPECT_THAT(Unpack({Tar({{"bin/tool", "1"}}), Tar({{".wh.bin"}}), top}),
              FailsWith(Code::kInvalidArgument, "not a file in the image"));
}

TEST_F(UnpackTest, EmptyAndRepeatedLayersHaveFoldersOfTheirOwn) {
  EXPECT_EQ(Unpack({})->layers.size(), 1U);
  const std::string same = Tar({{"a", "1"}});
  ASSERT_NO_FATAL_FAILURE(Mount({same, Tar({}), Tar({{".wh.a"}}), std::string(1024, '\0'), same}));
  EXPECT_EQ(ReadText(root_ + "/a"), "1");
}

TEST_F(UnpackTest, ReadsWhatGnuTarWrites) {
  const TemporaryFolder folder;
  // A decomposed letter must not be composed, and a name need not be UTF-8.
  const std::vector<std::string> names = {"caf\xc3\xa9", "ne\xcc\x81", "raw\xff",
                                          std::string(200, 'x')};
  for (const std::string& name : names) WriteText(folder / name, name);
  std::filesystem::create_symlink(names[1], folder / "link");
  WriteText(folder / "sparse", "begin");
  std::filesystem::resize_file(folder / "sparse", 1 << 20);
  std::vector<std::string> archives = {TarOfFolder(folder.path())};
  for (const char* format : {"--format=pax", "--format=gnu"}) {
    ASSERT_EQ(swarm::test::Execute(
                  {"tar", format, "-Scf", node_.scratch / "tar", "-C", folder.path(), "."},
                  {{"LC_ALL", "C.UTF-8"}})
                  .code,
              0);
    archives.push_back(ReadText(node_.scratch / "tar"));
  }
  for (const std::string& archive : archives) {
    const auto image = Unpack({archive});
    ASSERT_THAT(image, Succeeds());
    EXPECT_EQ(NamesIn(image->layers[0]), NamesIn(folder.path()));
    EXPECT_EQ(ReadText(image->layers[0] + "/link"), names[1]);
    EXPECT_TRUE(ReadText(image->layers[0] + "/sparse") == ReadText(folder / "sparse"));
  }
}

TEST_F(UnpackTest, ReadsMalformedArchivesAsGoDoes) {
  const std::string last = Tar({{"empty"}, {"last", "hello"}});
  // With the second size, the hard link's header ends exactly where the reader's buffer ends.
  for (const std::size_t size : {512U, (256U << 10) - 2048}) {
    const auto image =
        Unpack({Tar({{"first", std::string(size, 'x')}}).substr(0, 512 + size) +
                WithFalseSize("hard", kHardLink) + WithFalseSize("soft", kSymbolicLink) +
                WithFalseSize("dir", kFolder) + last.substr(0, 1029)});
    ASSERT_THAT(image, Succeeds());
    EXPECT_THAT(NamesIn(image->layers[0]),
                ElementsAre("dir", "empty", "first", "hard", "last", "soft"));
    EXPECT_EQ(ReadText(image->layers[0] + "/last"), "hello");
  }
  const std::string one_empty_block = last.substr(0, 2048);
  EXPECT_THAT(Unpack({one_empty_block}), Succeeds());
  EXPECT_THAT(Unpack({one_empty_block + last}), FailsWith(Code::kInvalidArgument, "empty block"));
  for (const std::size_t size : {500U, 1028U}) {
    EXPECT_THAT(Unpack({last.substr(0, size)}), FailsWith(Code::kInvalidArgument, "cut off"));
  }
}

TEST_F(UnpackTest, ReadsZstdWithALongWindow) {
  const std::string tar = Tar({{"a", "1"}});
  BuiltImage image = BuildImage({.name = "app.invalid/app", .layers = {tar}});
  std::string packed = Compress(tar, Compression::kZstd);
  ASSERT_EQ(packed[4] & 0x20, 0) << "the zstd frame must have a window descriptor";
  packed[5] = static_cast<char>((28 - 10) << 3);
  image.blobs[image.layers[0]] = packed.substr(0, packed.size() - 1);
  ASSERT_THAT(node_.Load(DockerArchive({image})), Succeeds());
  EXPECT_THAT(node_.Unpack("a", image.name), FailsWith(Code::kInvalidArgument, "truncated"));
  image.blobs[image.layers[0]] = packed;
  ASSERT_THAT(node_.Load(DockerArchive({image})), Succeeds());
  EXPECT_THAT(node_.Unpack("b", image.name), Succeeds());
}

TEST_F(UnpackTest, ReadsEveryMemberOfGzipAndRefusesDamage) {
  const std::string tar = Tar({{"a", Noise(600'000, 1)}});
  BuiltImage image = BuildImage({.name = "app.invalid/app", .layers = {tar}});
  // Each gzip header gets a name that is so long that reads of the file end inside it.
  std::string packed;
  for (std::size_t at = 0; at < tar.size(); at += 10'007) {
    std::string member = Compress(tar.substr(at, 10'007), Compression::kGzip);
    ASSERT_EQ(member[3], 0) << "the gzip header must have no optional fields";
    member[3] = 8;
    packed += member.insert(10, std::string(30'000, 'n') + '\0');
  }
  int tasks = 0;
  const auto unpack = [&](const std::string& blob) {
    image.blobs[image.layers[0]] = blob;
    EXPECT_THAT(node_.Load(DockerArchive({image})), Succeeds());
    return node_.Unpack("t" + std::to_string(++tasks), image.name);
  };
  std::string wrong_sum = packed;
  wrong_sum[packed.size() - 6] ^= 1;
  EXPECT_THAT(unpack(wrong_sum), FailsWith(Code::kInvalidArgument, "its gzip data is damaged"));
  for (const std::size_t size : {std::size_t{5}, std::size_t{35'000}, packed.size() - 1})
    EXPECT_THAT(unpack(packed.substr(0, size)), FailsWith(Code::kInvalidArgument, "truncated"));
  EXPECT_THAT(unpack(packed + std::string(100, '\0')), Succeeds());
}

// On arm64, ISA-L before 2.32 mistakes a block that ends just past the output buffer for the last
// block, if it checks the trailer itself.
TEST_F(UnpackTest, ReadsGzipWhoseBlockEndsJustBehindTheBuffer) {
  const std::string noise = Noise(20'000, 1);
  const std::string content = std::string(256 << 10, '\0') + "x" + noise;
  // What zlib writes at level 6 up to a sync flush after the "x".
  const std::string flushed = std::string(
                                  "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\x03\xec\xc1\x21\x01\x00\x00"
                                  "\x00\x02\x20\x67\x3b\xdf\xec\x07\x20\x01",
                                  26) +
                              std::string(253, '\0') +
                              std::string("\x78\x1d\x00\x00\x00\xff\xff", 7);
  const std::string stored_block = "\x01\x20\x4e\xdf\xb1" + noise;
  BuiltImage image = BuildImage({.name = "app.invalid/app", .layers = {content}});
  std::string& blob = image.blobs[image.layers[0]];
  blob = flushed + stored_block + blob.substr(blob.size() - 8);
  ASSERT_THAT(node_.Load(DockerArchive({image})), Succeeds());
  EXPECT_THAT(node_.Unpack("t", image.name), Succeeds());
}

TEST_F(UnpackTest, WhiteoutsOfAFolderThatALinkReplacesLeaveItsTargetAlone) {
  ASSERT_NO_FATAL_FAILURE(
      Mount({Tar({{"a/d/x"}, {"b/d/x"}, {"c/d/x"}}), Tar({{"a", "c", kSymbolicLink},
                                                          {"a/.wh.d"},
                                                          {"b/.wh.d"},
                                                          {"b", "c", kSymbolicLink},
                                                          {"c/d/y"}})}));
  EXPECT_THAT(NamesIn(root_ + "/a/d"), ElementsAre("x", "y"));
}

TEST_F(UnpackTest, NoArchiveReachesOutsideOfItsFolder) {
  const TemporaryFolder outside;
  WriteText(outside / "secret", "secret");
  const std::string before = ModeAndOwner(outside.path()) + ModeAndOwner(outside / "secret");
  const std::string up = "../../../../../../../.." + outside.path();
  const std::string link = Tar({{"out", outside.path(), kSymbolicLink}});
  const std::vector<std::vector<std::string>> refused = {
      {Tar({{up + "/secret", "x"}})},
      {Tar({{"out", outside.path(), kSymbolicLink}, {"out/secret", "x"}})},
      {Tar({{"hard", outside / "secret", kHardLink}})},
      {Tar({{"hard", up + "/secret", kHardLink}})},
      {link, Tar({{"hard", "out/secret", kHardLink}})},
      {Tar({{"d/.wh..."}})},
      {Tar({{"loop", "loop", kSymbolicLink}, {"loop/a", "x"}})},
      {Tar({{std::string(3000, '/') + std::string(4000, 'a'), "x"}})},
      {Tar({{"a", "x", kFile, 0644, std::int64_t{1} << 32}})},
      {Tar({{"a", Noise(5000, 1)}}).substr(0, 2000)},
      {"this is no archive"},
  };
  for (std::size_t i = 0; i < refused.size(); ++i) {
    EXPECT_THAT(Unpack(refused[i]), FailsWith(Code::kInvalidArgument, "layer ")) << i;
  }
  EXPECT_EQ(NamesIn(node_.folder + "/l").size(), 1U);
  const std::vector<std::vector<std::string>> confined = {
      {Tar({{"out", up, kSymbolicLink}, {"out/.wh.secret"}})},
      {Tar({{outside / "secret", "x"}})},
      {Tar({{"up", "../../../../../../../..", kSymbolicLink}, {"up" + outside / "secret", "x"}})},
      {Tar({{"file", outside / "secret", kSymbolicLink}, {"file", "x", kFile, 0777, 9, 9}})},
      {Tar({{"out", outside.path(), kSymbolicLink}, {"out/", "", kFolder, 0777, 9, 9}})},
      {link, Tar({{"out/secret", "x"}, {"out/.wh..wh..opq"}})},
  };
  for (std::size_t i = 0; i < confined.size(); ++i)
    EXPECT_THAT(Unpack(confined[i]), Succeeds()) << i;
  EXPECT_THAT(NamesIn(outside.path()), ElementsAre("secret"));
  EXPECT_EQ(ReadText(outside / "secret"), "secret");
  EXPECT_EQ(StatusOf(outside / "secret").st_nlink, 1U);
  EXPECT_EQ(ModeAndOwner(outside.path()) + ModeAndOwner(outside / "secret"), before);

  // Writing over a hard link must not change the lower layer, which other images share.
  const auto image = Unpack({Tar({{"a", "lower"}}), Tar({{"b", "a", kHardLink}, {"b", "upper"}})});
  ASSERT_THAT(image, Succeeds());
  EXPECT_EQ(ReadText(image->layers[0] + "/a"), "lower");
}

TEST_F(UnpackTest, RefusesALayerThatTheConfigurationDoesNotName) {
  for (const Compression compression : {Compression::kNone, Compression::kGzip}) {
    BuiltImage image = BuildImage({.name = "app.invalid/app", .layers = {Tar({{"a", "honest"}})}});
    image.blobs[image.layers[0]] = Compress(Tar({{"a", "forged"}}), compression);
    const auto loaded = node_.Load(DockerArchive({image}));
    if (compression == Compression::kNone) {
      EXPECT_THAT(loaded, FailsWith(Code::kInvalidArgument, "does not match the layer"));
    } else {
      EXPECT_THAT(node_.Unpack("a", image.name), FailsWith(Code::kDataLoss, "configuration names"));
    }
  }
  EXPECT_THAT(NamesIn(node_.folder + "/l"), IsEmpty());
}

}  // namespace
}  // namespace swarm::images::test
