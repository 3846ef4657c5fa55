// Overlay networks between nodes of ours: tasks are processes in network namespaces of their own.
#include <gmock/gmock.h>
#include <signal.h>

#include <memory>
#include <string>
#include <vector>

#include "joined.h"
#include "support/cluster.h"
#include "support/cut_network.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

// A web server that says on which node it runs. It has nothing but busybox.
constexpr const char* kServe = "echo $NODE > index.html; exec busybox httpd -f -p 80 -h .";

class NetworksTest : public ::testing::Test {
 protected:
  static constexpr int kHosts = 3;  // the last one is a client outside of the cluster

  void SetUp() override {
    if (const auto reason = CutNetwork::Unavailable()) GTEST_SKIP() << *reason;
    hosts_ = std::make_unique<CutNetwork>(kHosts, folder_.path(), "192.168.77.");
    for (int i = 0; i < 2; ++i) {
      nodes_[i] = std::make_unique<Manager>();
      nodes_[i]->RunThrough(hosts_->On(i));
      nodes_[i]->ListenOn(hosts_->Ip(i) + ":4242");
    }
    ASSERT_TRUE(nodes_[0]->StartWithConfig(Config("one", ""))) << nodes_[0]->log();
    ASSERT_TRUE(nodes_[1]->StartWithConfig(
        Config("two", "join: {address: \"" + hosts_->Ip(0) +
                          ":4242\", token: " + JoinToken(*nodes_[0], "worker") + "}\n")))
        << nodes_[1]->log();
  }
  void TearDown() override {
    if (!nodes_[0] || !nodes_[0]->started()) return;
    RemoveServices(*nodes_[0]);
    for (int i = 1; i >= 0; --i) {
      if (!nodes_[i]->started()) continue;
      nodes_[i]->process().Signal(SIGTERM);
      EXPECT_EQ(nodes_[i]->process().Wait(30s), 0) << nodes_[i]->log();
      std::vector<std::string> list = hosts_->On(i);
      list.insert(list.end(), {"sh", "-c", "ip -o link | cut -d ' ' -f 2; nft list tables"});
      // Of the last task's node, or of the helper program that holds its switch.
      EXPECT_TRUE(
          Eventually([&] { return Execute(list).out.find("swarm") == std::string::npos; }, 20s))
          << Execute(list).out;
    }
  }

  static std::string Config(const std::string& name, const std::string& more) {
    return "node: {hostname: " + name + "}\n" + more + "plugins:\n  path: [" + BuildDirectory() +
           "/plugins]\n  network: {use: overlay}\n";
  }
  Finished Ctl(const std::vector<std::string>& arguments) { return nodes_[0]->Ctl(arguments); }
  void Good(const std::vector<std::string>& arguments) {
    const Finished done = Ctl(arguments);
    EXPECT_EQ(done.code, 0) << done.err << Logs();
  }
  void CreateWeb(const std::vector<std::string>& more) {
    std::vector<std::string> arguments = {
        "service", "create",    "--name", "web",   "--image",
        "none",    "--mode",    "global", "--env", "NODE={{.Node.Hostname}}",
        "--wait",  "--timeout", "60s"};
    arguments.insert(arguments.end(), more.begin(), more.end());
    arguments.insert(arguments.end(), {"--command", "sh,-c", "--args", kServe});
    Good(arguments);
  }
  // What a task on each node prints that runs `script` again and again.
  void CreateClient(const std::string& network, const std::string& script) {
    Good({"service", "create", "--name", "client", "--image", "none", "--mode", "global",
          "--network", network, "--env", "NODE={{.Node.Hostname}}", "--command", "bash,-c",
          "--args", "while :; do echo $NODE $(" + script + "); sleep 0.2; done"});
  }
  bool ClientSays(const std::string& line) {
    return Eventually(
        [&] {
          return Ctl({"service", "logs", "--raw", "client"}).out.find(line) != line.npos;
        },
        30s);
  }
  // What a web server answers to `host`:`port`, in bash.
  static std::string Get(const std::string& host, const std::string& port) {
    return "exec 3<>/dev/tcp/" + host + "/" + port +
           " && printf 'GET / HTTP/1.0\\r\\n\\r\\n' >&3 && tail -n 1 <&3";
  }
  // Of a request from the host outside to a published port; empty if nobody answers.
  std::string Ask(int host, int port) {
    std::vector<std::string> argv = hosts_->On(2);
    for (const std::string& word : {std::string("timeout"), std::string("3"), std::string("bash"),
                                    std::string("-c"), Get(hosts_->Ip(host), std::to_string(port))})
      argv.push_back(word);
    return Execute(argv).out;
  }
  std::string Logs() {
    std::string out = "\n" + Ctl({"task", "ls", "--all"}).out;
    for (const auto& node : nodes_) out += "\n----\n" + node->log();
    return out;
  }

  TemporaryFolder folder_;
  std::unique_ptr<CutNetwork> hosts_;
  std::unique_ptr<Manager> nodes_[2];
};

TEST_F(NetworksTest, TasksFindEachOtherByName) {
  Good({"network", "create", "--name", "back", "--driver", "overlay"});
  CreateWeb({"--network", "back"});
  CreateClient("back", "for name in web tasks.web; do " + Get("$name", "80") + "; done");
  for (const char* from : {"one", "two"}) {
    for (const char* to : {"one", "two"}) {
      EXPECT_TRUE(ClientSays(std::string(from) + " " + to)) << from << " to " << to << Logs();
    }
  }
}

TEST_F(NetworksTest, APublishedPortAnswersOnEveryNode) {
  CreateWeb({"--ports", "http:80:8080", "--publish-mode", "ingress"});
  for (int host = 0; host < 2; ++host) {
    for (const char* node : {"one\n", "two\n"}) {
      EXPECT_TRUE(Eventually([&] { return Ask(host, 8080) == node; }, 30s))
          << host << " " << node << Logs();
    }
  }
}

}  // namespace
}  // namespace swarm::test
