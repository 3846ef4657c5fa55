// swarmctl exec, cp and port-forward, with real nodes and every executor.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "image_builder.h"
#include "support/docker_engine.h"
#include "support/queries.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using images::test::TarEntry;
using testing::HasSubstr;

constexpr auto kStreamTimeout = 60s;

std::string CtlProgram() { return BuildDirectory() + "/bin/swarmctl"; }

std::string BusyboxArchive() {
  std::vector<TarEntry> files = {{"bin", "", TarEntry::kFolder},
                                 {"bin/busybox", ReadText("/bin/busybox")},
                                 {"tmp", "", TarEntry::kFolder, 01777}};
  for (const char* name : {"sh", "sleep", "cat", "id", "nc", "wc", "stty", "sha256sum", "yes"}) {
    files.push_back({std::string("bin/") + name, "busybox", TarEntry::kSymbolicLink});
  }
  return images::test::DockerArchive(
      {images::test::BuildImage({.name = "box:1",
                                 .layers = {images::test::Tar(files)},
                                 .config = R"({"Env": ["PATH=/bin"]})"})});
}

// The most memory that the process has ever had resident, in MiB.
int PeakMemory(TestNode& node) {
  const std::string status = ReadText("/proc/" + std::to_string(node.process().pid()) + "/status");
  return std::stoi(status.substr(status.find("VmHWM:") + 6)) / 1024;
}

class TaskStreamsTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto why = TestCluster::NoEngines()) GTEST_SKIP() << *why;
  }

  // Creates a service whose task listens on ports_[name], and answers each connection with the
  // number of bytes that it has received.
  void CreateService(const std::string& name, const std::string& constraint, const Words& more) {
    const int port = ports_[name] = FreePort();
    const std::string serve = "/bin/busybox nc -ll -p " + std::to_string(port) + " -e wc -c";
    manager_->GoodCtl(Words{"service", "create", "--name", name, "--constraint", constraint,
                            "--command", "sh,-c,trap exit TERM; " + serve + " & wait", "--wait"} +
                      more);
  }
  void CreateProcessService(const std::string& name, const std::string& node) {
    CreateService(name, "node.hostname==" + node, {"--image", "unused", kAsProcess});
  }

  // Runs a script in `work_`. The script can call `ctl`, which runs swarmctl against `manager_`.
  Finished Script(const std::string& script) {
    return Execute({"bash", "-c",
                    "set -e -o pipefail; cd " + work_.path() + "; ctl() { " + CtlProgram() +
                        " -s " + manager_->socket() + " \"$@\"; }\n" + script});
  }
  std::unique_ptr<Process> Background(const Member& at, const std::string& log,
                                      const Words& words) {
    return std::make_unique<Process>(Words{CtlProgram(), "-s", at.socket()} + words, work_ / log);
  }
  bool Prints(const std::string& log, const std::string& text) {
    return Eventually([&] { return ReadText(work_ / log).find(text) != std::string::npos; },
                      kStreamTimeout);
  }

  void CheckExec(const std::string& service) {
    const Finished done = Script("echo in | ctl exec -i -e A=b -w /tmp " + service +
                                 ".1 -- sh -c 'cat; echo $A $PWD; echo err >&2; exit 7'");
    EXPECT_EQ(done.code, 7);
    EXPECT_EQ(done.out, "in\nb /tmp\n");
    EXPECT_EQ(done.err, "err\n");
    EXPECT_EQ(manager_->GoodCtl({"exec", "-u", "33", service, "id", "-u"}), "33\n");
    const Finished missing = manager_->Ctl({"exec", service, "no-such-program"});
    EXPECT_NE(missing.code, 0);
    EXPECT_THAT(missing.out + missing.err, HasSubstr("no-such-program"));

    const auto client = Background(*manager_, service + ".pid",
                                   {"exec", service, "sh", "-c", "echo $$; exec sleep 999"});
    ASSERT_TRUE(Prints(service + ".pid", "\n"));
    const std::string probe = "kill -0 " + ReadText(work_ / (service + ".pid"));
    EXPECT_EQ(manager_->Ctl({"exec", service, "sh", "-c", probe}).code, 0);
    client->Signal(SIGKILL);
    EXPECT_TRUE(
        Eventually([&] { return manager_->Ctl({"exec", service, "sh", "-c", probe}).code == 1; },
                   kStreamTimeout))
        << "the command outlives its client";
  }

  // `folder` must exist in the task.
  void CheckCopy(const std::string& service, const std::string& folder) {
    EXPECT_EQ(Good(Script("T=" + service + ":" + folder + R"sh(
      rm -rf tree back; mkdir -p tree/sub back; echo one > tree/sub/file; ln -s sub/file tree/link
      ctl cp tree $T/new; ctl cp tree $T/new; ctl cp tree/sub/file $T/new/other
      ctl cp $T/new back; ctl cp $T/new/. back/contents; ctl cp -L $T/new/link back/followed
      diff -r --no-dereference back/new back/contents; diff -r --no-dereference tree back/new/tree
      tar c tree | ctl cp - $T/new/sub; ctl cp $T/new/sub/tree/sub - | tar xO sub/file
      cat back/new/other back/followed; readlink back/new/link)sh")),
              "one\none\none\nsub/file\n");
    EXPECT_THAT(Script("ctl cp " + service + ":/absent .").err,
                HasSubstr("/absent does not exist"));
    EXPECT_NE(Script("ctl cp tree " + service + ":/absent/below").code, 0);
  }

  void CheckForward(const std::string& service) {
    const std::string log = service + ".forward";
    const auto client = Background(
        *manager_, log, {"port-forward", service, "0:1", "0:" + std::to_string(ports_[service])});
    ASSERT_TRUE(Prints(log, "port " + std::to_string(ports_[service]) + " of " + service + ".1"));
    const auto send = [&](int line) {
      return Script("head -c 3000000 /dev/zero | /bin/busybox nc 127.0.0.1 $(sed -nE '" +
                    std::to_string(line) + "s/.*:([0-9]+) to .*/\\1/p' " + log + ")")
          .out;
    };
    EXPECT_EQ(send(1), "");
    EXPECT_TRUE(Prints(log, "a connection has failed"));
    // The answer comes only after the end of the input, so half-closing works.
    EXPECT_TRUE(Eventually([&] { return send(2) == "3000000\n"; }, kStreamTimeout))
        << ReadText(work_ / log);
  }

  void CheckAll(const std::string& service, const std::string& folder = "/tmp") {
    SCOPED_TRACE(service);
    CheckExec(service);
    CheckCopy(service, folder);
    CheckForward(service);
  }

  void CheckShell(const std::string& service) {
    const Words tmux = {"tmux", "-f", "/dev/null", "-S", work_ / "tmux"};
    const Process server(tmux + Words{"-D"}, work_ / "tmux.log");
    ASSERT_TRUE(Eventually([&] { return Execute(tmux + Words{"-N", "list-sessions"}).code == 0; },
                           kStreamTimeout));
    const auto type = [&](const std::string& keys) {
      Good(Execute(tmux + Words{"send-keys", keys, "Enter"}));
    };
    std::string screen;
    const auto shows = [&](const std::string& text, const std::string& ask = "") {
      return Eventually(
          [&] {
            if (!ask.empty()) type(ask);
            screen = Execute(tmux + Words{"capture-pane", "-p", "-J", "-S", "-"}).out;
            return screen.contains(text);
          },
          kStreamTimeout);
    };
    // The second shell is ended by a signal to swarmctl.
    WriteText(
        work_ / "session",
        "cd " + work_.path() + "; before=$(stty -g); for round in 1 2; do\n" +
            "sh -c 'echo $$ > pid; exec \"$@\"' - " + CtlProgram() + " -s " + manager_->socket() +
            " exec -it -e PS1=inside$round: " + service + " -- sh\n" +
            "code=$?; [ $(stty -g) = $before ] && echo restored after $code; done; sleep 999\n");
    Good(Execute(tmux +
                 Words{"new-session", "-d", "-x", "100", "-y", "30", "sh", work_ / "session"}));
    ASSERT_TRUE(shows("inside1:")) << screen;
    EXPECT_TRUE(shows("30 100", "stty size")) << screen;
    Good(Execute(tmux + Words{"resize-window", "-x", "120", "-y", "40"}));
    EXPECT_TRUE(shows("40 120", "stty size")) << screen;
    type("sh -c 'echo sleeps $((1+1)); exec sleep 999'");
    ASSERT_TRUE(shows("sleeps 2")) << screen;
    type("C-c");
    ASSERT_TRUE(shows("awake 4", "echo awake $((2+2))")) << screen;
    type("exit 5");
    EXPECT_TRUE(shows("restored after 5")) << screen;
    ASSERT_TRUE(shows("inside2:")) << screen;
    Good(Script("kill $(cat pid)"));
    EXPECT_TRUE(shows("restored after 143")) << screen;
  }

  // No program that relays the file may grow in memory by the file's size.
  void CheckLargeCopy(const std::string& service, const std::vector<TestNode*>& relaying_nodes) {
    const std::string size = std::getenv("SWARM_SOAK") != nullptr ? "1G" : "128M";
    std::vector<int> before;
    before.reserve(relaying_nodes.size());
    for (TestNode* node : relaying_nodes) before.push_back(PeakMemory(*node));
    const std::string sum = Good(Script("head -c " + size + " /dev/urandom | tee large | cksum"));
    const Words measured = {
        "python3", "-c",
        "import resource, subprocess, sys\n"
        "subprocess.run(sys.argv[1:], check=True)\n"
        "print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss // 1024)"};
    const auto copy = [&](const std::string& from, const std::string& to, const std::string& log) {
      Process client(measured + Words{CtlProgram(), "-s", manager_->socket(), "cp", from, to}, log);
      EXPECT_EQ(client.Wait(5 * kStreamTimeout), 0) << ReadText(log);
      EXPECT_LT(std::atoi(ReadText(log).c_str()), 128) << "MiB in swarmctl, for " << from;
    };
    copy(work_ / "large", service + ":/tmp", work_ / "upload");
    copy(service + ":/tmp/large", work_ / "copy", work_ / "download");
    EXPECT_EQ(Good(Script("cksum < copy; rm large copy")), sum);
    for (std::size_t i = 0; i < before.size(); ++i) {
      EXPECT_LT(PeakMemory(*relaying_nodes[i]) - before[i], 64) << relaying_nodes[i]->name();
    }
  }

  TemporaryFolder work_;
  DockerEngine pool_engine_;  // outlives the cluster, which ends its tasks
  TestCluster cluster_;
  Member* manager_ = nullptr;
  std::map<std::string, int> ports_;
};

TEST_F(TaskStreamsTest, ExecCopyAndForwardReachAWorkerThatAcceptsNoConnections) {
  cluster_.MakeLan(3);
  cluster_.defaults() = {
      .host = Host::kLan,
      .executor =
          R"({use: oci, default: true, cgroup_parent: swarm-test, runtime_dir: "$FOLDER/run"}, {use: process})"};
  TestNode& leader = cluster_.AddNode("leader");
  ASSERT_TRUE(cluster_.Enter(leader));
  // With only one manager so far, the worker connects to the leader, which then relays its streams.
  TestNode& worker = cluster_.AddNode("worker");
  Shell(worker.OnItsHost(),
        "nft 'add table inet closed; add chain inet closed in { type filter hook input priority 0; "
        "}; add rule inet closed in iif != lo tcp flags & (syn | ack) == syn drop'");
  ASSERT_TRUE(cluster_.Enter(worker, "worker"));
  cluster_.MarkWorker(worker);
  manager_ = &leader;
  WriteText(work_ / "image.tar", BusyboxArchive());
  leader.GoodCtl({"image", "load", work_ / "image.tar"});
  CreateService("box", "node.hostname==worker", {"--image", "box:1"});
  CreateProcessService("plain", "worker");

  // Each command waits for its input, which ends only when all have started. They start ten at a
  // time, and before the second manager joins, because more load can make a handshake or a
  // manager's heartbeat time out.
  EXPECT_EQ(Good(Script(R"sh(mkfifo gate; exec 3<> gate 4< gate; : > started
    for i in $(seq 100); do
      ctl exec -i box -- sh -c "echo $i; cat" <&4 3>&- >> started & pids+=($!)
      until (( i % 10 || $(wc -l < started) == i )); do for pid in ${pids[@]}; do kill -0 $pid; done; sleep 0.1; done
    done
    exec 3>&-; for pid in ${pids[@]}; do wait $pid; done; sort -u started | wc -l)sh")),
            "100\n");

  ASSERT_TRUE(cluster_.StartNode("follower"));
  ASSERT_TRUE(cluster_.AwaitManagers(2));
  TestNode& follower = cluster_["follower"];
  manager_ = &follower;
  CreateProcessService("near", "leader");

  CheckAll("box");
  std::filesystem::create_directory(work_ / "of-task");
  CheckAll("plain", work_ / "of-task");
  CheckShell("box");

  // Nobody reads these streams, and they must not block the checks that follow.
  const Process stalled({"sh", "-c", "mkfifo $0; exec \"$@\" 1<> $0", work_ / "unread",
                         CtlProgram(), "-s", follower.socket(), "exec", "box", "yes"},
                        work_ / "stalled");
  CheckLargeCopy("box", {&leader, &worker, &follower});

  const auto open = [&](const Member& at, const std::string& service, const std::string& log) {
    auto client = Background(at, log, {"exec", service, "sh", "-c", "echo up; exec sleep 999"});
    EXPECT_TRUE(Prints(log, "up\n"));
    return client;
  };
  const auto to_worker = open(follower, "box", "to-worker");
  worker.Kill();
  EXPECT_EQ(to_worker->Wait(kStreamTimeout), 255);
  EXPECT_THAT(ReadText(work_ / "to-worker"), HasSubstr("lost the connection to node worker"));
  ASSERT_TRUE(worker.StartAsEntered());

  const auto to_leader = open(follower, "near", "to-leader");
  const auto at_leader = open(leader, "near", "at-leader");
  leader.Kill();
  EXPECT_EQ(to_leader->Wait(kStreamTimeout), 255);
  EXPECT_THAT(ReadText(work_ / "to-leader"), HasSubstr("lost the connection to node leader"));
  EXPECT_EQ(at_leader->Wait(kStreamTimeout), 255);
  EXPECT_THAT(ReadText(work_ / "at-leader"), HasSubstr("lost the connection to the manager"));
  ASSERT_TRUE(leader.StartAsEntered());
  for (const char* service : {"box", "near"}) {
    EXPECT_TRUE(Eventually([&] { return follower.Ctl({"exec", service, "id"}).code == 0; },
                           kStreamTimeout));
  }
}

TEST_F(TaskStreamsTest, StalledStreamsDelayNoHeartbeat) {
  ASSERT_TRUE(cluster_.StartNode("manager"));
  manager_ = &cluster_["manager"];
  manager_->GoodCtl({"cluster", "update", "--heartbeatperiod", "2s"});
  ASSERT_TRUE(cluster_.StartNode("worker", "worker"));
  CreateProcessService("plain", "worker");

  // Nobody reads the output of these commands, and they do not read their endless input.
  const std::string client = "mkfifo $0; exec \"$@\" $0.pid < /dev/zero 1<> $0";
  std::vector<std::unique_ptr<Process>> clients;
  std::vector<std::string> counters;
  for (const char* name : {"a", "b", "c", "d"}) {
    clients.push_back(std::make_unique<Process>(
        Words{"sh", "-c", client, work_ / name, CtlProgram(), "-s", manager_->socket(), "exec",
              "-i", "plain", "sh", "-c", "echo $$ > $0; exec yes"},
        work_ / name + ".log"));
    ASSERT_TRUE(Prints(std::string(name) + ".pid", "\n")) << ReadText(work_ / name + ".log");
    for (const int pid : {clients.back()->pid(), std::stoi(ReadText(work_ / name + ".pid"))}) {
      counters.push_back("/proc/" + std::to_string(pid) + "/io");
    }
  }
  std::string moved;
  ASSERT_TRUE(Eventually([&] {
    const std::string now = Good(Execute(Words{"grep", "char:"} + counters));
    return std::exchange(moved, now) == now;
  }));

  // Use the node "silent" as a timer: if the stall had stopped the heartbeats of "worker", the
  // manager would mark "worker" down before "silent".
  ASSERT_TRUE(cluster_.StartNode("silent", "worker"));
  ASSERT_TRUE(NodeIs(*manager_, "silent", "READY"));
  cluster_["silent"].Kill();
  ASSERT_TRUE(NodeIs(*manager_, "silent", "DOWN"));
  const std::string log = manager_->log();
  const std::string missed = "A node stopped reporting";
  ASSERT_THAT(log, HasSubstr(missed));
  EXPECT_EQ(log.find(missed), log.rfind(missed));
  EXPECT_EQ(NodeField(*manager_, "worker", "State"), "READY");
  EXPECT_EQ(Good(Script("head -c 20000000 a | wc -l")), "10000000\n");
}

TEST_F(TaskStreamsTest, ACopyDoesNotFollowASymlinkLeftByAnEarlierCopy) {
  ASSERT_TRUE(cluster_.StartNode("manager"));
  manager_ = &cluster_["manager"];
  CreateProcessService("plain", "manager");
  const Finished done = Script(R"sh(mkdir task own; echo own > own/log; T=plain:$PWD/task
    ln -s $PWD/own/log task/log; ctl cp $T/log to-file
    ln -sfn $PWD/own task/log; ctl cp $T/log to-folder
    rm task/log; echo task > task/log
    ctl cp $T/log to-file || ctl cp $T/log to-folder || cat own/log
    ctl cp $T/log to-folder/; cat own/log)sh");
  EXPECT_EQ(done.out, "own\ntask\n") << done.err;
  EXPECT_THAT(done.err, HasSubstr("cannot copy to to-file: it is a link"));
}

TEST_F(TaskStreamsTest, StreamsWorkInASwarmThatDockerCreated) {
  TestEngine& engine = cluster_.AddEngine();
  ASSERT_TRUE(cluster_.Enter(engine));
  TestNode& node = cluster_.AddNodeWith({.name = "ours", .host = Host::kOwn, .engine = true});
  ASSERT_TRUE(cluster_.Enter(node));
  ASSERT_TRUE(cluster_.AwaitManagers(2));
  ASSERT_TRUE(ManagerIs(node, "ours", "REACHABLE *"));
  manager_ = &node;
  CreateService("box", "node.hostname==ours", {"--image", "busybox:latest"});
  CreateService("theirs", "node.hostname!=ours", {"--image", "busybox:latest"});
  CheckAll("box");
  CheckShell("box");

  const std::string advice = node.Ctl({"exec", "theirs", "sh", "-c", "echo 'in there'"}).err;
  const std::string start = "run this on that node: docker ";
  ASSERT_THAT(advice, HasSubstr(start));
  EXPECT_EQ(Good(Script("docker -H " + engine.engine().address() + " " +
                        advice.substr(advice.find(start) + start.size()))),
            "in there\n");
  EXPECT_THAT(engine.Ctl({"exec", "box", "id"}).err, HasSubstr("another manager"));
}

TEST_F(TaskStreamsTest, StreamsReachTasksOnAnEngineOfThePool) {
  ASSERT_TRUE(pool_engine_.Start()) << pool_engine_.log();
  TestNode& node = cluster_.AddNodeWith(
      {.executor = "{use: sim}",
       .plugins = {"components: [{use: defaults}, {use: engine-pool, engines: ['" +
                   pool_engine_.address() + "'], docker: {pull: missing}}]"}});
  ASSERT_TRUE(cluster_.Enter(node));
  manager_ = &node;
  CreateService("box", "node.role==worker", {"--image", "busybox:latest"});
  CheckAll("box");

  CreateService("simulated", "node.role==manager", {"--image", "unused"});
  EXPECT_THAT(node.Ctl({"exec", "simulated", "id"}).err, HasSubstr("cannot run commands in it"));
  node.GoodCtl({"service", "create", "--name", "idle", "--image", "unused", "--replicas", "0"});
  EXPECT_THAT(node.Ctl({"exec", "idle", "id"}).err, HasSubstr("service idle has no running task"));
  EXPECT_THAT(node.Ctl({"exec", "absent", "id"}).err, HasSubstr("no service or task is named"));
  EXPECT_THAT(Script("ctl exec -it box sh < /dev/null").err, HasSubstr("leave out -t"));
}

}  // namespace
}  // namespace swarm::test
