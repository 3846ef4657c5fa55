// One overlay network over two nodes of ours, whose tasks are processes, and two Docker Engines of
// different releases.
#include <gmock/gmock.h>

#include <filesystem>
#include <functional>
#include <iterator>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "joined.h"
#include "support/cluster.h"
#include "support/docker_engine.h"

namespace swarm::test {
namespace {

class MixedNetworksTest : public ::testing::Test {
 protected:
  static constexpr int kNodes = 2;  // of each kind

  void SetUp() override {
    if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
    engines_[0] = std::make_unique<DockerEngine>();
    engines_[1] = std::make_unique<DockerEngine>(NewestRelease());
    for (auto& engine : engines_) ASSERT_TRUE(engine->Start()) << engine->log();
    // Only the hosts: no engine runs there.
    for (auto& host : hosts_) host = std::make_unique<DockerEngine>();
    const std::vector<DockerEngine*> all = {engines_[0].get(), engines_[1].get(), hosts_[0].get(),
                                            hosts_[1].get()};
    for (std::size_t i = 0; i < all.size(); ++i) {
      for (std::size_t j = 0; j < i; ++j) ASSERT_TRUE(all[i]->ConnectTo(*all[j]));
    }
    StartNode(0, "one", "");
    StartNode(
        1, "two",
        "join: {address: \"" + Address() + "\", token: " + JoinToken(*nodes_[0], "worker") + "}\n");
    for (auto& engine : engines_) {
      const Finished joined =
          engine->Docker({"swarm", "join", "--token", JoinToken(*nodes_[0], "worker"),
                          "--advertise-addr", engine->ip(), Address()});
      ASSERT_EQ(joined.code, 0) << joined.err << Logs();
    }
    Good({"network", "create", "--name", "back", "--driver", "overlay"});
  }
  void TearDown() override {
    if (nodes_[0] && nodes_[0]->started()) RemoveServices(*nodes_[0]);
  }

  std::string Address() const { return hosts_[0]->ip() + ":4242"; }
  void StartNode(int i, const std::string& name, const std::string& more) {
    nodes_[i] = std::make_unique<Manager>();
    nodes_[i]->RunThrough(hosts_[i]->OnItsHost());
    nodes_[i]->ListenOn(hosts_[i]->ip() + ":4242");
    ASSERT_TRUE(nodes_[i]->StartWithConfig("node: {hostname: " + name + "}\n" + more +
                                           "plugins:\n  path: [" + BuildDirectory() +
                                           "/plugins]\n  network: {use: overlay}\n  executor: "
                                           "[{use: process, labels: {kind: ours}}]\n"))
        << nodes_[i]->log();
  }
  void Good(const std::vector<std::string>& arguments) {
    const Finished done = nodes_[0]->Ctl(arguments);
    EXPECT_EQ(done.code, 0) << done.err << Logs();
  }
  // One task on each node of a kind, which answers on port 80 with the service's name.
  void Serve(const std::string& name, const std::string& kind,
             const std::vector<std::string>& more) {
    std::vector<std::string> arguments = {"service",
                                          "create",
                                          "--name",
                                          name,
                                          "--image",
                                          "busybox:latest",
                                          "--replicas",
                                          "2",
                                          "--replicas-max-per-node",
                                          "1",
                                          "--network",
                                          "back",
                                          "--wait",
                                          "--timeout",
                                          "90s",
                                          "--constraint",
                                          kind};
    arguments.insert(arguments.end(), more.begin(), more.end());
    arguments.insert(arguments.end(),
                     {"--command", "sh,-c", "--args",
                      "mkdir -p /tmp/" + name + " && cd /tmp/" + name + " && echo " + name +
                          " > index.html && exec busybox httpd -f -p 80 -h ."});
    Good(arguments);
  }
  // What a task of ours hears from `name`.
  std::string AskFromNode(int node, const std::string& name) {
    const std::string tasks = nodes_[node]->state() + "/executor-process/tasks";
    for (const auto& folder : std::filesystem::directory_iterator(tasks)) {
      std::istringstream record(ReadText(folder.path() / "pid"));
      std::vector<std::string> words{std::istream_iterator<std::string>(record), {}};
      if (words.size() < 5) continue;
      return Execute({"nsenter", "-t", words[3], "-n", "-m", "timeout", "3", "bash", "-c",
                      "exec 3<>/dev/tcp/" + name +
                          "/80 && printf 'GET / HTTP/1.0\r\n\r\n' >&3 && tail -n 1 <&3"})
          .out;
    }
    return "";
  }
  // What a container hears from `name`.
  std::string AskFromEngine(int engine, const std::string& name) {
    const auto containers = engines_[engine]->Containers({"com.docker.swarm.service.name=theirs"});
    for (const auto& container : containers) {
      if (container["State"] != "running") continue;
      const std::string out =
          engines_[engine]
              ->Docker({"exec", container["Id"], "sh", "-c",
                        "printf 'GET / HTTP/1.0\r\n\r\n' | nc -w 3 " + name + " 80"})
              .out;
      return out.substr(out.rfind('\n', out.size() - 2) + 1);
    }
    return "";
  }
  bool Hears(const std::function<std::string()>& ask, const std::string& answer) {
    return Eventually([&] { return ask() == answer + "\n"; }, 60s);
  }
  std::string Logs() {
    std::string out = "\n" + nodes_[0]->Ctl({"task", "ls", "--all"}).out;
    for (const auto& node : nodes_) {
      if (node) out += "\n----\n" + node->log();
    }
    return out;
  }

  std::unique_ptr<DockerEngine> engines_[kNodes];
  std::unique_ptr<DockerEngine> hosts_[kNodes];
  std::unique_ptr<Manager> nodes_[kNodes];
};

TEST_F(MixedNetworksTest, ContainersAndProcessesFindEachOther) {
  const std::string ours = "engine.labels.kind==ours";
  const std::string theirs = "engine.labels.kind!=ours";
  // Engines need IPVS for virtual IPs, which this kernel may lack. Our nodes do not.
  Serve("ours", ours, {"--endpoint-mode", "dnsrr"});
  Serve("theirs", theirs, {});
  for (int i = 0; i < kNodes; ++i) {
    for (const std::string name : {"theirs", "tasks.theirs", "ours", "ours.back"}) {
      const std::string answer = name.find("ours") == std::string::npos ? "theirs" : "ours";
      EXPECT_TRUE(Hears([&] { return AskFromNode(i, name); }, answer))
          << "node " << i << " asks " << name << Logs();
    }
    for (const std::string name : {"ours", "tasks.ours", "tasks.theirs"}) {
      const std::string answer = name.find("ours") == std::string::npos ? "theirs" : "ours";
      EXPECT_TRUE(Hears([&] { return AskFromEngine(i, name); }, answer))
          << "engine " << i << " asks " << name << Logs() << engines_[i]->log();
    }
  }
}

}  // namespace
}  // namespace swarm::test
