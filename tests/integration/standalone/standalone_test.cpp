// Containers outside of services on attachable overlay networks, on a manager and a worker that
// each have an engine.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "support/docker_engine.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using nlohmann::json;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

constexpr const char* kImage = "busybox:latest";
constexpr const char* kWebServer = "echo hello > /tmp/index.html; httpd -p 80 -h /tmp; exec serve";

// The cases share one cluster, because engines take long to start. Each leaves no container.
class StandaloneTest : public testing::Test {
 protected:
  static void TearDownTestSuite() { cluster_.reset(); }

  void SetUp() override {
    if (const auto why = TestCluster::NoEngines()) GTEST_SKIP() << *why;
    if (cluster_) return;
    cluster_ = std::make_unique<TestCluster>(NodeOptions{.host = Host::kOwn, .engine = true});
    ASSERT_TRUE(cluster_->StartNode("manager") && cluster_->StartNode("worker", "worker"));
    const Words create = {"network", "create", "-d", "overlay"};
    manager().GoodDocker(create + Words{"--attachable", "--subnet", "10.44.0.0/24", "shared"});
    manager().GoodDocker(create + Words{"--attachable", "--subnet", "10.45.0.0/24", "second"});
    manager().GoodDocker(create + Words{"closed"});
    manager().GoodDocker({"service", "create", "-d", "--no-resolve-image", "--name", "web",
                          "--network", "shared", "--constraint", "node.role==manager", kImage, "sh",
                          "-c", kWebServer});
    ASSERT_TRUE(Eventually([] { return RunningTasks(manager(), "web") == 1; }, 60s));
    ASSERT_TRUE(Eventually([] { return !FromTask("wget -qO- http://web").empty(); }, 60s));
  }
  void TearDown() override {
    if (HasFailure() && cluster_) ADD_FAILURE() << cluster_->Logs();
  }

  static TestNode& manager() { return (*cluster_)["manager"]; }
  static TestNode& worker() { return (*cluster_)["worker"]; }
  static std::string Line(const std::string& text) { return text.substr(0, text.find('\n')); }
  static std::string TaskContainer() {
    return Line(manager().GoodDocker({"ps", "-qf", "name=web"}));
  }
  // Returns the output of a script in the service's task.
  static std::string FromTask(const std::string& script) {
    return manager().Docker({"exec", TaskContainer(), "timeout", "5", "sh", "-c", script}).out;
  }
  static bool TaskReaches(const std::string& name) {
    return Eventually([&] { return FromTask("wget -qO- http://" + name) == "hello\n"; }, 60s);
  }
  static std::string AddressOf(TestNode& node, const std::string& container,
                               const std::string& network) {
    return Line(node.GoodDocker(
        {"inspect", "-f", "{{.NetworkSettings.Networks." + network + ".IPAddress}}", container}));
  }
  // Waits until there are `count` attachment tasks. Each holds a standalone container's address.
  static bool AttachmentsAre(std::size_t count) {
    return Eventually(
        [count] {
          const json tasks = manager().Json({"task", "ls", "--all"});
          const auto attachment = [](const json& task) {
            return task.at("spec").contains("attachment");
          };
          return tasks.is_array() && static_cast<std::size_t>(std::count_if(
                                         tasks.begin(), tasks.end(), attachment)) == count;
        },
        60s);
  }
  static void ExpectNothingLeft(TestNode& node) {
    EXPECT_TRUE(AttachmentsAre(0));
    EXPECT_TRUE(Eventually(
        [&] {
          return node.engine()
                     .Docker({"network", "ls", "-qf", "label=swarm.overlay"})
                     .out.empty() &&
                 std::filesystem::is_empty(node.state() + "/gates");
        },
        60s));
  }

  static inline std::unique_ptr<TestCluster> cluster_;
};

TEST_F(StandaloneTest, AddressNamesAndVirtualIpsWorkWhenTheCommandStarts) {
  for (TestNode* node : {&manager(), &worker()}) {
    EXPECT_THAT(
        node->GoodDocker({"run", "--rm", "--network", "shared", "--ip", "10.44.0.99", kImage, "sh",
                          "-c", "ip -o address; hostname -i; wget -qO- http://web"}),
        AllOf(HasSubstr("10.44.0.99/24"), testing::EndsWith("\n10.44.0.99\nhello\n")));
    ExpectNothingLeft(*node);
  }
}

TEST_F(StandaloneTest, AContainerKeepsItsNetworksThroughRestarts) {
  worker().GoodDocker({"network", "create", "local"});
  worker().GoodDocker(
      {"run", "-d", "--name", "neighbour", "--network", "local", kImage, "sh", "-c", kWebServer});
  worker().GoodDocker({"run", "-d", "--name", "db", "--network", "shared", "--network-alias",
                       "store", "-p", "8080:80", "--restart", "always", kImage, "sh", "-c",
                       std::string("wget -qO- http://web; ") + kWebServer});
  EXPECT_TRUE(TaskReaches("db") && TaskReaches("store"));
  EXPECT_EQ(Execute({"busybox", "wget", "-qO-", "http://" + worker().ip() + ":8080"}).out,
            "hello\n");
  worker().GoodDocker({"network", "connect", "local", "db"});
  EXPECT_EQ(worker().GoodDocker({"exec", "db", "wget", "-qO-", "http://neighbour"}), "hello\n");
  EXPECT_THAT(worker().GoodDocker({"inspect", "db"}), Not(HasSubstr("/.swarm/")));

  const std::string address = AddressOf(worker(), "db", "shared");
  worker().Kill();
  EXPECT_EQ(worker().engine().Docker({"exec", "db", "wget", "-qO-", "http://web"}).out, "hello\n");
  ASSERT_TRUE(worker().Start());
  EXPECT_EQ(AddressOf(worker(), "db", "shared"), address);

  // At each start, the container fetches the service's page and logs it.
  const auto started = [](const std::string& log) {
    return Eventually([&] { return worker().Docker({"logs", "db"}).out == log; }, 60s);
  };
  worker().GoodDocker({"restart", "db"});
  EXPECT_TRUE(started("hello\nhello\n") && TaskReaches("store"));
  worker().Docker({"exec", "db", "kill", "1"});
  EXPECT_TRUE(started("hello\nhello\nhello\n") && TaskReaches("store"));
  EXPECT_TRUE(AttachmentsAre(1));

  worker().GoodDocker({"stop", "db"});
  EXPECT_TRUE(AttachmentsAre(0));
  EXPECT_EQ(AddressOf(worker(), "db", "shared"), "");
  worker().GoodDocker({"network", "prune", "-f"});
  worker().GoodDocker({"start", "db"});
  EXPECT_TRUE(TaskReaches("db"));

  ASSERT_TRUE(worker().Stop());
  Good(worker().engine().Docker({"rm", "-f", "db", "neighbour"}));
  ASSERT_TRUE(worker().Start());
  ExpectNothingLeft(worker());
}

TEST_F(StandaloneTest, ARunningContainerConnectsAndDisconnects) {
  worker().GoodDocker({"run", "-d", "--name", "late", kImage, "sh", "-c", kWebServer});
  worker().GoodDocker({"network", "connect", "--ip", "10.45.0.9", "second", "late"});
  worker().GoodDocker({"network", "connect", "--alias", "guest", "shared", "late"});
  EXPECT_EQ(worker().GoodDocker({"exec", "late", "wget", "-qO-", "http://web"}), "hello\n");
  EXPECT_TRUE(TaskReaches("guest"));
  EXPECT_EQ(AddressOf(worker(), "late", "second"), "10.45.0.9");
  EXPECT_THAT(manager().Ctl({"network", "remove", "second"}).err, HasSubstr("in use by task"));
  EXPECT_EQ(worker().GoodDocker({"network", "ls", "-f", "name=second", "--format", "{{.Driver}}"}),
            "overlay\n");
  EXPECT_THAT(
      worker().GoodDocker(
          {"network", "inspect", "shared", "-f",
           "{{range .Containers}}{{.Name}} {{end}}{{range .Peers}}{{.IP}} {{end}}"}),
      AllOf(testing::StartsWith("late "), HasSubstr(manager().ip()), HasSubstr(worker().ip())));

  worker().GoodDocker({"network", "disconnect", "second", "late"});
  EXPECT_THAT(
      worker().GoodDocker({"exec", "late", "sh", "-c", "ip -o address; wget -qO- http://web"}),
      AllOf(Not(HasSubstr("10.45.")), HasSubstr("hello")));
  worker().GoodDocker({"network", "disconnect", "shared", "late"});
  EXPECT_THAT(worker().GoodDocker({"exec", "late", "sh", "-c", "ip -o address; cat /etc/hosts"}),
              Not(HasSubstr("10.44.")));
  // The container's DNS queries go to the engine's resolver again.
  worker().GoodDocker({"network", "create", "afterwards"});
  worker().GoodDocker({"network", "connect", "--alias", "itself", "afterwards", "late"});
  EXPECT_EQ(worker().GoodDocker({"exec", "late", "wget", "-qO-", "http://itself"}), "hello\n");
  ExpectNothingLeft(worker());
  worker().GoodDocker({"rm", "-f", "late"});
}

TEST_F(StandaloneTest, ComposeJoinsAnExternalNetwork) {
  if (Execute({"sh", "-c", "command -v docker-compose"}).code != 0)
    GTEST_SKIP() << "docker-compose is not installed";
  const std::string file = manager().folder() / "docker-compose.yml";
  WriteText(
      file,
      std::string(
          "version: '3'\nnetworks: {shared: {external: true}}\nservices:\n"
          "  app: {image: 'busybox:latest', networks: [default, shared], command: [sh, -c, '") +
          kWebServer + "']}\n");
  const Words compose = {"docker-compose", "-p", "shop", "-f", file};
  Good(Execute(compose + Words{"up", "-d"}, manager().DockerEnvironment()));
  EXPECT_TRUE(TaskReaches("app"));
  Good(Execute(compose + Words{"down"}, manager().DockerEnvironment()));
  ExpectNothingLeft(manager());
}

TEST_F(StandaloneTest, ACommittedImageRunsWithoutTheOverlayNetwork) {
  manager().GoodDocker(
      {"create", "--name", "model", "--network", "shared", kImage, "echo", "plain"});
  manager().GoodDocker({"commit", "model", "copy"});
  manager().GoodDocker({"rm", "model"});
  EXPECT_EQ(manager().GoodDocker({"run", "--rm", "--network", "none", "copy"}), "plain\n");
}

TEST_F(StandaloneTest, RefusesWhatCannotBeJoined) {
  for (TestNode* node : {&manager(), &worker()}) {
    const auto run = [node](const Words& flags) {
      return node->Docker(Words{"run", "--rm"} + flags + Words{kImage, "true"}).err;
    };
    EXPECT_THAT(run({"--network", "closed"}), HasSubstr("network closed not manually attachable"));
    EXPECT_THAT(run({"--network", "nowhere"}), HasSubstr("network nowhere not found"));
    EXPECT_THAT(run({"--network", "shared", "--ip", "10.9.9.9"}),
                HasSubstr("invalid address 10.9.9.9"));
  }
  EXPECT_TRUE(AttachmentsAre(0));
}

TEST_F(StandaloneTest, TheContainerOfATaskShowsItsNetworks) {
  const std::string address = AddressOf(manager(), TaskContainer(), "shared");
  EXPECT_THAT(FromTask("ip -o address"), HasSubstr(" " + address + "/24"));
  EXPECT_EQ(manager().GoodDocker({"ps", "-f", "name=web", "--format", "{{.Networks}}"}),
            "shared\n");
  EXPECT_EQ(manager().GoodDocker({"network", "inspect", "shared", "-f",
                                  "{{range .Containers}}{{.IPv4Address}}{{end}}"}),
            address + "/24\n");
}

}  // namespace
}  // namespace swarm::test
