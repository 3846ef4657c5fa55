// Compose files of the kinds people publish, deployed with Docker's client and with swarmctl: both
// lead to the same services, and neither restarts what has not changed.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <nlohmann/json.hpp>
#include <set>

#include "support/test_cluster.h"
#include "support/two_teams.h"

namespace swarm::test {
namespace {

using std::chrono_literals::operator""s;
using testing::HasSubstr;
using testing::Not;
using Json = nlohmann::json;

std::string StacksFolder() { return SourceDirectory() + "/tests/integration/docker_api/stacks/"; }

class StacksTest : public testing::Test {
 protected:
  void SetUp() override {
    if (Execute({"docker", "--version"}).code != 0) GTEST_SKIP() << "there is no docker command";
    manager_.ListenOn(FreeAddress());
    ASSERT_TRUE(manager_.StartWithConfig("plugins: {executor: [{use: sim}]}\n")) << manager_.log();
    teams_.Begin(manager_, {.simulated = true});
  }
  // Removes empty values, which some clients leave out.
  static Json WithoutEmptyValues(const Json& json) {
    if (!json.is_structured()) return json;
    Json out = json.is_array() ? Json::array() : Json::object();
    for (const auto& [key, value] : json.items()) {
      const Json inner = WithoutEmptyValues(value);
      const bool empty = inner.is_structured() && inner.empty();
      if (json.is_array()) out.push_back(inner);
      if (json.is_object() && !empty) out[key] = inner;
    }
    return out;
  }
  // Returns the services' specs, by service name.
  Json Services() {
    Json out = Json::object();
    for (const Json& service :
         Json::parse(manager_.GoodCtl({"service", "ls", "--format", "json"}))) {
      out[service["spec"]["annotations"]["name"].get<std::string>()] =
          WithoutEmptyValues(service["spec"]);
    }
    return out;
  }
  // Waits until all services have their desired number of tasks, and returns the tasks' IDs.
  std::set<std::string> Tasks() {
    std::size_t wanted = 0;
    const Json services = Services();
    for (const Json& spec : services) {
      const std::string count =
          spec.contains("replicated_job") ? spec["replicated_job"].value("total_completions", "0")
          : spec.contains("replicated")   ? spec["replicated"].value("replicas", "0")
                                          : "1";
      wanted += std::stoul(count);
    }
    std::set<std::string> out;
    EXPECT_TRUE(Eventually([&] { return (out = ListedTasks()).size() == wanted; }, 10s)) << wanted;
    return out;
  }
  std::set<std::string> ListedTasks() {
    std::set<std::string> out;
    for (const Json& task : Json::parse(manager_.GoodCtl({"task", "ls", "--format", "json"}))) {
      out.insert(task["id"].get<std::string>());
    }
    return out;
  }

  TestNode manager_;
  TwoTeams teams_;
};

TEST_F(StacksTest, DockerAndSwarmctlDeployTheSameServices) {
  int count = 0;
  for (const auto& file : std::filesystem::directory_iterator(StacksFolder())) {
    if (file.path().extension() != ".yaml") continue;
    SCOPED_TRACE(file.path().filename());
    ++count;
    const std::string path = file.path();
    manager_.GoodDocker({"stack", "deploy", "-c", path, "one"});
    const Json theirs = Services();
    const std::set<std::string> tasks = Tasks();
    manager_.GoodCtl({"stack", "deploy", "-d", "--resolve-image=never", "-c", path, "one"});
    // Only swarmctl adds the labels and the update order for Compose's behaviour.
    Json redeployed = Services();
    for (auto& [name, spec] : redeployed.items()) {
      Json& labels = spec["annotations"]["labels"];
      const bool starts_first = labels.contains("swarm.stop-first-with-data");
      for (const char* key : {"update", "rollback"}) {
        if (starts_first) spec.erase(key);
        if (starts_first && theirs.at(name).contains(key)) spec[key] = theirs.at(name).at(key);
      }
      for (const char* label :
           {"swarm.may-complete", "swarm.run-once", "swarm.may-start-unhealthy",
            "swarm.await-ports", "swarm.stop-first-with-data", "swarm.defined-in"})
        labels.erase(label);
    }
    EXPECT_EQ(Json::diff(theirs, redeployed), Json::array());
    EXPECT_EQ(Tasks(), tasks);
    EXPECT_THAT(manager_.GoodCtl({"stack", "rm", "one"}), HasSubstr("service one_"));

    manager_.GoodCtl({"stack", "deploy", "-d", "--resolve-image=never", "-c", path, "two"});
    const std::set<std::string> ours = Tasks();
    manager_.GoodDocker({"stack", "deploy", "-c", path, "two"});
    EXPECT_EQ(Tasks(), ours);
    manager_.GoodDocker({"stack", "rm", "two"});
    EXPECT_EQ(Services(), Json::object());
  }
  EXPECT_GE(count, 12);
}

TEST_F(StacksTest, DockersClientDeploysChangedSecrets) {
  const TemporaryFolder folder;
  WriteText(
      folder / "compose.yaml",
      "version: '3.8'\nservices:\n  db: {image: 'db:1', secrets: [pw], deploy: {replicas: 1}}\n"
      "secrets: {pw: {file: ./pw.txt}}\n");
  const auto deploy = [&](const std::string& password) {
    WriteText(folder / "pw.txt", password);
    manager_.GoodDocker({"stack", "deploy", "-c", folder / "compose.yaml", "shop"});
    return Services()["shop_db"]["task"]["container"]["secrets"][0]["secret_name"];
  };
  EXPECT_EQ(deploy("first"), "shop_pw");
  const std::set<std::string> tasks = Tasks();
  const Json second = deploy("second");
  EXPECT_THAT(second.get<std::string>(), testing::StartsWith("shop_pw-"));
  EXPECT_EQ(deploy("second"), second);
  EXPECT_NE(Tasks(), tasks);
  deploy("third");
  deploy("fourth");
  // Deployments by Docker's client are recorded as releases too, so a rollback finds their secrets.
  manager_.GoodCtl({"stack", "rollback", "shop", "2", "--wait"});
  EXPECT_EQ(Services()["shop_db"]["task"]["container"]["secrets"][0]["secret_name"], second);
  EXPECT_EQ(deploy("first"), "shop_pw");
  // Both clients produce the same tasks. swarmctl only adds labels to the service.
  const Json task = Services()["shop_db"]["task"];
  manager_.GoodCtl(
      {"stack", "deploy", "-d", "--resolve-image=never", "-c", folder / "compose.yaml", "shop"});
  EXPECT_EQ(Services()["shop_db"]["task"], task);
  manager_.GoodDocker({"stack", "rm", "shop"});
  EXPECT_THAT(manager_.GoodCtl({"secret", "ls", "-q"}), testing::IsEmpty());
  EXPECT_THAT(manager_.Ctl({"stack", "history", "shop"}).err, HasSubstr("no stack named shop"));
}

TEST_F(StacksTest, AStackIsChangedScaledAndRemoved) {
  const TemporaryFolder folder;
  const auto write = [&folder](const std::string& password, const std::string& replicas) {
    WriteText(folder / ".env", "REPLICAS=" + replicas + "\n");
    WriteText(folder / "compose.yaml",
              "name: shop\n"
              "services:\n"
              "  db:\n"
              "    image: db:1\n"
              "    secrets: [password]\n"
              "    configs: [settings]\n"
              "    deploy: {replicas: \"${REPLICAS}\"}\n"
              "  web:\n"
              "    image: web:${TAG:-1}\n"
              "    container_name: web\n"
              "    ports: [\"127.0.0.1:8080:80\"]\n"
              "    depends_on: {db: {condition: service_healthy}}\n"
              "  debug: {image: tools:1, profiles: [debug]}\n"
              "secrets: {password: {environment: PASSWORD}}\n"
              "configs: {settings: {content: \"user=${USER_NAME:-me}\"}}\n");
    setenv("PASSWORD", password.c_str(), 1);
  };
  const Words deploy = {"stack",   "deploy", "--resolve-image=never",
                        "--prune", "-c",     folder / "compose.yaml"};
  write("first", "2");
  const Finished done = manager_.Ctl(deploy);
  ASSERT_EQ(done.code, 0) << done.err;
  EXPECT_THAT(manager_.GoodCtl({"stack", "ls"}), HasSubstr("shop  2"));
  EXPECT_TRUE(Eventually([this] {
    return manager_.GoodCtl({"stack", "services", "shop"}).find("2/2") != std::string::npos;
  }));
  const Json web = Services()["shop_web"];
  EXPECT_EQ(web["endpoint"]["ports"][0]["publish_mode"], "HOST");
  EXPECT_EQ(web["annotations"]["labels"]["swarm.publish-address"], "127.0.0.1");

  // New content creates a new secret and updates the service that uses it. The old secret is
  // removed once no kept release uses it.
  write("second", "3");
  const std::string changed = manager_.GoodCtl(deploy + Words{"--wait"});
  EXPECT_THAT(changed, HasSubstr("secret shop_password-"));
  EXPECT_THAT(changed, HasSubstr("service shop_db updated"));
  write("third", "3");
  EXPECT_THAT(manager_.GoodCtl(deploy + Words{"--wait"}), Not(HasSubstr("removed")));
  // Make new releases until the oldest secret is no longer kept. Quick updates can share a release,
  // so undo each update by a deployment, which always makes its own release.
  bool removed = false;
  for (int i = 0; i < 10 && !removed; ++i) {
    manager_.GoodCtl({"service", "update", "shop_web", "--label-add", "n=" + std::to_string(i)});
    removed = manager_.GoodCtl(deploy).contains("secret shop_password removed");
  }
  EXPECT_TRUE(removed);
  EXPECT_THAT(manager_.GoodCtl(deploy), Not(HasSubstr("updated")));

  Words with_profile = deploy;
  with_profile.insert(with_profile.end(), {"--profile", "debug"});
  EXPECT_THAT(manager_.GoodCtl(with_profile), HasSubstr("service shop_debug created"));
  EXPECT_THAT(manager_.GoodCtl(deploy), HasSubstr("service shop_debug removed"));
  manager_.GoodCtl({"stack", "rm", "shop"});
  EXPECT_THAT(manager_.GoodCtl({"secret", "ls", "-q"}), testing::IsEmpty());
  EXPECT_EQ(manager_.Ctl({"stack", "rm", "shop"}).code, 0);
  unsetenv("PASSWORD");
}

}  // namespace
}  // namespace swarm::test
