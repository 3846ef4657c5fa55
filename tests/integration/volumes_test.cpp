// A cluster volume follows its task from node to node with its data, through the real programs and
// a plugin on real sockets.
#include <gmock/gmock.h>
#include <signal.h>

#include <filesystem>
#include <map>
#include <sstream>

#include "joined.h"
#include "storage_server.h"
#include "support/cluster.h"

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
  ~VolumesTest() override {
    for (auto& [name, node] : nodes_) node->manager.process().Signal(SIGKILL);
  }

  // The first founds the cluster, the others join it as managers.
  bool Add(const std::string& name, const std::string& agent_settings = "") {
    auto& node = nodes_[name];
    node = std::make_unique<Node>();
    const std::string socket = folder_ / name + ".sock";
    node->plugin = std::make_unique<csi::StorageServer>(storage_, name, socket);
    const std::string plugins = "csi_plugins: {folders: " + socket + "}";
    const std::string config = folder_ / name + ".yaml";
    WriteText(config, "plugins:\n  path: [" + BuildDirectory() +
                          "/plugins]\n  agent: {use: agent, " + agent_settings + plugins +
                          "}\n  components: [{use: defaults}, {use: volumes, " + plugins + "}]\n");
    const std::string address = "127.0.0.1:" + std::to_string(FreePort());
    node->manager.ListenOn(address);
    std::vector<std::string> arguments = {"--config", config, "--hostname", name};
    if (first_.empty()) {
      first_ = name;
      first_address_ = address;
    } else {
      arguments.insert(arguments.end(), {"--join-addr", first_address_, "--join-token",
                                         JoinToken(nodes_.at(first_)->manager, "manager")});
    }
    return node->manager.Start(arguments);
  }
  Manager& On(const std::string& name) { return nodes_.at(name)->manager; }
  std::string Logs() const {
    std::string out;
    for (const auto& [name, node] : nodes_) out += "\n---- " + name + "\n" + node->manager.log();
    return out;
  }
  std::string Leader() {
    std::istringstream lines(On(first_).Ctl({"node", "ls"}).out);
    for (std::string line; std::getline(lines, line);) {
      std::istringstream words(line);
      std::string id;
      std::string name;
      words >> id >> name;
      if (line.find("REACHABLE *") != std::string::npos) return name;
    }
    return "";
  }
  // Who has written into the volume, in order.
  std::string Written() { return ReadText(storage_.folder + "/storage-data/visitors"); }

  struct Node {
    std::unique_ptr<csi::StorageServer> plugin;
    Manager manager;
  };
  const TemporaryFolder folder_;
  csi::FakeStorage storage_;
  std::map<std::string, std::unique_ptr<Node>> nodes_;
  std::string first_;
  std::string first_address_;
};

TEST_F(VolumesTest, AVolumeFollowsItsTaskAlthoughTheLeaderDies) {
  for (const char* name : {"m1", "m2", "m3"}) ASSERT_TRUE(Add(name)) << Logs();
  std::string leader;
  ASSERT_TRUE(Eventually([&] { return !(leader = Leader()).empty(); })) << Logs();
  std::vector<std::string> others;
  for (const auto& [name, node] : nodes_) {
    if (name != leader) others.push_back(name);
  }
  Manager& survivor = On(others[0]);
  const auto inspect = [&] { return survivor.Ctl({"volume", "inspect", "data"}).out; };

  const Finished created = survivor.Ctl({"volume", "create", "data", "--driver", "folders"});
  ASSERT_EQ(created.code, 0) << created.err;
  EXPECT_TRUE(Eventually([&] { return inspect().find(": unused") != std::string::npos; }))
      << inspect() << Logs();

  // Not where the leader is, which is going to die.
  const Finished service =
      survivor.Ctl({"service", "create", "--name", "app", "--image", "none", "--constraint",
                    "node.hostname!=" + leader, "--env", "NODE={{.Node.Hostname}}", "--mount",
                    "type=cluster,source=data,target=" + folder_ / "data", "--args",
                    "sh,-c,echo $NODE >> " + folder_ / "data/visitors" + "; exec sleep 100000"});
  ASSERT_EQ(service.code, 0) << service.err;
  ASSERT_TRUE(Eventually([&] { return !Written().empty(); })) << inspect() << Logs();
  const std::string home = Written().substr(0, 2);
  const std::string next = home == others[0] ? others[1] : others[0];

  ASSERT_EQ(survivor.Ctl({"node", "drain", home}).code, 0);
  On(leader).process().Signal(SIGKILL);
  EXPECT_TRUE(Eventually([&] { return Written() == home + "\n" + next + "\n"; }, 60s))
      << Written() << inspect() << Logs();
  EXPECT_THAT(storage_.NodesWith("data"), testing::ElementsAre("csi-" + next));

  const Finished used = survivor.Ctl({"volume", "remove", "data"});
  EXPECT_THAT(used.err, HasSubstr("volume is still in use"));
  ASSERT_EQ(survivor.Ctl({"volume", "update", "data", "--availability", "drain"}).code, 0);
  EXPECT_TRUE(Eventually([&] { return inspect().find(": unused") != std::string::npos; }, 60s))
      << inspect() << Logs();
  EXPECT_THAT(storage_.NodesWith("data"), IsEmpty());
  EXPECT_EQ(Written(), home + "\n" + next + "\n") << "a drained volume gets no new tasks";
  ASSERT_EQ(survivor.Ctl({"volume", "remove", "data"}).code, 0);
  EXPECT_TRUE(Eventually([&] { return storage_.volumes().empty(); })) << Logs();
  EXPECT_TRUE(Eventually([&] { return survivor.Ctl({"volume", "ls", "-q"}).out.empty(); }));
  EXPECT_THAT(storage_.damage(), IsEmpty());
  RemoveServices(survivor);
}

// As a plugin that is packaged for Docker has.
TEST_F(VolumesTest, APluginMayHaveAFileSystemOfItsOwn) {
  storage_.root = folder_ / "rootfs";
  ASSERT_TRUE(
      Add("m1", "csi_folders: {folders: '" + storage_.root + "/data/published:/data/published'}, "))
      << Logs();
  Manager& manager = On("m1");
  ASSERT_EQ(manager.Ctl({"volume", "create", "data", "--driver", "folders"}).code, 0);
  const Finished service =
      manager.Ctl({"service", "create", "--name", "app", "--image", "none", "--mount",
                   "type=cluster,source=data,target=" + folder_ / "data", "--args",
                   "sh,-c,echo here > " + folder_ / "data/visitors" + "; exec sleep 100000"});
  ASSERT_EQ(service.code, 0) << service.err;
  EXPECT_TRUE(Eventually([&] { return Written() == "here\n"; }))
      << manager.Ctl({"task", "ls"}).out << Logs();
  const std::string links = manager.state() + "/worker/volumes/published";
  EXPECT_FALSE(std::filesystem::is_empty(links));
  RemoveServices(manager);
  EXPECT_TRUE(Eventually([&] { return std::filesystem::is_empty(links); })) << Logs();
  EXPECT_THAT(storage_.NodesWith("data"), IsEmpty());
  EXPECT_THAT(storage_.damage(), IsEmpty());
}

}  // namespace
}  // namespace swarm::test
