// The stock docker command line against our manager, as people use it with an engine's swarm.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <nlohmann/json.hpp>

#include "support/docker_engine.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;
using Json = nlohmann::json;

class DockerClientTest : public testing::Test {
 protected:
  void SetUp() override {
    if (Execute({"docker", "--version"}).code != 0) GTEST_SKIP() << "there is no docker command";
  }
  void StartManager() { ASSERT_TRUE(manager_.Start()) << manager_.log(); }

  std::string ErrorOfDocker(const std::vector<std::string>& arguments) {
    const Finished done = manager_.Docker(arguments);
    EXPECT_NE(done.code, 0) << testing::PrintToString(arguments) << "\n" << done.out;
    return done.err;
  }

  TestNode manager_;
};

TEST_F(DockerClientTest, AServiceIsCreatedUpdatedRolledBackAndRemoved) {
  StartManager();
  EXPECT_THAT(manager_.GoodDocker({"version"}), HasSubstr("API version"));
  EXPECT_THAT(manager_.GoodDocker({"info"}), HasSubstr("Swarm: active"));
  manager_.GoodDocker({"service",
                       "create",
                       kAsProcess,
                       "--name",
                       "web",
                       "--replicas",
                       "2",
                       "--env",
                       "A=1",
                       "--label",
                       "x=y",
                       "--update-monitor",
                       "100ms",
                       "--rollback-monitor",
                       "100ms",
                       "--limit-pids",
                       "50",
                       "any",
                       "sh",
                       "-c",
                       "echo hello; exec sleep 3600"});
  EXPECT_THAT(manager_.GoodDocker({"service", "ls"}), ContainsRegex("web +replicated +2/2 +any"));
  EXPECT_THAT(manager_.GoodDocker({"service", "ps", "web"}), ContainsRegex("web\\.1 .*Running"));
  const Json service = Json::parse(manager_.GoodDocker({"service", "inspect", "web"})).at(0);
  EXPECT_EQ(service["Spec"]["TaskTemplate"]["ContainerSpec"]["Env"], Json({"A=1"}));
  EXPECT_EQ(service["Spec"]["TaskTemplate"]["Resources"]["Limits"]["Pids"], 50);
  EXPECT_THAT(manager_.GoodDocker({"service", "inspect", "--pretty", "web"}),
              HasSubstr("Replicas:\t2"));

  manager_.GoodDocker({"service", "scale", "web=3"});
  manager_.GoodDocker({"service", "update", "--env-add", "B=2", "web"});
  EXPECT_THAT(manager_.GoodDocker({"service", "inspect", "web"}), HasSubstr("B=2"));
  manager_.GoodDocker({"service", "rollback", "web"});
  EXPECT_THAT(manager_.GoodDocker({"service", "inspect", "--format",
                                   "{{.Spec.TaskTemplate.ContainerSpec.Env}}", "web"}),
              HasSubstr("[A=1]"));
  EXPECT_THAT(manager_.GoodDocker({"service", "logs", "--tail", "1", "web"}),
              ContainsRegex("web\\.[1-3]\\.[a-z0-9]+@.* +\\| hello"));
  manager_.GoodDocker({"service", "rm", "web"});
  EXPECT_THAT(ErrorOfDocker({"service", "inspect", "web"}), HasSubstr("no such service: web"));
}

TEST_F(DockerClientTest, SecretsConfigsNetworksAndNodes) {
  StartManager();
  const TemporaryFolder folder;
  WriteText(folder / "data", "hunter2");
  manager_.GoodDocker({"secret", "create", "--label", "a=b", "pw", folder / "data"});
  manager_.GoodDocker({"config", "create", "app", folder / "data"});
  EXPECT_THAT(manager_.GoodDocker({"secret", "ls", "--filter", "label=a=b"}), HasSubstr("pw"));
  EXPECT_THAT(manager_.GoodDocker({"secret", "inspect", "pw"}), Not(HasSubstr("aHVudGVyMg")));
  EXPECT_THAT(manager_.GoodDocker({"config", "inspect", "--pretty", "app"}), HasSubstr("hunter2"));
  EXPECT_THAT(ErrorOfDocker({"secret", "create", "pw", folder / "data"}),
              HasSubstr("secret pw already exists"));

  manager_.GoodDocker(
      {"network", "create", "--driver", "overlay", "--subnet", "10.77.0.0/24", "back"});
  EXPECT_THAT(manager_.GoodDocker({"network", "ls"}), ContainsRegex("back +overlay +swarm"));
  EXPECT_THAT(manager_.GoodDocker({"network", "inspect", "back"}), HasSubstr("10.77.0.0/24"));
  EXPECT_THAT(ErrorOfDocker({"network", "create", "local"}), HasSubstr("Add --driver overlay"));
  for (const char* kind : {"secret", "config", "network"}) {
    const std::string name = kind == std::string("secret")   ? "pw"
                             : kind == std::string("config") ? "app"
                                                             : "back";
    manager_.GoodDocker({kind, "rm", name});
    EXPECT_THAT(ErrorOfDocker({kind, "inspect", name}), ContainsRegex("not found|[Nn]o such"));
  }

  EXPECT_THAT(manager_.GoodDocker({"node", "ls"}), ContainsRegex("\\* .*Ready +Active +Leader"));
  const std::string self =
      manager_.GoodDocker({"node", "inspect", "--format", "{{.ID}}", "self"}).substr(0, 25);
  manager_.GoodDocker({"node", "update", "--label-add", "rack=1", self});
  EXPECT_THAT(manager_.GoodDocker({"node", "inspect", "--format", "{{.Spec.Labels}}", "self"}),
              HasSubstr("map[rack:1]"));
  EXPECT_THAT(manager_.GoodDocker({"swarm", "join-token", "worker"}),
              HasSubstr("docker swarm join --token SWMTKN-1-"));
  EXPECT_THAT(manager_.GoodDocker({"swarm", "ca"}), HasSubstr("BEGIN CERTIFICATE"));
  EXPECT_THAT(manager_.GoodDocker({"swarm", "update", "--autolock"}), HasSubstr("SWMKEY-1-"));
  EXPECT_THAT(manager_.GoodDocker({"swarm", "unlock-key"}), HasSubstr("SWMKEY-1-"));
  manager_.GoodDocker({"swarm", "update", "--task-history-limit", "3"});
  EXPECT_THAT(manager_.Ctl({"cluster", "inspect", "default"}).out, ContainsRegex("[Hh]istory.*3"));
}

// The services find each other on an overlay network, which requires an engine among the nodes.
TEST_F(DockerClientTest, AStackIsDeployedChangedAndRemoved) {
  if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
  DockerEngine engine;
  ASSERT_TRUE(engine.Start()) << engine.log();
  manager_.ListenOn(engine.outside_ip() + ":4242");
  StartManager();
  const Finished joined = engine.Docker(
      {"swarm", "join", "--token", JoinToken(manager_, "worker"), engine.outside_ip() + ":4242"});
  ASSERT_EQ(joined.code, 0) << joined.err << manager_.log();
  const TemporaryFolder folder;
  const auto write = [&folder](const std::string& replicas, const std::string& secret) {
    WriteText(folder / "pw.txt", secret);
    WriteText(folder / "compose.yaml",
              "version: '3.8'\n"
              "services:\n"
              "  web:\n"
              "    image: busybox:latest\n"
              "    command: serve\n"
              "    secrets: [pw]\n"
              "    deploy: {replicas: " +
                  replicas +
                  ", restart_policy: {condition: on-failure}}\n"
                  "  jobs:\n"
                  "    image: busybox:latest\n"
                  "    command: serve\n"
                  "secrets:\n"
                  "  pw: {file: ./pw.txt}\n");
  };
  write("2", "one");
  manager_.GoodDocker({"stack", "deploy", "-c", folder / "compose.yaml", "shop"});
  EXPECT_TRUE(Eventually([this] { return manager_.TasksIn("RUNNING") == 3; }))
      << manager_.Ctl({"task", "ls"}).out << manager_.log();
  EXPECT_THAT(manager_.GoodDocker({"stack", "ls"}), ContainsRegex("shop +2"));
  EXPECT_THAT(manager_.GoodDocker({"stack", "services", "shop"}),
              ContainsRegex("shop_web +replicated +2/2"));
  const std::string before = manager_.GoodDocker({"stack", "ps", "-q", "shop"});
  // The same file again changes nothing.
  manager_.GoodDocker({"stack", "deploy", "-c", folder / "compose.yaml", "shop"});
  EXPECT_EQ(manager_.GoodDocker({"stack", "ps", "-q", "shop"}), before);
  write("3", "one");
  manager_.GoodDocker({"stack", "deploy", "-c", folder / "compose.yaml", "shop"});
  EXPECT_TRUE(Eventually([this] { return manager_.TasksIn("RUNNING") == 4; }));
  manager_.GoodDocker({"stack", "rm", "shop"});
  EXPECT_TRUE(Eventually([this] { return manager_.TasksIn("RUNNING") == 0; }));
  EXPECT_THAT(manager_.GoodDocker({"secret", "ls", "-q"}), testing::IsEmpty());
}

TEST_F(DockerClientTest, EventsTellWhatChanges) {
  StartManager();
  const std::string log = manager_.folder() / "events";
  Process events({"docker", "events", "--format", "{{json .}}"}, log, manager_.DockerEnvironment());
  // There is no sign that the subscription is active, so create networks until an event arrives.
  int count = 0;
  ASSERT_TRUE(Eventually([&] {
    manager_.GoodDocker(
        {"network", "create", "--driver", "overlay", "n" + std::to_string(count++)});
    return ReadText(log).contains("\"Type\":\"network\"");
  })) << ReadText(log);
  manager_.GoodDocker(
      {"service", "create", "--detach", kAsProcess, "--name", "web", "any", "sleep", "3600"});
  manager_.GoodDocker({"service", "update", "--detach", "--replicas", "2", "web"});
  EXPECT_TRUE(Eventually([&] { return ReadText(log).contains("\"replicas.new\":\"2\""); }))
      << ReadText(log);
  EXPECT_TRUE(Eventually([&] { return ReadText(log).contains("\"state.new\":\"running\""); }))
      << ReadText(log);
  manager_.GoodDocker({"service", "rm", "web"});
  EXPECT_TRUE(Eventually([this] { return manager_.TasksIn("RUNNING") == 0; }));
  // A client that listens for events does not delay the manager's shutdown.
  manager_.process().Signal(SIGTERM);
  EXPECT_EQ(manager_.process().Wait(), 0) << manager_.log();
  EXPECT_NE(events.Wait(), -1);
}

}  // namespace
}  // namespace swarm::test
