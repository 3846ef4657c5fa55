// Two stock Docker Engines, workers of our manager: their containers find each other on an overlay
// network though nothing of ours listens on the engines' gossip port.
#include <gmock/gmock.h>
#include <signal.h>

#include <cstdlib>
#include <iostream>
#include <map>
#include <set>
#include <thread>

#include "support/docker_engine.h"
#include "support/task_containers.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

// What users are promised; a machine that is busy with other tests as well may take longer.
std::chrono::milliseconds Soon() {
  double load = 0;
  getloadavg(&load, 1);
  return load > 1.5 * std::thread::hardware_concurrency() ? 90s : 30s;
}

class OverlayTest : public ::testing::Test {
 protected:
  void SetUp() override {
    if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
    engines_[0] = std::make_unique<DockerEngine>();
    engines_[1] = std::make_unique<DockerEngine>(NewestRelease());
    for (auto& engine : engines_) ASSERT_TRUE(engine->Start()) << engine->log();
    second_address_ = engines_[0]->AddInterface();
    ASSERT_NE(second_address_, "");
    ASSERT_TRUE(engines_[0]->ConnectTo(*engines_[1]));
    manager_.ListenOn(Address());
    ASSERT_TRUE(StartManager()) << manager_.log();
  }
  std::string Address() const { return engines_[0]->outside_ip() + ":4242"; }
  // Keys between nodes change again and again meanwhile.
  bool StartManager() {
    return manager_.StartWithConfig(
        "plugins:\n  path: [" + BuildDirectory() +
        "/plugins]\n  executor: [{use: process, default: true}]\n  components: [{use: "
        "orchestrator}, "
        "{use: scheduler}, {use: allocator}, {use: keymanager, rotation: 20s}, {use: gossip, "
        "interval: 5s}, {use: logbroker}]\n");
  }
  // The first engine advertises another address than the one it reaches the manager from.
  void Join(DockerEngine& engine) {
    const std::string advertised = &engine == engines_[0].get() ? second_address_ : engine.ip();
    const Finished joined =
        engine.Docker({"swarm", "join", "--token", JoinToken(manager_, "worker"),
                       "--advertise-addr", advertised, Address()});
    ASSERT_EQ(joined.code, 0) << joined.err << manager_.log();
  }
  void CreateService(const std::string& name, const std::string& mode) {
    manager_.GoodCtl({"service", "create", "--name", name, "--image", "busybox:latest",
                      "--replicas", "2", "--replicas-max-per-node", "1", "--network", "back",
                      "--endpoint-mode", mode, "--restart-delay", "100ms", "--args", "serve"});
  }
  bool Runs(const std::string& service) {
    return Eventually(
        [&] {
          return RunningContainers(*engines_[0], service).size() == 1 &&
                 RunningContainers(*engines_[1], service).size() == 1;
        },
        60s);
  }
  std::string AddressOn(DockerEngine& engine, const std::string& service) {
    const auto ids = RunningContainers(engine, service);
    if (ids.size() != 1) return "";
    std::string out =
        engine
            .Docker({"inspect", "--format",
                     "{{(index .NetworkSettings.Networks \"back\").IPAddress}}", *ids.begin()})
            .out;
    return out.substr(0, out.find('\n'));
  }
  static Finished Exec(DockerEngine& engine, const std::string& service,
                       const std::vector<std::string>& command) {
    const auto ids = RunningContainers(engine, service);
    if (ids.size() != 1) return {};
    std::vector<std::string> argv = {"exec", *ids.begin()};
    argv.insert(argv.end(), command.begin(), command.end());
    return engine.Docker(argv);
  }
  // From each engine's container: the other's address answers, and the name leads to both.
  bool FindEachOther(const std::string& service, const std::string& name) {
    const std::string addresses[] = {AddressOn(*engines_[0], service),
                                     AddressOn(*engines_[1], service)};
    for (int i = 0; i < 2; ++i) {
      DockerEngine& engine = *engines_[i];
      if (addresses[i].empty()) return false;
      if (Exec(engine, service, {"ping", "-c", "1", "-W", "1", addresses[1 - i]}).code != 0) {
        return false;
      }
      const std::string found = Exec(engine, service, {"nslookup", name, "127.0.0.11"}).out;
      for (const std::string& address : addresses) {
        if (found.find(address) == std::string::npos) return false;
      }
    }
    return true;
  }
  // `since`: the event after which they have so long.
  bool FindEachOtherSoon(const std::string& service, const std::string& name,
                         std::chrono::steady_clock::time_point since) {
    const auto passed = [since] {
      return std::chrono::duration_cast<std::chrono::milliseconds>(
          std::chrono::steady_clock::now() - since);
    };
    const bool found = Eventually([&] { return FindEachOther(service, name); }, Soon() - passed());
    std::cout << name << ": found after " << passed().count() << " ms" << std::endl;
    return found;
  }
  bool FindEachOtherSoon(const std::string& service, const std::string& name) {
    return FindEachOtherSoon(service, name, std::chrono::steady_clock::now());
  }
  std::string Logs() {
    return manager_.log() + "\n--- engine 0\n" + engines_[0]->log() + "\n--- engine 1\n" +
           engines_[1]->log();
  }

  std::unique_ptr<DockerEngine> engines_[2];
  std::string second_address_;  // of the first engine
  TestNode manager_;
};

TEST_F(OverlayTest, ContainersOnDifferentEnginesFindEachOther) {
  Join(*engines_[0]);
  manager_.GoodCtl({"network", "create", "--name", "back", "--driver", "overlay"});
  const auto joined = std::chrono::steady_clock::now();
  Join(*engines_[1]);
  CreateService("web", "dnsrr");
  ASSERT_TRUE(Runs("web")) << manager_.Ctl({"task", "ls", "--all"}).out << Logs();
  EXPECT_TRUE(FindEachOtherSoon("web", "web", joined)) << Logs();
  EXPECT_TRUE(FindEachOtherSoon("web", "tasks.web")) << Logs();
  EXPECT_THAT(manager_.log(), HasSubstr("introducing engines to each other"))
      << "they met without help: this test shows nothing";

  // A new service on engines that know each other, behind a virtual address.
  CreateService("vip", "vip");
  ASSERT_TRUE(Runs("vip")) << manager_.Ctl({"task", "ls", "--all"}).out << Logs();
  EXPECT_TRUE(FindEachOtherSoon("vip", "tasks.vip")) << Logs();

  // The manager's restart changes nothing.
  const auto before = RunningContainers(*engines_[1], "web");
  manager_.process().Signal(SIGTERM);
  ASSERT_EQ(manager_.process().Wait(), 0);
  ASSERT_TRUE(StartManager()) << manager_.log();
  EXPECT_TRUE(FindEachOtherSoon("web", "web")) << Logs();
  EXPECT_EQ(RunningContainers(*engines_[1], "web"), before);

  // Keys were changed meanwhile, and are changed once more.
  const std::size_t from = manager_.log().size();
  EXPECT_TRUE(Eventually(
      [&] { return manager_.log().find("network keys rotated", from) != std::string::npos; }, 60s));
  EXPECT_TRUE(FindEachOtherSoon("web", "web")) << Logs();

  // An engine that comes back has forgotten everything.
  engines_[1]->Stop();
  ASSERT_TRUE(engines_[1]->Start()) << engines_[1]->log();
  ASSERT_TRUE(Eventually([&] { return RunningContainers(*engines_[1], "web").size() == 1; }, 90s))
      << manager_.Ctl({"task", "ls", "--all"}).out << Logs();
  EXPECT_TRUE(FindEachOtherSoon("web", "web")) << Logs();
  EXPECT_EQ(manager_.log().find("engines do not find each other"), std::string::npos);
}

// A container that no service made joins a network of the cluster and leaves it again.
TEST_F(OverlayTest, AContainerOutsideOfServicesMayJoinANetwork) {
  for (auto& engine : engines_) Join(*engine);
  manager_.GoodCtl({"network", "create", "--name", "back", "--driver", "overlay", "--attachable"});
  manager_.GoodCtl({"network", "create", "--name", "closed", "--driver", "overlay"});
  CreateService("web", "dnsrr");
  ASSERT_TRUE(Runs("web")) << manager_.Ctl({"task", "ls", "--all"}).out << Logs();
  DockerEngine& engine = *engines_[0];
  const auto run = [&](const std::string& network) {
    return engine.Docker(
        {"run", "--detach", "--name", "lone", "--network", network, "busybox:latest", "serve"});
  };
  const Finished started = run("back");
  ASSERT_EQ(started.code, 0) << started.err << Logs();
  const std::string there = AddressOn(*engines_[1], "web");
  EXPECT_TRUE(Eventually(
      [&] {
        return engine.Docker({"exec", "lone", "ping", "-c", "1", "-W", "1", there}).code == 0;
      },
      Soon()))
      << Logs();
  EXPECT_THAT(engine.Docker({"exec", "lone", "nslookup", "tasks.web", "127.0.0.11"}).out,
              HasSubstr(there));
  const auto attachments = [&] {
    const std::string tasks = manager_.Ctl({"task", "ls", "--format", "json"}).out;
    std::size_t count = 0;
    for (auto at = tasks.find("\"attachment\""); at != std::string::npos;
         at = tasks.find("\"attachment\"", at + 1)) {
      ++count;
    }
    return count;
  };
  EXPECT_TRUE(Eventually([&] { return attachments() == 1; }))
      << manager_.Ctl({"task", "ls", "--format", "json"}).out;
  EXPECT_EQ(engine.Docker({"rm", "--force", "lone"}).code, 0);
  EXPECT_TRUE(Eventually([&] { return attachments() == 0; }))
      << manager_.Ctl({"task", "ls", "--format", "json"}).out << Logs();
  EXPECT_THAT(run("closed").err, HasSubstr("not manually attachable"));
}

constexpr const char* kGet = "printf 'GET /version HTTP/1.0\\r\\n\\r\\n'";

// Whether the web server in a container answers at an engine's address.
bool Answers(const DockerEngine& engine, int port) {
  const std::string there = engine.ip() + "/" + std::to_string(port);
  return Execute({"timeout", "3", "bash", "-c",
                  "exec 3<>/dev/tcp/" + there + " && " + kGet + " >&3 && cat <&3"})
      .out.ends_with("\r\n\r\n1\n");
}

TEST_F(OverlayTest, PortsInHostModeAnswer) {
  for (auto& engine : engines_) Join(*engine);
  manager_.GoodCtl({"service", "create", "--name", "web", "--image", "busybox:latest", "--replicas",
                    "2", "--constraint", "node.role==worker", "--replicas-max-per-node", "1",
                    "--publish-mode", "host", "--ports", "http:80:8090", "--args",
                    "httpd,-f,-p,80,-h,/"});
  for (auto& engine : engines_) {
    EXPECT_TRUE(Eventually([&] { return Answers(*engine, 8090); }, Soon()))
        << manager_.Ctl({"task", "ls", "--all"}).out << Logs();
  }
}

// A client asks without a pause, and finds the service by its name each time. A new task is named
// once it is healthy, an old one is no longer named when it is told to stop.
TEST_F(OverlayTest, NoRequestFailsWhileAServiceChanges) {
  for (auto& engine : engines_) {
    Join(*engine);
    // An engine starts runc for each check, so more frequent ones would keep a processor busy.
    ASSERT_TRUE(engine->MakeImage(
        "web:1", "1", "HEALTHCHECK --interval=1s CMD wget -q -O - http://127.0.0.1/version"));
  }
  manager_.GoodCtl({"network", "create", "--name", "back", "--driver", "overlay"});
  manager_.GoodCtl({"service", "create", "--name", "web", "--image", "web:1", "--replicas", "3",
                    "--network", "back", "--endpoint-mode", "dnsrr", "--stop-grace-period", "1s",
                    "--wait", "--timeout", "60s", "--args", "httpd,-f,-p,80,-h,/"});
  CreateService("client", "dnsrr");
  ASSERT_TRUE(Runs("client")) << manager_.Ctl({"task", "ls", "--all"}).out << Logs();
  ASSERT_TRUE(FindEachOtherSoon("client", "client")) << Logs();
  // An engine ignores that another engine's task is stopping if their periodic sync over TCP
  // brings the news before gossip over UDP does: https://github.com/moby/libnetwork/pull/2617.
  // No manager can prevent that, so from here on they use UDP only.
  for (auto& engine : engines_) {
    const Finished blocked = Execute(engine->OnItsHost() + Words{"ip", "rule", "add", "ipproto",
                                                                 "6", "dport", "7946", "prohibit"});
    ASSERT_EQ(blocked.code, 0) << blocked.err;
  }
  const std::string ask = std::string(kGet) + " | nc -w 5 tasks.web 80 2> /tmp/error | grep -qx 1";
  for (auto& engine : engines_) {
    ASSERT_TRUE(
        Eventually([&] { return Exec(*engine, "client", {"sh", "-c", ask}).code == 0; }, Soon()))
        << Logs();
    const auto ids = RunningContainers(*engine, "client");
    ASSERT_EQ(engine
                  ->Docker({"exec", "--detach", *ids.begin(), "sh", "-c",
                            "while :; do if " + ask +
                                "; then echo >> /tmp/good; "
                                "else echo $(date) $(cat /tmp/error) >> /tmp/failed; fi; done"})
                  .code,
              0);
  }
  const auto count = [this](int engine, const std::string& file) {
    return std::stoi(
        "0" + Exec(*engines_[engine], "client", {"sh", "-c", "cat " + file + " | wc -l"}).out);
  };
  const auto serves_during = [&](const std::string& what, std::vector<int> clients,
                                 const std::function<void()>& change) {
    std::vector<int> before;
    for (const int i : clients) before.push_back(count(i, "/tmp/good"));
    change();
    for (std::size_t i = 0; i < clients.size(); ++i) {
      EXPECT_GT(count(clients[i], "/tmp/good"), before[i] + 10) << what;
      EXPECT_EQ(count(clients[i], "/tmp/failed"), 0)
          << what << " " << Exec(*engines_[clients[i]], "client", {"cat", "/tmp/failed"}).out
          << Logs();
    }
  };
  for (const std::string order : {"stop-first", "start-first"}) {
    serves_during(order, {0, 1}, [&] {
      manager_.GoodCtl({"service", "update", "web", "--update-order", order, "--env",
                        "ORDER=" + order, "--wait", "--timeout", "120s"});
    });
  }
  // Nobody listens where the check of the image's health asks.
  serves_during("failing update", {0, 1}, [this] {
    const Finished failed =
        manager_.Ctl({"service", "update", "web", "--update-on-failure", "rollback", "--args",
                      "httpd,-f,-p,81,-h,/", "--wait", "--timeout", "120s"});
    EXPECT_NE(failed.code, 0);
    EXPECT_THAT(failed.err, HasSubstr("the service was rolled back"));
  });
  // Its own client goes with the rest.
  serves_during("drain", {1}, [this] {
    const std::string node =
        engines_[0]->Docker({"info", "--format", "{{.Swarm.NodeID}}"}).out.substr(0, 25);
    manager_.GoodCtl({"node", "drain", node});
    EXPECT_TRUE(Eventually([this] { return RunningContainers(*engines_[0], "web").empty(); }, 60s));
    EXPECT_TRUE(
        Eventually([this] { return RunningContainers(*engines_[1], "web").size() == 3; }, 60s));
  });
}

}  // namespace
}  // namespace swarm::test
