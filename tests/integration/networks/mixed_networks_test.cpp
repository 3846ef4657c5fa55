// Overlay networks over two nodes of ours, whose tasks are processes, and two Docker Engines of
// different releases.
#include <gmock/gmock.h>

#include <filesystem>
#include <string>
#include <vector>

#include "support/docker_engine.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

// Nodes 0 and 1 are ours, 2 and 3 are engines. Node N runs the service "sN", with the alias "aN".
class MixedNetworksTest : public ::testing::Test {
 protected:
  static constexpr int kOurs = 2;
  static constexpr int kNodes = 4;

  void SetUp() override {
    if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
  }
  void TearDown() override {
    if (HasFailure() && cluster_.node_count() > 0)
      ADD_FAILURE() << cluster_.node(0).Ctl({"task", "ls", "--all"}).out;
  }

  // No engine runs on the hosts of our nodes.
  void MakeHosts() {
    for (int i = 0; i < kOurs; ++i) {
      cluster_.defaults().executor =
          "{use: process, labels: {number: \"" + std::to_string(i) + "\"}}";
      hosts_[i] = &cluster_.AddNode().engine();
    }
    for (int i = kOurs; i < kNodes; ++i) {
      hosts_[i] = &cluster_.AddEngine(/*newest=*/i == 3).engine();
      ASSERT_TRUE(hosts_[i]->Start({"--label", "number=" + std::to_string(i)}));
    }
  }
  void JoinOthers(int manager, const std::string& address, const std::string& token) {
    Docker({"swarm", "update", "--dispatcher-heartbeat", "30s"});
    for (int i = 0; i < kNodes; ++i) {
      if (i == manager) continue;
      if (i < kOurs) {
        ASSERT_TRUE(cluster_.node(i).Join(address, token));
        continue;
      }
      const Finished joined = hosts_[i]->Docker(
          {"swarm", "join", "--token", token, "--advertise-addr", hosts_[i]->ip(), address});
      ASSERT_EQ(joined.code, 0) << joined.err;
    }
  }
  void StartCluster() {
    ASSERT_NO_FATAL_FAILURE(MakeHosts());
    ASSERT_TRUE(cluster_.node(0).CreateCluster());
    control_ = "unix://" + cluster_.node(0).docker_socket();
    JoinOthers(0, hosts_[0]->ip() + ":4242", JoinToken(cluster_.node(0), "worker"));
  }

  // Runs Docker's client against the manager, and returns the first line of its output.
  std::string Docker(const Words& arguments) {
    const Finished done = hosts_[kOurs]->DockerAt(control_, arguments);
    EXPECT_EQ(done.code, 0) << done.err;
    return done.out.substr(0, done.out.find('\n'));
  }
  static std::string Service(int node) { return "s" + std::to_string(node); }
  static std::string Alias(int node) { return "a" + std::to_string(node); }
  static std::string Port(int node) { return "808" + std::to_string(node); }
  static std::string ConstraintFor(int node) {
    return "engine.labels.number==" + std::to_string(node);
  }
  static std::string ExecutorLabelFor(int node) {
    return node < kOurs ? "swarm.executor=process" : "swarm.executor=docker";
  }

  // Starts a task that answers with the service's name on port 80.
  void Serve(const std::string& name, int node, const Words& more) {
    Words arguments = {"service",       "create",
                       "--detach",      "--no-resolve-image",
                       "--name",        name,
                       "--constraint",  ConstraintFor(node),
                       "--label",       ExecutorLabelFor(node),
                       "--stop-signal", "SIGKILL"};
    arguments.insert(arguments.end(), more.begin(), more.end());
    arguments.insert(arguments.end(),
                     {"busybox:latest", "busybox", "nc", "-ll", "-p", "80", "-e", "echo", name});
    Docker(arguments);
  }
  void ServeEverywhere(const Words& more) {
    for (int i = 0; i < kNodes; ++i) {
      Words arguments = {"--network", "name=back,alias=" + Alias(i), "--publish", Port(i) + ":80"};
      arguments.insert(arguments.end(), more.begin(), more.end());
      Serve(Service(i), i, arguments);
    }
    for (int i = 0; i < kNodes; ++i) {
      ASSERT_TRUE(Eventually([&] { return FindTask(i); }, 180s)) << Service(i);
    }
  }
  bool FindTask(int node) {
    if (node < kOurs) {
      tasks_[node] = InItsTask(cluster_.node(node));
    } else {
      const auto all = hosts_[node]->Containers({"com.docker.swarm.service.name=" + Service(node)});
      if (all.empty() || all[0]["State"] != "running") return false;
      const auto reply = hosts_[node]->Call(
          engine::Request::Get("/containers/" + all[0]["Id"].get<std::string>() + "/json"));
      if (!reply.ok()) return false;
      tasks_[node] = {"nsenter", "--net", "--mount", "--target",
                      reply.Json().value()["State"]["Pid"].dump()};
    }
    const std::string own = Shell(tasks_[node], "ip -o -4 address | grep -o '10.9.0.[0-9]*/24'");
    addresses_[node] = own.substr(0, own.find('/'));
    return !own.empty();
  }

  static std::string Shell(Words place, const std::string& script) {
    place.insert(place.end(), {"/bin/sh", "-c", script});
    return Execute(place).out;
  }
  bool Resolves(int node, const std::string& name) {
    return !Shell(tasks_[node], "busybox nslookup " + name + " 127.0.0.11 | grep 10.9.0.").empty();
  }
  void ExpectAnswer(const Words& from, const std::string& host, const std::string& port,
                    const std::string& answer) {
    const std::string ask = "busybox nc -w 3 " + host + " " + port;
    // After a first failure, do not wait, or each further failure would also run into the timeout.
    EXPECT_TRUE(
        Eventually([&] { return Shell(from, ask) == answer + "\n"; }, HasFailure() ? 0s : 90s))
        << ask;
  }
  // Engines need IPVS for virtual IPs and published ports. Our nodes do not.
  static bool CanLoadBalance(int node) {
    return node < kOurs || std::filesystem::exists("/proc/net/ip_vs");
  }
  void ExpectAllReach(const std::string& name, const std::string& answer) {
    for (int from = 0; from < kNodes; ++from) {
      SCOPED_TRACE("from " + Service(from));
      ExpectAnswer(tasks_[from], (CanLoadBalance(from) ? "" : "tasks.") + name, "80", answer);
    }
  }
  void ExpectAllPairs() {
    for (int to = 0; to < kNodes; ++to) {
      for (const Words& task : tasks_) ExpectAnswer(task, addresses_[to], "80", Service(to));
      ExpectAllReach(Service(to) + ".back", Service(to));
      ExpectAllReach(Alias(to), Service(to));
    }
  }
  void ExpectAllPorts() {
    for (int at = 0; at < kNodes && CanLoadBalance(at); ++at) {
      for (int to = 0; to < kNodes; ++to) {
        ExpectAnswer(hosts_[(at + 1) % kNodes]->OnItsHost(), hosts_[at]->ip(), Port(to),
                     Service(to));
      }
    }
  }

  TestCluster cluster_{
      {.host = Host::kOwn,
       .plugins = {"network: {use: overlay}",
                   "components: [{use: defaults}, {use: keymanager, rotation: 30s}]"}}};
  DockerEngine* hosts_[kNodes] = {};
  std::string control_;  // where the manager serves Docker's API
  Words tasks_[kNodes];  // a command prefix that runs a command in the node's task
  std::string addresses_[kNodes];
};

TEST_F(MixedNetworksTest, AllReachEachOtherAndAServiceThatMoves) {
  ASSERT_NO_FATAL_FAILURE(StartCluster());
  Docker({"network", "create", "--driver", "overlay", "--subnet", "10.9.0.0/24", "back"});
  ASSERT_NO_FATAL_FAILURE(ServeEverywhere({}));
  ExpectAllPairs();
  ExpectAllPorts();

  int from = 2;
  Serve("moving", from, {"--network", "back"});
  ExpectAllReach("moving", "moving");
  for (const int to : {0, 3, 1}) {
    Docker({"service", "update", "--detach", "--constraint-rm", ConstraintFor(from),
            "--constraint-add", ConstraintFor(to), "--label-add", ExecutorLabelFor(to), "--args",
            "busybox nc -ll -p 80 -e echo " + ConstraintFor(to), "moving"});
    ExpectAllReach("moving", ConstraintFor(to));
    from = to;
  }

  // Engines forget a member that they consider dead, and do not ask for its records again.
  const auto named = [this] { return Resolves(3, "tasks.s1"); };
  ASSERT_TRUE(Eventually(named));
  hosts_[1]->Cut();
  EXPECT_TRUE(Eventually([&] { return !named(); }, 90s));
  hosts_[1]->Join();
  // The host's routes were removed with the link.
  for (const int other : {0, 2, 3}) ASSERT_TRUE(hosts_[1]->ConnectTo(*hosts_[other]));
  ExpectAllPairs();
}

TEST_F(MixedNetworksTest, EnginesStopUsingOurTaskBeforeItEnds) {
  ASSERT_NO_FATAL_FAILURE(StartCluster());
  Docker({"network", "create", "--driver", "overlay", "--subnet", "10.9.0.0/24", "back"});
  // The tasks ignore this signal, so a task that is told to stop keeps running.
  ASSERT_NO_FATAL_FAILURE(
      ServeEverywhere({"--stop-signal", "SIGCONT", "--stop-grace-period", "10m"}));
  ExpectAllReach("s1", "s1");

  Docker({"service", "scale", "--detach", "s1=0"});
  for (int node = kOurs; node < kNodes; ++node) {
    SCOPED_TRACE("from " + Service(node));
    EXPECT_TRUE(Eventually([&] { return !Resolves(node, "tasks.s1"); }, 60s));
    EXPECT_TRUE(Eventually([&] { return Resolves(node, "tasks.s0"); }, 60s));
    ExpectAnswer(tasks_[node], addresses_[1], "80", "s1");
  }

  // Kill the tasks, so that the cluster's teardown does not wait for the grace period.
  Docker({"service", "rm", Service(0), Service(2), Service(3)});
  for (const Words& task : tasks_) Shell({}, "kill -KILL " + task.back());
}

TEST_F(MixedNetworksTest, OurNodesUseTheDataPortOfADockerSwarm) {
  ASSERT_NO_FATAL_FAILURE(MakeHosts());
  control_ = hosts_[3]->address();
  Docker({"swarm", "init", "--advertise-addr", hosts_[3]->ip(), "--data-path-port", "4999"});
  ASSERT_NO_FATAL_FAILURE(
      JoinOthers(3, hosts_[3]->ip() + ":2377", Docker({"swarm", "join-token", "-q", "worker"})));
  Docker({"network", "create", "--driver", "overlay", "--subnet", "10.9.0.0/24", "back"});
  ServeEverywhere({});
  ExpectAllPairs();
  // Remove the services on our nodes, because their processes would outlive the nodes.
  Docker({"service", "rm", Service(0), Service(1)});
  for (const int node : {0, 1}) {
    EXPECT_TRUE(Eventually([&] { return Shell(InItsTask(cluster_.node(node)), "echo").empty(); }));
  }
}

TEST_F(MixedNetworksTest, EncryptionAndTheBalancersOfEngines) {
  if (!CanLoadBalance(kOurs))
    GTEST_SKIP() << "this kernel has no IPVS; use tools/support/virtual-machine";
  ASSERT_NO_FATAL_FAILURE(StartCluster());
  Docker({"network", "create", "--driver", "overlay", "--subnet", "10.9.0.0/24", "--opt",
          "encrypted", "back"});
  Docker({"network", "create", "--driver", "overlay", "--opt", "dsr", "direct"});
  ASSERT_NO_FATAL_FAILURE(ServeEverywhere({"--network", "direct"}));
  ExpectAllPorts();
  ExpectAllReach(Service(1) + ".direct", Service(1));

  const auto keys = [this] {
    return Shell(hosts_[0]->OnItsHost(), "ip xfrm policy | grep spi | sort");
  };
  const std::string first_keys = keys();
  for (const auto& host : hosts_) {
    EXPECT_EQ(Shell(host->OnItsHost(),
                    "nft 'table ip only_encrypted { chain in { type filter hook prerouting "
                    "priority raw; udp dport 4789 meta secpath missing drop; }; }' && echo done"),
              "done\n");
  }
  ExpectAllPairs();
  EXPECT_TRUE(Eventually([&] { return keys() != first_keys; }, 90s));
  ExpectAllReach(Alias(0), Service(0));
}

}  // namespace
}  // namespace swarm::test
