// Tests the membership commands that a user runs on the local node. No command is retried, because
// each command promises that the node is ready for the next command when it returns.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <string>
#include <vector>

#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr const char* kSimulated = "plugins: {executor: [{use: sim}]}\n";
// The built-in executors. Give such a node --engine-addr, or it looks for the machine's engine.
constexpr const char* kAutoExecutor =
    "plugins:\n  executor: [{use: auto, default: true}, {use: process}]\n";

class LocalNode : public TestNode {
 public:
  explicit LocalNode(const std::string& yaml = kSimulated) { Configure(yaml); }

  bool Restart(const Words& flags = {}, int signal = SIGTERM) {
    process().Signal(signal);
    return process().Wait() >= 0 && Launch(flags);
  }
  // Returns the error of a command that must fail.
  std::string Error(const Words& command) {
    const Finished finished = Ctl(command);
    EXPECT_EQ(finished.code, 255) << command[0] << ": " << finished.out << log();
    return finished.err;
  }
  // Runs swarmctl with `input` as its standard input.
  Finished Type(const std::string& input, const Words& command) {
    WriteText(folder() / "typed", input);
    Words all = {
        "sh", "-c",    R"("$@" < "$0")", folder() / "typed", BuildDirectory() + "/bin/swarmctl",
        "-s", socket()};
    all.insert(all.end(), command.begin(), command.end());
    return Execute(all);
  }
  // Returns the words "join", the address and the token.
  Words JoinLine(const std::string& role) {
    const std::string text = GoodCtl({"node", "join-command", role});
    const std::string address = WordAfter(text, "swarmctl join ");
    return {"join", address, WordAfter(text, "swarmctl join " + address + " ")};
  }
  bool IsInNoCluster() {
    return Error({"node", "ls"}).find("`swarmctl init`") != std::string::npos;
  }

  static std::string WordAfter(const std::string& text, const std::string& start) {
    const std::size_t at = text.find(start);
    if (at == std::string::npos) return "";
    const std::size_t from = at + start.size();
    return text.substr(from, text.find_first_of(" )\n", from) - from);
  }
};

std::string IdIn(const std::string& output) { return LocalNode::WordAfter(output, "This node ("); }

std::string KeyIn(const std::string& output) {
  return "SWMKEY-" + LocalNode::WordAfter(output, "SWMKEY-");
}

TEST(MembershipTest, ANewNodeWaitsAndCommandsSuggestInit) {
  LocalNode node;
  ASSERT_TRUE(node.Launch()) << node.log();
  for (const Words& command : std::vector<Words>{
           {"node", "ls"}, {"info"}, {"events"}, {"service", "logs", "web"}, {"stack", "ls"}}) {
    EXPECT_THAT(node.Error(command), HasSubstr("`swarmctl init` creates a cluster")) << command[0];
  }
  EXPECT_THAT(node.Error({"leave"}), HasSubstr("in no cluster"));
  EXPECT_THAT(node.Error({"unlock"}), HasSubstr("not locked"));
  ASSERT_TRUE(node.Restart());
  EXPECT_TRUE(node.IsInNoCluster());

  const std::string said = node.GoodCtl({"init"});
  const Words join = node.JoinLine("worker");
  EXPECT_THAT(said, HasSubstr("    swarmctl join " + join[1] + " " + join[2] + "\n"));
  EXPECT_THAT(said, HasSubstr("run `swarmctl web`"));
  EXPECT_THAT(node.Error({"init"}), HasSubstr("in a cluster already"));
  ASSERT_TRUE(node.Restart({}, SIGKILL));
  EXPECT_EQ(node.GoodCtl({"node", "ls", "-q"}), IdIn(said) + "\n");
}

TEST(MembershipTest, InitAndLeaveCanBeRepeatedWithoutPauses) {
  LocalNode node;
  ASSERT_TRUE(node.Launch()) << node.log();
  for (int round = 0; round < 8 && !HasFailure(); ++round) {
    const std::string id = IdIn(node.GoodCtl({"init"}));
    EXPECT_THAT(node.GoodCtl({"node", "ls"}), HasSubstr("READY"));
    node.GoodCtl({"node", "update", id, "--label", "zone=a"});
    EXPECT_EQ(node.GoodCtl({"service", "ls", "-q"}), "");
    node.GoodCtl({"service", "create", "--name", "web", "--image", "web"});
    EXPECT_THAT(node.Error({"leave"}), HasSubstr("`swarmctl leave --force`"));
    node.GoodCtl({"leave", "--force"});
    EXPECT_TRUE(node.IsInNoCluster());
  }
}

TEST(MembershipTest, ANodeJoinsAndLeavesInBothRoles) {
  LocalNode first;
  LocalNode second;
  ASSERT_TRUE(first.Launch() && second.Launch());
  first.GoodCtl({"init"});
  const Words as_worker = first.JoinLine("worker");
  const std::string joined = second.GoodCtl(as_worker);
  EXPECT_THAT(joined, HasSubstr("as a worker"));
  EXPECT_THAT(first.GoodCtl({"node", "inspect", IdIn(joined)}), HasSubstr("READY"));
  EXPECT_EQ(Execute({"grep", "-rqF", as_worker[2], second.folder().path()}).code, 1);
  ASSERT_TRUE(second.Restart());
  for (const Words& command : std::vector<Words>{{"node", "ls"}, {"events"}})
    EXPECT_THAT(second.Error(command), HasSubstr("`swarmctl node promote`")) << command[0];
  EXPECT_THAT(second.Error(as_worker), HasSubstr("`swarmctl leave`"));
  second.GoodCtl({"leave"});

  const Words as_manager = first.JoinLine("manager");
  const Finished typed = second.Type(as_manager[2] + "\r\n", {"join", as_manager[1], "-"});
  ASSERT_THAT(typed.out, HasSubstr("as a manager")) << typed.err;
  second.GoodCtl({"service", "create", "--name", "web", "--image", "web", "--replicas", "0"});
  second.GoodCtl({"leave", "--force"});
  // This write succeeds only if `second` was demoted when it left. Otherwise `first` would be one
  // of two managers, and have no quorum.
  first.GoodCtl({"--timeout", "20s", "service", "remove", "web"});

  // The leader can leave too.
  second.GoodCtl(as_manager);
  first.GoodCtl({"leave", "--force"});
  second.GoodCtl({"--timeout", "20s", "service", "create", "--name", "db", "--image", "db"});
}

TEST(MembershipTest, AManagerDemotesItselfAndAnotherManagerWithOneCommand) {
  LocalNode first;
  LocalNode second;
  LocalNode third;
  ASSERT_TRUE(first.Launch() && second.Launch() && third.Launch());
  const std::string own = IdIn(first.GoodCtl({"init"}));
  const Words join = first.JoinLine("manager");
  const std::string other = IdIn(second.GoodCtl(join));
  third.GoodCtl(join);
  first.GoodCtl({"node", "demote", own, other});
  for (const std::string& id : {own, other}) {
    EXPECT_TRUE(Eventually([&] {
      const Finished shown = third.Ctl({"node", "inspect", id, "--format", "json"});
      return shown.code == 0 && !shown.out.contains("MANAGER");
    }));
  }
}

TEST(MembershipTest, ARemovedManagerStartsWithoutAClusterAndJoinsAgain) {
  LocalNode first;
  LocalNode second;
  LocalNode third;
  ASSERT_TRUE(first.Launch() && second.Launch() && third.Launch());
  first.GoodCtl({"init"});
  const Words join = first.JoinLine("manager");
  second.GoodCtl(join);
  for (const bool has_log : {true, false}) {
    const std::string id = IdIn(third.GoodCtl(join));
    third.process().Signal(SIGKILL);
    third.process().Wait();
    // A manager that learns of its removal moves its log away, and keeps its certificate.
    if (!has_log) {
      std::filesystem::remove_all(third.state() + "/raft");
      ASSERT_TRUE(std::filesystem::remove(third.state() + "/certificates/has-raft-log"));
    }
    ASSERT_TRUE(Eventually([&] {
      first.Ctl({"node", "demote", id});
      first.Ctl({"node", "remove", "--force", id});
      return first.Ctl({"node", "inspect", id}).err.find("not found") != std::string::npos;
    }));
    ASSERT_TRUE(third.Launch()) << third.log();
    ASSERT_TRUE(Eventually([&] { return third.IsInNoCluster(); }, std::chrono::minutes(2)))
        << third.log();
  }
  third.GoodCtl(join);
}

TEST(MembershipTest, AJoinThatFailsLeavesTheNodeOutside) {
  LocalNode manager;
  LocalNode node;
  ASSERT_TRUE(manager.Launch() && node.Launch());
  node.GoodCtl({"init"});
  const std::string foreign = node.JoinLine("worker")[2];
  node.GoodCtl({"leave", "--force"});
  manager.GoodCtl({"init"});
  const Words old = manager.JoinLine("worker");
  manager.GoodCtl({"node", "join-command", "worker", "--rotate"});

  EXPECT_THAT(node.Error({"join", old[1]}), HasSubstr("then the join token"));
  EXPECT_THAT(node.Error({"join", old[2], old[1]}), HasSubstr("then the join token"));
  EXPECT_THAT(node.Error({"join", old[1], "SWMTKN-1-x"}), HasSubstr("invalid join token"));
  EXPECT_THAT(node.Error({"join", old[1], foreign}), HasSubstr("belongs to another cluster"));
  EXPECT_THAT(node.Error({"join", "127.0.0.1:1", old[2]}),
              HasSubstr("is a manager running at 127.0.0.1:1"));
  EXPECT_THAT(node.Error(old), HasSubstr("the token was rotated"));
  EXPECT_TRUE(node.IsInNoCluster());
  ASSERT_TRUE(node.Restart());
  EXPECT_TRUE(node.IsInNoCluster());
  node.GoodCtl(manager.JoinLine("worker"));
}

TEST(MembershipTest, AnInterruptedJoinCreatesNoCluster) {
  LocalNode manager;
  LocalNode node;
  ASSERT_TRUE(manager.Launch() && node.Launch());
  manager.GoodCtl({"init"});
  const Words join = manager.JoinLine("worker");
  manager.process().Signal(SIGSTOP);
  for (const bool killed : {true, false}) {
    const std::size_t from = node.log().size();
    Process client(
        {BuildDirectory() + "/bin/swarmctl", "-s", node.socket(), "join", join[1], join[2]},
        node.folder() / "client.log");
    EXPECT_TRUE(Eventually(
        [&] { return node.log().find("joining a cluster", from) != std::string::npos; }));
    EXPECT_THAT(node.Error({"init"}), HasSubstr("already creating or joining a cluster"));
    if (killed) {
      EXPECT_TRUE(node.Restart({}, SIGKILL));
    } else {
      node.GoodCtl({"leave", "--force"});
    }
    EXPECT_EQ(client.Wait(), 255);
    EXPECT_TRUE(node.IsInNoCluster());
  }
  manager.process().Signal(SIGCONT);
}

TEST(MembershipTest, AnInitWhosePortIsTakenCanBeRepeated) {
  LocalNode other;
  ASSERT_TRUE(other.Launch());
  other.GoodCtl({"init"});
  const std::string address = other.JoinLine("worker")[1];
  LocalNode node;
  node.ListenOn(address);
  ASSERT_TRUE(node.Launch());
  EXPECT_THAT(node.Error({"init"}), HasSubstr(address));
  EXPECT_TRUE(node.IsInNoCluster());
  other.GoodCtl({"leave", "--force"});
  node.GoodCtl({"init"});
}

TEST(MembershipTest, TheAdvertisedAddressIsKeptUntilTheNodeLeaves) {
  LocalNode node;
  ASSERT_TRUE(node.Launch());
  for (const char* bad : {"no-such-interface", "0.0.0.0", "127.0.0.2:70000"})
    EXPECT_THAT(node.Error({"init", "--advertise-addr", bad}), HasSubstr("cannot advertise"));
  EXPECT_THAT(node.GoodCtl({"init", "--advertise-addr", "127.0.0.2:5000"}),
              HasSubstr("join 127.0.0.2:5000 "));
  ASSERT_TRUE(node.Restart());
  EXPECT_EQ(node.JoinLine("worker")[1], "127.0.0.2:5000");
  node.GoodCtl({"leave", "--force"});
  EXPECT_THAT(node.GoodCtl({"init"}), HasSubstr("join 127.0.0.1:"));
  node.GoodCtl({"leave", "--force"});
  EXPECT_THAT(node.GoodCtl({"init", "--advertise-addr", "lo:6000"}),
              HasSubstr("join 127.0.0.1:6000 "));
  node.GoodCtl({"leave", "--force"});
  ASSERT_TRUE(node.Restart({"--advertise-remote-api", "127.0.0.3:5000"}));
  EXPECT_THAT(node.Error({"init", "--advertise-addr", "lo"}), HasSubstr("listen.advertise"));
}

TEST(MembershipTest, ALockedManagerWithoutItsKeyFileWaitsForTheKey) {
  LocalNode node;
  ASSERT_TRUE(node.Launch());
  const std::string said = node.GoodCtl({"init", "--autolock"});
  ASSERT_TRUE(Eventually([&] {
    return ReadText(node.state() + "/certificates/swarm-node.key").find("ENCRYPTED") !=
           std::string::npos;
  }));
  node.Configure(kSimulated + ("node: {unlock_key_file: " + node.folder() / "gone" + "}\n"));
  ASSERT_TRUE(node.Restart()) << node.log();
  for (const Words& command : std::vector<Words>{{"node", "ls"}, {"events"}, {"init"}})
    EXPECT_THAT(node.Error(command), HasSubstr("`swarmctl unlock`")) << command[0];
  EXPECT_THAT(node.Error({"leave"}), HasSubstr("--force"));
  EXPECT_THAT(node.Type("", {"unlock"}).err, HasSubstr("give the unlock key"));
  EXPECT_EQ(node.Type("nonsense\n", {"unlock"}).code, 255);
  EXPECT_THAT(node.Type("SWMKEY-1-" + std::string(43, 'A'), {"unlock"}).err,
              HasSubstr("not the one"));
  EXPECT_EQ(node.Type(KeyIn(said) + "\n", {"unlock"}).out, "This manager is unlocked.\n");
  EXPECT_EQ(node.GoodCtl({"node", "ls", "-q"}), IdIn(said) + "\n");

  // A user who has lost the key can start over.
  ASSERT_TRUE(node.Restart());
  const Finished left = node.Ctl({"leave", "--force"});
  EXPECT_EQ(left.code, 0) << left.err;
  EXPECT_THAT(left.err, HasSubstr("could not stop its tasks"));
  EXPECT_THAT(left.err, HasSubstr("/replaced. It holds the cluster's keys and secrets"));
  node.GoodCtl({"init"});
}

TEST(MembershipTest, TheFirstOfTwoLockedManagersDoesNotWaitForTheOther) {
  LocalNode first;
  LocalNode second;
  ASSERT_TRUE(first.Launch() && second.Launch());
  const std::string key = KeyIn(first.GoodCtl({"init", "--autolock"}));
  second.GoodCtl(first.JoinLine("manager"));
  first.process().Signal(SIGKILL);
  ASSERT_TRUE(second.Restart({}, SIGKILL));
  const Finished unlocked = second.Type(key, {"unlock"});
  EXPECT_EQ(unlocked.code, 0);
  EXPECT_THAT(unlocked.err, HasSubstr("no leader yet"));
  second.GoodCtl({"leave", "--force"});
}

TEST(MembershipTest, WithoutTheKeyVersionANodeCreatesAClusterAndKeepsIt) {
  LocalNode first;
  first.OmitVersion();
  ASSERT_TRUE(first.Launch());
  const std::string id = first.GoodCtl({"node", "ls", "-q"});
  EXPECT_THAT(first.Error({"init"}), HasSubstr("`version: 3`"));
  first.Configure(kSimulated + std::string("version: 3\n"));
  ASSERT_TRUE(first.Restart());
  EXPECT_EQ(first.GoodCtl({"node", "ls", "-q"}), id);
}

TEST(MembershipTest, JoinFlagsDoNotBringBackANodeThatHasLeft) {
  LocalNode first;
  ASSERT_TRUE(first.CreateCluster());

  const Words join = first.JoinLine("worker");
  const Words flags = {"--join-addr", join[1], "--join-token", join[2]};
  LocalNode worker;
  ASSERT_TRUE(worker.Launch(flags));
  worker.GoodCtl({"leave"});
  ASSERT_TRUE(worker.Restart(flags));
  EXPECT_TRUE(worker.IsInNoCluster());
}

// Nodes of the previous release read this label.
TEST(MembershipTest, TheVersionLabelSurvivesAnUpdateThatLeavesItOut) {
  if (Execute({"curl", "--version"}).code != 0) GTEST_SKIP() << "there is no curl command";
  LocalNode node;
  ASSERT_TRUE(node.Launch());
  node.GoodCtl({"init"});
  node.GoodCtl({"cluster", "update", "--taskhistory", "3"});
  const auto call = [&](const std::string& path, Words more) {
    more.insert(more.begin(), {"curl", "-sf", "--noproxy", "*", "--unix-socket",
                               node.docker_socket(), "http://localhost" + path});
    return Execute(more);
  };
  // Retry, because the managers write to the cluster object too.
  EXPECT_TRUE(Eventually([&] {
    const std::string index = LocalNode::WordAfter(call("/swarm", {}).out, "\"Index\":");
    return call("/swarm/update?version=" + index.substr(0, index.find('}')),
                {"-H", "Content-Type: application/json", "-d", "{}"})
               .code == 0;
  }));
  EXPECT_THAT(call("/swarm", {}).out, HasSubstr(R"("swarm.version":"2")"));
}

TEST(DefaultsTest, TheExecutorIsChosenOnceByWhetherAnEngineAnswers) {
  // This node's Docker socket answers a ping as an engine does, so it stands in for an engine.
  LocalNode engine;
  ASSERT_TRUE(engine.Launch());
  const Words there = {"--engine-addr", "unix://" + engine.docker_socket()};
  const Words absent = {"--engine-addr", "unix://" + engine.folder() / "absent.sock"};
  for (const bool answers : {true, false}) {
    LocalNode node(kAutoExecutor);
    const std::string chosen = answers ? "docker" : "oci";
    ASSERT_TRUE(node.Launch(answers ? there : absent)) << node.log();
    EXPECT_THAT(node.log(), HasSubstr("uses the executor " + chosen));
    ASSERT_TRUE(node.Restart(answers ? absent : there)) << node.log();
    const Words check = {BuildDirectory() + "/bin/swarmd", "-d", node.state(), "config", "check",
                         node.folder() / "swarmd.yaml"};
    EXPECT_THAT(Execute(check).out, HasSubstr("the executor auto is " + chosen));
    WriteText(node.state() + "/default-executor", "");
    EXPECT_THAT(Execute(check).err, HasSubstr("default-executor says neither"));
  }
}

TEST(DefaultsTest, AnUnprivilegedNodeCreatesACluster) {
  LocalNode node(kAutoExecutor + std::string("  network: {use: overlay, optional: true}\n"));
  if (geteuid() == 0) {
    Words nobody = {"setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"};
    node.RunThrough(nobody);
    nobody.insert(nobody.end(), {BuildDirectory() + "/bin/swarmd", "--version"});
    if (Execute(nobody).code != 0) GTEST_SKIP() << "the user nobody cannot run this build";
    std::filesystem::permissions(node.folder().path(), std::filesystem::perms::all);
  }
  ASSERT_TRUE(node.Launch({"--engine-addr", "unix://" + node.folder() / "absent.sock"}))
      << node.log();
  node.GoodCtl({"init"});
  EXPECT_THAT(node.GoodCtl({"node", "ls"}), HasSubstr("READY"));
}

TEST(DefaultsTest, ACommandFailsIfItsOutputDoesNotFitOnTheDisk) {
  const auto redirected = [](const std::string& how) {
    return Execute({"sh", "-c", R"("$0" --version )" + how, BuildDirectory() + "/bin/swarmctl"});
  };
  const Finished full = redirected("> /dev/full");
  EXPECT_EQ(full.code, 255);
  EXPECT_THAT(full.err, HasSubstr("output could not be written: No space left on device"));
  EXPECT_EQ(redirected(">&-").code, 0);
}

TEST(DefaultsTest, BothProgramsPrintTheSameVersion) {
  const std::string daemon = Execute({BuildDirectory() + "/bin/swarmd", "--version"}).out;
  ASSERT_THAT(daemon, testing::MatchesRegex("swarmd [0-9]+\\.[0-9]+\\.[0-9]+\n"));
  EXPECT_EQ(Execute({BuildDirectory() + "/bin/swarmctl", "--version"}).out,
            "swarmctl" + daemon.substr(daemon.find(' ')));
}

}  // namespace
}  // namespace swarm::test
