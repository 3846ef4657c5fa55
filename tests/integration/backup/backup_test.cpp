#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "etcd_servers.h"
#include "support/small_disk.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using nlohmann::json;
using testing::HasSubstr;
using testing::Not;

class BackupTest : public testing::Test {
 protected:
  // Creates a secret, and a global service of processes.
  void Deploy(TestNode& manager) {
    WriteText(cluster_.folder() / "password", "open sesame");
    manager.GoodCtl({"secret", "create", "password", "--file", cluster_.folder() / "password"});
    manager.GoodCtl({"service", "create", kAsProcess, "--name", "web", "--image", "none", "--args",
                     "sleep,600", "--mode", "global", "--wait"});
  }

  static json Objects(TestNode& manager) {
    json all;
    for (const char* kind : {"service", "task", "network", "secret", "config", "volume", "cluster"})
      all[kind] = manager.Json({kind, "ls"});
    all["node"] = manager.Json({"node", "ls"});
    // Erase the fields that a restore changes: each new agent session updates its node's version,
    // and a new Raft group has other IDs and another leader.
    for (json& node : all["node"]) {
      node["meta"].erase("version");
      node["meta"].erase("updated_at");
      // A test may have switched to another consensus plugin, which changes this label.
      node["description"]["engine"]["labels"].erase("swarm.plugins");
      if (!node.contains("manager_status")) continue;
      node["manager_status"].erase("raft_id");
      node["manager_status"].erase("leader");
    }
    return all;
  }

  static bool AllReady(TestNode& manager, std::size_t count) {
    return Eventually(
        [&] {
          const json nodes = manager.Json({"node", "ls"});
          return nodes.is_array() &&
                 count ==
                     static_cast<std::size_t>(std::ranges::count_if(nodes, [](const json& node) {
                       return node.value("/status/state"_json_pointer, "") == "READY";
                     }));
        },
        60s);
  }

  // Starts the node, expects the start to fail, and returns the new part of the node's log.
  static std::string Refusal(TestNode& node, const Words& flags) {
    const std::size_t from = node.log().size();
    EXPECT_FALSE(node.Start(flags));
    EXPECT_TRUE(Eventually([&] { return !node.running(); }));
    return node.log().substr(from);
  }

  TestCluster cluster_;
  const std::string file_ = cluster_.folder() / "cluster.backup";
};

TEST_F(BackupTest, ANewMachineContinuesTheClusterAndWorkersKeepTheirTasks) {
  ASSERT_TRUE(cluster_.StartNode("m1"));
  ASSERT_TRUE(cluster_.StartNode("w1", "worker"));
  TestNode& manager = cluster_["m1"];
  manager.GoodCtl({"node", "drain", "m1"});
  Deploy(manager);
  json before = Objects(manager);

  EXPECT_THAT(manager.GoodCtl({"cluster", "backup", file_}), HasSubstr(file_ + ".key"));
  EXPECT_THAT(ReadText(file_), Not(HasSubstr("open sesame")));
  EXPECT_EQ(Shell({}, "stat -c %a " + file_ + " " + file_ + ".key"), "600\n600\n");
  manager.GoodCtl({"service", "create", "--name", "later", "--image", "none", "--replicas", "0"});

  manager.Kill();
  std::filesystem::remove_all(manager.state());
  ASSERT_TRUE(manager.Start({"--restore", file_}));
  ASSERT_TRUE(AllReady(manager, 2));
  // The new machine is a new node, and the lost one stays in the list.
  json after = Objects(manager);
  EXPECT_EQ(after["node"].size(), 3U);
  for (json* objects : {&before, &after}) objects->erase("node");
  EXPECT_EQ(json::diff(before, after), json::array());
  EXPECT_THAT(manager.GoodCtl({"audit"}), HasSubstr("RestoreBackup"));

  // --restore may stay in a systemd unit file. It must not discard later changes, even if the
  // backup file is newer.
  manager.GoodCtl({"cluster", "backup", file_});
  manager.GoodCtl({"service", "create", kAsProcess, "--name", "after", "--image", "none", "--args",
                   "sleep,600", "--wait"});
  ASSERT_TRUE(manager.Stop());
  ASSERT_TRUE(manager.Start({"--restore", file_}));
  EXPECT_THAT(manager.log(), HasSubstr("restored by an earlier start"));
  EXPECT_THAT(manager.GoodCtl({"service", "ls"}), HasSubstr("after"));

  // A different file name counts as a new restore request.
  ASSERT_TRUE(manager.Stop());
  EXPECT_THAT(Refusal(manager, {"--restore", file_ + "2"}), HasSubstr("2 was not restored"));
  ASSERT_TRUE(manager.Start({"--restore-key-file", file_ + ".key"}));
  EXPECT_THAT(manager.log(), HasSubstr("--restore-key-file is ignored without --restore"));
}

TEST_F(BackupTest, AMachineOfAnotherNameIsANewNodeAndWorkersFollowItsAddress) {
  ASSERT_TRUE(cluster_.StartNode("m1"));
  ASSERT_TRUE(cluster_.StartNode("w1", "worker"));
  TestNode& lost = cluster_["m1"];
  lost.GoodCtl({"node", "update", "m1", "--label-add", "disk=db"});
  lost.GoodCtl({"node", "drain", "m1"});
  Deploy(lost);
  const json tasks = lost.Json({"task", "ls"});
  const std::string token = JoinToken(lost, "worker");
  lost.GoodCtl({"cluster", "backup", file_});
  ASSERT_TRUE(cluster_.StartNode("late", "worker"));
  lost.Kill();

  TestNode& manager = cluster_.AddNode("m2");
  ASSERT_TRUE(manager.Start({"--restore", file_}));
  EXPECT_THAT(manager.Json({"node", "inspect", "m1"}).dump(), HasSubstr(R"("disk":"db")"));
  ASSERT_TRUE(Eventually([&] { return manager.Ctl({"node", "inspect", "m2"}).code == 0; }));
  EXPECT_THAT(manager.Json({"node", "inspect", "m2"}).dump(), Not(HasSubstr(R"("disk":"db")")));
  const Words join = {"join", manager.address(), token};
  EXPECT_THAT(cluster_["late"].Ctl(join).err, HasSubstr("joined after the backup"));
  EXPECT_THAT(cluster_["w1"].Ctl({"join", FreeAddress(), token}).err,
              HasSubstr("no manager of that cluster"));
  EXPECT_THAT(cluster_["w1"].GoodCtl(join), HasSubstr("keeps its tasks"));
  EXPECT_EQ(manager.Json({"task", "ls"}), tasks);
  // The wait ends only if the worker has a session with the new manager.
  manager.GoodCtl({"service", "remove", "web", "--wait"});

  const std::string nodes = manager.GoodCtl({"node", "ls", "-q"});
  ASSERT_TRUE(manager.Stop());
  std::filesystem::remove(manager.state() + "/restored-backup");
  ASSERT_TRUE(manager.Start({"--restore", file_}));
  EXPECT_TRUE(Eventually([&] { return manager.GoodCtl({"node", "ls", "-q"}) == nodes; }));
}

TEST_F(BackupTest, ANodeKeepsIdAndLabelsOnlyWithItsStateFolder) {
  ASSERT_TRUE(cluster_.StartNode("m1"));
  TestNode& manager = cluster_["m1"];
  manager.GoodCtl({"node", "update", "m1", "--label-add", "disk=db"});
  manager.GoodCtl({"cluster", "backup", file_});
  const std::string id = manager.Json({"node", "ls"}).at(0).at("id");
  for (const bool lost : {false, true}) {
    ASSERT_TRUE(manager.Stop());
    if (lost) std::filesystem::remove_all(manager.state());
    ASSERT_TRUE(manager.Start({"--restore", file_}));
    ASSERT_TRUE(Eventually([&] { return manager.Ctl({"node", "inspect", "m1"}).code == 0; }));
    const std::string node = manager.Json({"node", "inspect", "m1"}).dump();
    EXPECT_EQ(!node.contains(id), lost);
    EXPECT_EQ(!node.contains(R"("disk":"db")"), lost);
  }
  EXPECT_THAT(manager.Json({"node", "inspect", "m1-lost"}).dump(), HasSubstr(R"("disk":"db")"));
  manager.GoodCtl({"node", "remove", "--force", "m1-lost"});
}

TEST_F(BackupTest, AMovedKeyFileStillOpensTheBackupAlsoThroughAPipe) {
  ASSERT_TRUE(cluster_.StartNode("m1", "manager", {"--restore", ""}));
  TestNode& manager = cluster_["m1"];
  EXPECT_THAT(manager.log(), HasSubstr("--restore is ignored"));
  const Words back_up = {"cluster", "backup", file_};
  manager.GoodCtl(back_up);
  manager.GoodCtl({"cluster", "backup", file_ + "2"});
  const std::string kept = cluster_.folder() / "kept";
  std::filesystem::rename(file_ + ".key", kept);
  EXPECT_THAT(manager.Ctl(back_up).err, HasSubstr(".key is missing"));
  EXPECT_THAT(manager.Ctl(back_up + Words{"--key-file", file_ + "2.key"}).err,
              HasSubstr("holds another key"));
  EXPECT_THAT(manager.Ctl({"cluster", "backup", kept}).err, HasSubstr("holds the key of a backup"));
  manager.GoodCtl({"service", "create", "--name", "later", "--image", "none", "--replicas", "0"});
  manager.GoodCtl(back_up + Words{"--key-file", kept});
  ASSERT_TRUE(manager.Stop());

  EXPECT_THAT(manager.Ctl(back_up + Words{"--verify"}).err, HasSubstr("with --key-file"));
  EXPECT_THAT(Shell({}, "cat " + kept + " | " + BuildDirectory() +
                            "/bin/swarmctl cluster backup --key-file /dev/stdin --verify " + file_),
              HasSubstr("1 (later)"));
  std::filesystem::resize_file(file_, std::filesystem::file_size(file_) - 1);
  EXPECT_THAT(manager.Ctl(back_up + Words{"--verify", "--key-file", kept}).err,
              HasSubstr("is incomplete"));
}

TEST_F(BackupTest, ANodeThatHasLeftDoesNotBringTheClusterBack) {
  ASSERT_TRUE(cluster_.StartNode("m1"));
  TestNode& manager = cluster_["m1"];
  manager.GoodCtl({"cluster", "backup", file_});
  ASSERT_TRUE(manager.Stop());
  ASSERT_TRUE(manager.Start({"--restore", file_}));
  manager.GoodCtl({"leave", "--force"});
  ASSERT_TRUE(Eventually(
      [&] { return manager.Ctl({"node", "ls"}).err.find("swarmctl init") != std::string::npos; }));
  ASSERT_TRUE(manager.Stop());

  const std::string marker = manager.state() + "/restored-backup";
  EXPECT_THAT(Refusal(manager, {"--restore", file_}), HasSubstr("once more, remove " + marker));
  ASSERT_TRUE(manager.Launch());
  EXPECT_THAT(manager.Ctl({"node", "ls"}).err, HasSubstr("swarmctl init"));
  ASSERT_TRUE(manager.Stop());
  std::filesystem::remove(marker);
  ASSERT_TRUE(manager.Start({"--restore", file_}));
  ASSERT_TRUE(manager.Stop());
  EXPECT_TRUE(manager.Start());
}

TEST_F(BackupTest, TheHintsForDamagedFilesLeadBackToTheCluster) {
  ASSERT_TRUE(cluster_.StartNode("m1"));
  TestNode& manager = cluster_["m1"];
  Deploy(manager);
  const json before = Objects(manager);
  manager.GoodCtl({"cluster", "backup", file_});
  for (const char* damage :
       {"for f in raft/wal*/*.wal; do printf %0200d 1 | dd of=$f conv=notrunc status=none; done",
        "rm -r raft", "echo nonsense > certificates/swarm-node.key", "rm -r certificates"}) {
    SCOPED_TRACE(damage);
    ASSERT_TRUE(manager.Stop());
    Shell({}, "cd " + manager.state() + " && " + damage);
    EXPECT_THAT(Refusal(manager, {}), HasSubstr("--restore FILE"));
    ASSERT_TRUE(manager.Start({"--restore", file_}));
    ASSERT_TRUE(AllReady(manager, 1));
    EXPECT_EQ(json::diff(before, Objects(manager)), json::array());
  }
}

TEST_F(BackupTest, AFullDiskDestroysNeitherTheEarlierBackupNorTheNodesData) {
  if (Execute({"unshare", "--mount", "true"}).code != 0) GTEST_SKIP() << "mounting needs root";
  const std::string folder = cluster_.folder() / "disk";
  SmallDisk disk(folder, "200m");
  ASSERT_TRUE(disk.mounted());
  TestNode manager(folder + "/state");
  ASSERT_TRUE(manager.Start()) << manager.log();
  const std::string file = folder + "/backup";
  manager.GoodCtl({"cluster", "backup", file});
  const std::string earlier = ReadText(file);
  manager.GoodCtl({"service", "create", "--name", "later", "--image", "none", "--replicas", "0"});

  ASSERT_TRUE(manager.Stop());
  disk.Fill();
  EXPECT_THAT(Refusal(manager, {"--restore", file}), HasSubstr("No space left on device"));
  disk.Free();
  ASSERT_TRUE(manager.Start()) << manager.log();
  EXPECT_THAT(manager.GoodCtl({"service", "ls"}), HasSubstr("later"));

  disk.Fill();
  EXPECT_THAT(manager.Ctl({"cluster", "backup", file}).err, HasSubstr("No space left on device"));
  disk.Free();
  EXPECT_EQ(ReadText(file), earlier);
  EXPECT_EQ(Shell({}, "ls " + folder), "backup\nbackup.key\nstate\n");
}

TEST_F(BackupTest, ARefusedBackupChangesNothing) {
  ASSERT_TRUE(cluster_.StartNode("m1"));
  ASSERT_TRUE(cluster_.StartNode("w1", "worker"));
  TestNode& manager = cluster_["m1"];
  manager.GoodCtl({"cluster", "backup", file_});
  manager.GoodCtl({"service", "create", "--name", "later", "--image", "none", "--replicas", "0"});
  TestNode second(manager.state());
  EXPECT_THAT(Refusal(second, {"--restore", file_}), HasSubstr("another swarmd uses"));
  ASSERT_TRUE(cluster_["w1"].Stop());
  EXPECT_THAT(Refusal(cluster_["w1"], {"--restore", file_}), HasSubstr("was not a manager"));
  ASSERT_TRUE(manager.Stop());

  const std::string whole = ReadText(file_);
  std::string flipped = whole;
  flipped[flipped.size() / 2] ^= 1;
  const std::string bad = cluster_.folder() / "bad";
  const std::map<std::string, std::string> cases = {
      {"is incomplete", whole.substr(0, whole.size() - 1)},
      {"is damaged", flipped},
      {"is not a backup", "a file of another kind"}};
  for (const auto& [reason, content] : cases) {
    WriteText(bad, content);
    EXPECT_THAT(Refusal(manager, {"--restore", bad, "--restore-key-file", file_ + ".key"}),
                HasSubstr(reason));
  }
  WriteText(bad, whole);
  EXPECT_THAT(Refusal(manager, {"--restore", bad}), HasSubstr("--restore-key-file"));
  ASSERT_TRUE(manager.Start());
  ASSERT_TRUE(cluster_["w1"].Start());
  EXPECT_THAT(manager.GoodCtl({"service", "ls"}), HasSubstr("later"));
}

TEST_F(BackupTest, OtherManagersJoinTheRestoredOneWithTheirTasks) {
  for (const char* name : {"m1", "m2", "m3"}) ASSERT_TRUE(cluster_.StartNode(name));
  TestNode& first = cluster_["m1"];
  Deploy(first);
  cluster_["m2"].GoodCtl({"cluster", "backup", file_});
  const json tasks = first.Json({"task", "ls"});
  first.GoodCtl({"service", "create", "--name", "later", "--image", "none", "--replicas", "0"});
  cluster_.KillNodes();

  ASSERT_TRUE(first.Start({"--restore", file_}));
  for (const char* name : {"m2", "m3"})
    ASSERT_TRUE(cluster_[name].Start({"--join-addr", first.address()}));
  ASSERT_TRUE(cluster_.AwaitManagers(3));
  EXPECT_EQ(cluster_["m3"].Json({"task", "ls"}), tasks);
  EXPECT_THAT(cluster_["m3"].GoodCtl({"service", "ls"}), Not(HasSubstr("later")));
}

TEST_F(BackupTest, AClusterMovesToEtcdAndBackWithEqualObjects) {
  const EtcdServers etcd;
  const Words managers = {"m1", "m2", "m3"};
  for (const std::string& name : managers) ASSERT_TRUE(cluster_.StartNode(name));
  ASSERT_TRUE(cluster_.StartNode("w1", "worker"));
  cluster_.MarkWorker(cluster_["w1"]);
  TestNode& first = cluster_["m1"];
  Deploy(first);
  const json before = Objects(first);
  ASSERT_EQ(before["node"].size(), 4U);
  int moves = 0;
  for (const std::string& consensus : {etcd.Consensus(), std::string("consensus: {use: raft}")}) {
    SCOPED_TRACE(consensus);
    const std::string file = file_ + std::to_string(++moves);
    first.GoodCtl({"cluster", "backup", file});
    for (const std::string& name : managers) {
      cluster_[name].Kill();
      cluster_[name].Configure("plugins:\n  " + consensus + "\n");
    }
    ASSERT_TRUE(first.Start({"--restore", file}));
    for (const char* name : {"m2", "m3"})
      ASSERT_TRUE(cluster_[name].Start({"--join-addr", first.address()}));
    ASSERT_TRUE(cluster_.AwaitManagers(3));
    ASSERT_TRUE(AllReady(first, 4));
    EXPECT_EQ(json::diff(before, Objects(cluster_["m3"])), json::array());
  }
}

TEST_F(BackupTest, AnotherConsensusNeedsARestore) {
  const EtcdServers etcd;
  ASSERT_TRUE(cluster_.StartNode("m1"));
  TestNode& manager = cluster_["m1"];
  manager.GoodCtl({"cluster", "backup", file_});
  ASSERT_TRUE(manager.Stop());
  manager.Configure("plugins:\n  " + etcd.Consensus() + "\n");
  EXPECT_THAT(Refusal(manager, {}), HasSubstr("swarmctl cluster backup"));
  ASSERT_TRUE(manager.Start({"--restore", file_}));

  // A manager that is configured with raft cannot join, and its attempt leaves no node object.
  const std::string token = JoinToken(manager, "manager");
  EXPECT_THAT(
      Refusal(cluster_.AddNode("m2"), {"--join-addr", manager.address(), "--join-token", token}),
      HasSubstr("keep their log in etcd"));
  TestNode& asked = cluster_.AddNode("m3");
  ASSERT_TRUE(asked.Launch());
  EXPECT_THAT(asked.Ctl({"join", manager.address(), token}).err,
              HasSubstr("keep their log in etcd"));
  EXPECT_TRUE(Eventually([&] { return manager.Json({"node", "ls"}).size() == 1; }));
  ASSERT_TRUE(manager.Stop());
  manager.Configure("plugins: {consensus: {use: raft}}");
  EXPECT_THAT(Refusal(manager, {}), HasSubstr("swarmctl cluster backup"));
}

TEST_F(BackupTest, ALockedClusterIsLockedAgain) {
  ASSERT_TRUE(cluster_.StartNode("m1", "manager", {"--autolock"}));
  TestNode& manager = cluster_["m1"];
  const std::string shown = manager.GoodCtl({"cluster", "unlock-key"});
  const std::size_t at = shown.find("SWMKEY-1-");
  const std::string key = shown.substr(at, shown.find('\n', at) - at);
  manager.GoodCtl({"cluster", "backup", file_});
  manager.GoodCtl({"cluster", "update", "--rotate-unlock-key"});
  ASSERT_TRUE(manager.Stop());

  ASSERT_TRUE(manager.Start({"--restore", file_}));
  const std::string key_file = manager.state() + "/certificates/swarm-node.key";
  ASSERT_TRUE(Eventually([&] { return ReadText(key_file).contains("ENCRYPTED"); }));
  ASSERT_TRUE(manager.Stop());
  EXPECT_TRUE(manager.Start({"--unlock-key", key}));
}

TEST_F(BackupTest, AManagerWithoutALeaderCopiesItsOwnData) {
  for (const char* name : {"m1", "m2"}) ASSERT_TRUE(cluster_.StartNode(name));
  ASSERT_TRUE(cluster_.AwaitManagers(2));
  TestNode& survivor = cluster_["m1"];
  survivor.GoodCtl({"service", "create", "--name", "kept", "--image", "none", "--replicas", "0"});
  cluster_["m2"].Kill();
  const Finished refused = survivor.Ctl({"cluster", "backup", file_});
  EXPECT_THAT(refused.err, HasSubstr("--local"));
  EXPECT_EQ(Shell({}, "ls " + file_ + "* 2> /dev/null; true"), "");
  survivor.GoodCtl({"cluster", "backup", "--local", file_});
  survivor.Kill();
  ASSERT_TRUE(survivor.Start({"--restore", file_}));
  EXPECT_THAT(survivor.GoodCtl({"service", "ls"}), HasSubstr("kept"));
}

}  // namespace
}  // namespace swarm::test
