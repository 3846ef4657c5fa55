// Loading and exporting archives.
#include "store_rig.h"

namespace swarm::images::test {
namespace {

class ArchivesTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(node_.Open([](StoreOptions& options) { options.pull = PullPolicy::kNever; }),
              Status::Ok());
  }
  Node node_;
};

TEST_F(ArchivesTest, LoadsOciAndDockerArchivesPlainAndCompressed) {
  const std::string layer = Tar({{"a", "1"}});
  const BuiltImage web =
      BuildImage({.name = "web:1", .layers = {layer, layer}, .compression = Compression::kNone});
  const std::vector<BuiltImage> images = {web, ImageWith("team/db", "2")};
  for (const std::string& archive : {OciArchive(images), DockerArchive(images)}) {
    for (const Compression compression :
         {Compression::kNone, Compression::kGzip, Compression::kZstd}) {
      const auto loaded = node_.Load(Compress(archive, compression));
      ASSERT_THAT(loaded, Succeeds());
      ASSERT_EQ(loaded->size(), 2U);
      EXPECT_EQ(loaded->front().name, "docker.io/library/web:1");
      EXPECT_TRUE(loaded->front().loaded_here);
      EXPECT_THAT(node_.Names(), ElementsAre("web:1", "team/db:latest"));
      EXPECT_EQ(node_.Fetch("a", "web:1")->id, web.id);
      node_.store->Release("a");
      EXPECT_EQ(node_.Prune(true)->ids.size(), 2U);
    }
  }
  for (const char* part : {"/blobs", "/images", "/names", "/tmp"})
    EXPECT_THAT(NamesIn(node_.folder + part), IsEmpty());
}

TEST_F(ArchivesTest, ChoosesAPlatformThatTheArchiveContains) {
  const BuiltImage own = ImageWith("", "1");
  const BuiltImage foreign = BuildImage({.architecture = "s390x"});
  BuiltImage index = BuildIndex("web", {foreign, own});
  index.blobs.erase(foreign.digest);
  const auto loaded = node_.Load(OciArchive({index}));
  ASSERT_THAT(loaded, Succeeds());
  EXPECT_EQ(loaded->front().digest, index.digest);
  EXPECT_EQ(loaded->front().manifest, own.digest);
}

BuiltImage WebFor(const std::string& architecture, const std::string& version) {
  return BuildImage(
      {.name = "web", .layers = {Tar({{architecture, version}})}, .architecture = architecture});
}

TEST_F(ArchivesTest, LoadsOfOneTagMergeUntilAnArchitectureIsReplaced) {
  const auto load = [this](const std::string& architecture, const std::string& version) {
    return node_.Load(DockerArchive({WebFor(architecture, version)})).value().front();
  };
  load("arm64", "1");
  const ImageInfo both = load("amd64", "1");
  EXPECT_THAT(both.platforms, ElementsAre("linux/amd64", "linux/arm64"));
  EXPECT_THAT(both.kept_platforms, ElementsAre("linux/arm64"));
  ASSERT_EQ(node_.Open(), Status::Ok());
  ASSERT_THAT(node_.Prune(false), Succeeds());
  EXPECT_EQ(load("arm64", "1").digest, both.digest);
  EXPECT_THAT(load("amd64", "2").platforms, ElementsAre("linux/amd64"));
  EXPECT_EQ(node_.store->Find("web@" + both.digest)->platforms, both.platforms);
  ASSERT_THAT(node_.Prune(true), Succeeds());
  EXPECT_THAT(NamesIn(node_.folder + "/blobs"), IsEmpty());
}

TEST_F(ArchivesTest, VersionsThatDifferOnlyInAForeignPlatformAreKeptApart) {
  const BuiltImage old = WebFor("s390x", "1");
  const BuiltImage first = BuildIndex("web", {WebFor("riscv64", "1"), old});
  ASSERT_THAT(node_.Load(OciArchive({first})), Succeeds());
  ASSERT_THAT(
      node_.Load(OciArchive({BuildIndex("web", {WebFor("riscv64", "1"), WebFor("s390x", "2")})})),
      Succeeds());
  EXPECT_THAT(node_.Names(), ElementsAre("", "web:latest"));
  EXPECT_THAT(*node_.store->BlobsOf("web@" + first.digest), testing::Contains(old.layers[0]));
  ASSERT_THAT(node_.Remove(first.digest), Succeeds());
  EXPECT_THAT(node_.Names(), ElementsAre("web:latest"));
  EXPECT_FALSE(node_.store->ReadBlob(old.layers[0], 0, 1).ok());
}

TEST_F(ArchivesTest, NamesAnImage) {
  const BuiltImage nameless = ImageWith("", "1");
  EXPECT_THAT(node_.Load(OciArchive({nameless})), FailsWith(Code::kInvalidArgument, "no name"));
  EXPECT_THAT(node_.Load(DockerArchive({nameless, ImageWith("", "2")}), "a"),
              FailsWith(Code::kInvalidArgument, "several"));
  EXPECT_THAT(node_.Load(OciArchive({ImageWith("b", "1"), ImageWith("c", "2")}), "a"),
              FailsWith(Code::kInvalidArgument, "several"));
  EXPECT_THAT(node_.Load(OciArchive({nameless}), "a@" + nameless.id),
              FailsWith(Code::kInvalidArgument, "another digest"));
  EXPECT_THAT(node_.Load(OciArchive({nameless}), "a"), Succeeds());
  EXPECT_THAT(node_.Load(OciArchive({ImageWith("own", "1")}), "b"), Succeeds());
  EXPECT_THAT(node_.Names(), ElementsAre("a:latest", "b:latest"));
}

TEST_F(ArchivesTest, ABadArchiveLeavesNothing) {
  const BuiltImage good = ImageWith("a", "1");
  BuiltImage damaged = ImageWith("b", "2");
  damaged.blobs[damaged.layers[0]] += "x";
  const std::string list = R"([{"Config":"c","RepoTags":["a"],"Layers":[]}])";
  const std::vector<std::string> archives = {
      "",
      "no archive",
      Tar({{"a", "1"}}),
      OciArchive({good}).substr(0, 1800),
      OciArchive({good, damaged}),
      Tar({{"index.json", std::string(100'000, '[')}}),
      Tar({{"manifest.json", list}}),
      Tar({{"manifest.json", list}, {"c", "c", TarEntry::kSymbolicLink}}),
      Tar({{"manifest.json", list}, {"c", node_.folder + "/lock", TarEntry::kSymbolicLink}}),
      Tar({{"../escaped", "1"}}),
      OciArchive({ImageWith("Not A Name", "1")})};
  for (std::size_t i = 0; i < archives.size(); ++i) {
    EXPECT_THAT(node_.Load(archives[i]),
                FailsWith(Code::kInvalidArgument, "cannot load the archive"))
        << i;
  }
  EXPECT_THAT(node_.Names(), IsEmpty());
  for (const char* part : {"/blobs", "/tmp"}) EXPECT_THAT(NamesIn(node_.folder + part), IsEmpty());
}

TEST_F(ArchivesTest, ExportsWhatCanBeLoadedAgain) {
  const std::string layer = Tar({{"a", "1"}});
  for (const Compression compression : {Compression::kGzip, Compression::kZstd}) {
    const BuiltImage image = BuildImage(
        {.name = "web", .layers = {layer, Tar({{"b", "2"}}), layer}, .compression = compression});
    ASSERT_THAT(node_.Load(OciArchive({image})), Succeeds());
    ASSERT_THAT(node_.Fetch("a", "web"), Succeeds());
    const std::string path = node_.store->TemporaryPath();
    ASSERT_EQ(node_.Export("a", "copy:1", path), Status::Ok());
    node_.store->Release("a");
    const auto again = node_.Load(ReadText(path));
    ASSERT_THAT(again, Succeeds());
    EXPECT_EQ(again->front().name + again->front().id, "docker.io/library/copy:1" + image.id);
    const std::string stored =
        *node_.store->ReadBlob(node_.store->BlobsOf("copy:1")->back(), 0, 1 << 20);
    EXPECT_TRUE(stored ==
                (compression == Compression::kZstd ? layer : Compress(layer, compression)));
  }
  EXPECT_EQ(node_.Export("nobody", "", node_.store->TemporaryPath()).code(), Code::kNotFound);
}

}  // namespace
}  // namespace swarm::images::test
