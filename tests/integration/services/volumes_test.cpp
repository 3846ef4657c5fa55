// A cluster volume follows its task from node to node with its data, through the real programs and
// a CSI plugin on real sockets.
#include <gmock/gmock.h>
#include <signal.h>

#include <filesystem>
#include <memory>
#include <vector>

#include "storage_server.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

class VolumesTest : public testing::Test {
 protected:
  VolumesTest() {
    storage_.folder = folder_ / "storage";
    std::filesystem::create_directories(folder_ / "data");
  }

  // The first node creates the cluster, and later nodes join it as managers.
  bool Add(const std::string& name, const std::string& agent_settings = "") {
    const std::string socket = folder_ / name + ".sock";
    servers_.push_back(std::make_unique<csi::StorageServer>(storage_, name, socket));
    const std::string plugins = "csi_plugins: {folders: " + socket + "}";
    cluster_.defaults().plugins = {
        "agent: {use: agent, " + agent_settings + plugins + "}",
        "components: [{use: defaults}, {use: volumes, " + plugins + "}]"};
    return cluster_.StartNode(name);
  }
  // Returns the lines that tasks have written into the volume.
  std::string Written() { return ReadText(storage_.folder + "/storage-data/visitors"); }

  const TemporaryFolder folder_;
  csi::FakeStorage storage_;
  std::vector<std::unique_ptr<csi::StorageServer>> servers_;
  TestCluster cluster_{{}, AtEnd::kKill};
};

TEST_F(VolumesTest, AVolumeFollowsItsTaskAlthoughTheLeaderDies) {
  for (const char* name : {"m1", "m2", "m3"}) ASSERT_TRUE(Add(name));
  std::string leader;
  ASSERT_TRUE(Eventually([&] { return !(leader = LeaderSeen(cluster_["m1"]).host).empty(); }));
  std::vector<std::string> others;
  for (const Member* node : cluster_.members()) {
    if (node->name() != leader) others.push_back(node->name());
  }
  TestNode& survivor = cluster_[others[0]];
  const auto inspect = [&] { return survivor.Ctl({"volume", "inspect", "data"}).out; };

  const Finished created = survivor.Ctl({"volume", "create", "data", "--driver", "folders"});
  ASSERT_EQ(created.code, 0) << created.err;
  EXPECT_TRUE(Eventually([&] { return inspect().find(": unused") != std::string::npos; }))
      << inspect();

  // Keep the task off the leader, which is going to be killed.
  const Finished service =
      survivor.Ctl({"service", "create", kAsProcess, "--name", "app", "--image", "none",
                    "--constraint", "node.hostname!=" + leader, "--env", "NODE={{.Node.Hostname}}",
                    "--mount", "type=cluster,source=data,target=" + folder_ / "data", "--args",
                    "sh,-c,echo $NODE >> " + folder_ / "data/visitors" + "; exec sleep 100000"});
  ASSERT_EQ(service.code, 0) << service.err;
  ASSERT_TRUE(Eventually([&] { return !Written().empty(); })) << inspect();
  const std::string home = Written().substr(0, 2);
  const std::string next = home == others[0] ? others[1] : others[0];

  ASSERT_EQ(survivor.Ctl({"node", "drain", home}).code, 0);
  cluster_[leader].process().Signal(SIGKILL);
  EXPECT_TRUE(Eventually([&] { return Written() == home + "\n" + next + "\n"; }, 60s))
      << Written() << inspect();
  EXPECT_THAT(storage_.NodesWith("data"), testing::ElementsAre("csi-" + next));

  const Finished used = survivor.Ctl({"volume", "remove", "data"});
  EXPECT_THAT(used.err, HasSubstr("volume is still in use"));
  ASSERT_EQ(survivor.Ctl({"volume", "update", "data", "--availability", "drain"}).code, 0);
  EXPECT_TRUE(Eventually([&] { return inspect().find(": unused") != std::string::npos; }, 60s))
      << inspect();
  EXPECT_THAT(storage_.NodesWith("data"), IsEmpty());
  EXPECT_EQ(Written(), home + "\n" + next + "\n") << "a drained volume gets no new tasks";
  ASSERT_EQ(survivor.Ctl({"volume", "remove", "data"}).code, 0);
  EXPECT_TRUE(Eventually([&] { return storage_.volumes().empty(); }));
  EXPECT_TRUE(Eventually([&] { return survivor.Ctl({"volume", "ls", "-q"}).out.empty(); }));
  EXPECT_THAT(storage_.damage(), IsEmpty());
  RemoveServices(survivor);
}

// A CSI plugin that is packaged for Docker has its own file system.
TEST_F(VolumesTest, APluginMayHaveAFileSystemOfItsOwn) {
  storage_.root = folder_ / "rootfs";
  ASSERT_TRUE(Add(
      "m1", "csi_folders: {folders: '" + storage_.root + "/data/published:/data/published'}, "));
  TestNode& manager = cluster_["m1"];
  ASSERT_EQ(manager.Ctl({"volume", "create", "data", "--driver", "folders"}).code, 0);
  const Finished service =
      manager.Ctl({"service", "create", kAsProcess, "--name", "app", "--image", "none", "--mount",
                   "type=cluster,source=data,target=" + folder_ / "data", "--args",
                   "sh,-c,echo here > " + folder_ / "data/visitors" + "; exec sleep 100000"});
  ASSERT_EQ(service.code, 0) << service.err;
  EXPECT_TRUE(Eventually([&] { return Written() == "here\n"; })) << manager.Ctl({"task", "ls"}).out;
  const std::string links = manager.state() + "/worker/volumes/published";
  EXPECT_FALSE(std::filesystem::is_empty(links));
  RemoveServices(manager);
  EXPECT_TRUE(Eventually([&] { return std::filesystem::is_empty(links); }));
  EXPECT_THAT(storage_.NodesWith("data"), IsEmpty());
  EXPECT_THAT(storage_.damage(), IsEmpty());
}

}  // namespace
}  // namespace swarm::test
