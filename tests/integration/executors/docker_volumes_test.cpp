// A container of a real engine writes into a cluster volume.
#include <gmock/gmock.h>

#include <filesystem>

#include "storage_server.h"
#include "support/docker_engine.h"
#include "support/task_containers.h"

namespace swarm::test {
namespace {

TEST(DockerVolumesTest, AContainerHasTheVolume) {
  if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
  const TemporaryFolder folder;
  csi::FakeStorage storage;
  storage.folder = folder / "storage";
  const csi::StorageServer plugin(storage, "n1", folder / "csi.sock");
  const std::string plugins = "csi_plugins: {folders: " + folder / "csi.sock" + "}";
  NodeOptions options = ContainerNode();
  options.plugins.push_back("agent: {use: agent, " + plugins + "}");
  options.plugins.push_back("components: [{use: defaults}, {use: volumes, " + plugins + "}]");
  TestCluster cluster(options);
  TestNode& node = cluster.AddNode();
  ASSERT_TRUE(node.Start()) << node.log();
  const Finished made = node.Ctl({"volume", "create", "data", "--driver", "folders"});
  ASSERT_EQ(made.code, 0) << made.err;
  const Finished created = node.Ctl(CreateService(
      "app", 1,
      {"--mount", "type=cluster,source=data,target=/data", "--stop-grace-period", "1s", "--command",
       "sh", "--args", "-c", "--args", "echo here > /data/visitors; exec sleep 3600"}));
  ASSERT_EQ(created.code, 0) << created.err;
  EXPECT_TRUE(Eventually([&] {
    return ReadText(storage.folder + "/storage-data/visitors") == "here\n";
  })) << node.log();
  ASSERT_EQ(node.Ctl({"service", "remove", "app"}).code, 0);
  EXPECT_TRUE(Eventually([&] { return storage.NodesWith("data").empty(); })) << node.log();
  EXPECT_THAT(storage.damage(), testing::IsEmpty());
}

}  // namespace
}  // namespace swarm::test
