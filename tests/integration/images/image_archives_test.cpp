#include "store_rig.h"
#include "support/docker_engine.h"

namespace swarm::images::test {
namespace {

using swarm::test::DockerEngine;

TEST(ImageArchivesTest, TheStoreAndAnEngineLoadWhatTheOtherWrites) {
  if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
  DockerEngine engine;
  ASSERT_TRUE(engine.Start()) << engine.log();
  Node node;
  ASSERT_EQ(node.Open([](StoreOptions& options) { options.pull = PullPolicy::kNever; }),
            Status::Ok());
  const std::string file = engine.folder() + "/image.tar";
  const auto id_of = [&](const std::string& name) {
    return engine.Docker({"image", "inspect", "--format", "{{.Id}}", name}).out;
  };

  ASSERT_EQ(engine.Docker({"save", "-o", file, "busybox:latest"}).code, 0);
  ASSERT_THAT(node.Load(ReadText(file)), Succeeds());
  const auto busybox = node.Unpack("busybox", "busybox");
  ASSERT_THAT(busybox, Succeeds());
  EXPECT_EQ(busybox->id + "\n", id_of("busybox"));

  const std::string base = TarOfFolder(busybox->layers[0]);
  for (const Compression compression :
       {Compression::kNone, Compression::kGzip, Compression::kZstd}) {
    const std::string version = std::to_string(static_cast<int>(compression));
    const std::string top = Tar({{"answer", version}});
    const BuiltImage image = BuildImage({.name = "app",
                                         .layers = {base, top, top},
                                         .config = R"({"Cmd":["/bin/cat","/answer"]})",
                                         .compression = compression});
    ASSERT_THAT(node.Load(OciArchive({image})), Succeeds());
    ASSERT_THAT(node.Fetch(version, "app"), Succeeds());
    ASSERT_EQ(node.Export(version, "app:" + version, file), Status::Ok());
    const auto loaded = engine.Docker({"load", "-i", file});
    ASSERT_EQ(loaded.code, 0) << loaded.err;
    EXPECT_EQ(id_of("app:" + version), image.id + "\n");
    const auto ran =
        engine.Docker({"run", "--rm", "--pull=never", "--network=none", "app:" + version});
    EXPECT_EQ(ran.out, version) << ran.err;
  }

  // Load an archive with several images that share layers.
  ASSERT_EQ(engine.Docker({"save", "-o", file, "app:1", "app:2"}).code, 0);
  ASSERT_THAT(node.Load(ReadText(file)), Succeeds());
  const auto again = node.Unpack("again", "app:2");
  ASSERT_THAT(again, Succeeds());
  ASSERT_EQ(again->layers.size(), 3U);
  EXPECT_EQ(ReadText(again->layers[2] + "/answer"), "2");
}

}  // namespace
}  // namespace swarm::images::test
