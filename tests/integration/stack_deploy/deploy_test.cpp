// Tests `stack deploy` against a real manager: validation, jobs, ports, and alternating with
// Docker's client.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "support/test_cluster.h"
#include "support/two_teams.h"

namespace swarm::test {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

class StackDeployTest : public testing::Test {
 protected:
  void SetUp() override {
    manager_.ListenOn(FreeAddress());
    ASSERT_TRUE(manager_.StartWithConfig("plugins: {executor: [{use: sim}]}\n")) << manager_.log();
    teams_.Begin(manager_, {.stack = "s", .simulated = true});
  }

  Words Command(const std::string& file) {
    WriteText(folder_ / "c.yaml", file);
    return {"stack", "deploy", "--wait=false", "--resolve-image=never", "-c", folder_ / "c.yaml",
            "s"};
  }
  Finished Deploy(const std::string& file, const Words& flags = {}) {
    return manager_.Ctl(Command(file) + flags);
  }
  // The names of all objects.
  std::string Objects() {
    std::string out;
    for (const char* kind : {"service", "network", "secret", "config"}) {
      out += manager_.GoodCtl({kind, "ls", "--format", "{{.Name}}"});
    }
    return out;
  }
  std::set<std::string> TaskIds(const std::string& service) {
    std::set<std::string> out;
    for (const TaskRow& task : Tasks(manager_, service)) out.insert(task.id);
    return out;
  }

  TemporaryFolder folder_;
  TestNode manager_;
  TwoTeams teams_;
};

TEST_F(StackDeployTest, NothingIsWrittenIfTheManagerRefusesAService) {
  Good(Deploy("services: {good: {image: 'i:1'}, old: {image: 'i:1'}}"));
  const std::string before = Objects();
  const Finished refused = Deploy(R"(services:
  good: {image: 'i:2', networks: [other]}
  old: {image: 'i:1', privileged: true, configs: [c]}
  braces: {image: 'i:1', environment: {A: '{{.Task.Oops}}'}}
  huge: {image: 'i:1', deploy: {replicas: 1000000}}
  new: {image: 'i:1', privileged: true}
networks: {other: {}}
configs: {c: {content: x}}
)");
  EXPECT_EQ(refused.code, 255);
  EXPECT_THAT(
      refused.err,
      AllOf(HasSubstr("c.yaml:3:3: services.old: service s_old may not have privileged"),
            HasSubstr("c.yaml:4:3: services.braces: "),
            // A deployer's grant has a lower limit than the cluster.
            testing::AnyOf(HasSubstr("ask for fewer replicas"), HasSubstr("its limit is 1000")),
            HasSubstr("service s_new may not have privileged")));
  EXPECT_EQ(Objects(), before);
  EXPECT_THAT(manager_.GoodCtl({"service", "inspect", "s_good"}), Not(HasSubstr("i:2")));
}

TEST_F(StackDeployTest, ADryRunStoresNothingAndKnowsWhetherASecretHasChanged) {
  const std::string file = "services: {web: {image: 'i:1', secrets: [k]}}\nsecrets: {k: {file: k}}";
  WriteText(folder_ / "k", "first");
  const std::string empty = Objects();
  EXPECT_THAT(Good(Deploy(file, {"--dry-run"})), HasSubstr("secret s_k would be created"));
  EXPECT_EQ(Objects(), empty);
  Good(Deploy(file));
  const auto secrets = [this] { return manager_.GoodCtl({"secret", "ls", "--format", "json"}); };
  const std::string stored = secrets();
  EXPECT_EQ(Good(Deploy(file, {"--dry-run"})), "service s_web unchanged\n");
  WriteText(folder_ / "k", "second");
  EXPECT_THAT(
      Good(Deploy(file, {"--dry-run"})),
      AllOf(HasSubstr("secret s_k-"), HasSubstr("its tasks replaced"), Not(HasSubstr("second"))));
  EXPECT_EQ(secrets(), stored);
}

TEST_F(StackDeployTest, AMigrationRunsUntilItHasSucceededOnce) {
  const auto file = [](const std::string& code) {
    return "services:\n  migrate: {image: 'i:1', labels: {sim.run: 50ms, sim.exit: '" + code +
           "'}}\n  web:\n    image: 'i:1'\n"
           "    depends_on: {migrate: {condition: service_completed_successfully}}\n";
  };
  Good(Deploy("services: {migrate: {image: 'i:1'}}"));
  const Finished failed = Deploy(file("7"));
  EXPECT_EQ(failed.code, 255);
  EXPECT_EQ(failed.out, "service s_migrate removed\nservice s_migrate created\n");
  EXPECT_THAT(failed.err, HasSubstr("job s_migrate failed with exit code 7"));
  const std::set<std::string> first = TaskIds("s_migrate");
  EXPECT_EQ(Deploy(file("7")).out, "service s_migrate runs again, because its last run failed\n");
  EXPECT_NE(TaskIds("s_migrate"), first);
  EXPECT_EQ(Good(Deploy(file("0"))), "service s_migrate updated\nservice s_web created\n");
  EXPECT_EQ(Good(Deploy(file("0"))), "service s_migrate unchanged\nservice s_web unchanged\n");
}

TEST_F(StackDeployTest, PortsAreHandedOver) {
  Good(Deploy("services: {old: {image: 'i:1', ports: ['8080:80']}}"));
  EXPECT_THAT(
      Good(Deploy("services: {b: {image: 'i:1', ports: ['8080:80']}}")),
      testing::StartsWith(
          "service s_old removed\nservice s_b created\nservice s_b is published on port 8080"));
  EXPECT_THAT(
      Good(Deploy("services: {a: {image: 'i:1', ports: ['8080:80']}, b: {image: 'i:1'}}")),
      testing::StartsWith(
          "service s_b updated\nservice s_a created\nservice s_a is published on port 8080"));
}

TEST_F(StackDeployTest, DockerAndSwarmctlAgreeOnChangedSecretsInEitherOrder) {
  if (Execute({"docker", "--version"}).code != 0) GTEST_SKIP() << "there is no docker command";
  const Words command = Command(R"(version: '3.8'
services:
  web:
    image: docker.io/library/web
    environment: {A: x, A1: 'y'}
    secrets: [z, k]
    configs: [c]
    deploy: {replicas: 1}
secrets: {k: {file: k}, z: {file: z}, unused: {file: z}}
configs: {c: {file: k}}
)");
  Words docker = command + Words{"--detach"};
  std::erase(docker, "--wait=false");
  const auto task = [this] {
    return manager_.GoodCtl({"service", "inspect", "s_web", "--format", "{{json .spec.task}}"});
  };
  WriteText(folder_ / "z", "z");
  bool docker_leads = false;
  for (const char* content : {"one", "two", "three", "four", "one", "five", "one"}) {
    SCOPED_TRACE(content);
    WriteText(folder_ / "k", content);
    docker_leads = !docker_leads;
    if (docker_leads) manager_.GoodDocker(docker);
    const std::string before = task();
    // swarmctl adds its labels to a service of Docker's client, but no secret or config.
    const std::string objects = Objects();
    EXPECT_THAT(manager_.GoodCtl(command), HasSubstr("service s_web updated"));
    const std::string deployed = task();
    EXPECT_EQ(deployed == before, docker_leads) << before << deployed;
    if (docker_leads) {
      EXPECT_EQ(Objects(), objects);
    }
    manager_.GoodDocker(docker);
    EXPECT_EQ(task(), deployed);
    EXPECT_THAT(Objects(), HasSubstr("s_unused"));
  }
}

}  // namespace
}  // namespace swarm::test
