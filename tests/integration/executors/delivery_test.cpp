// Secrets and configs on their whole way, from swarmctl into processes and containers: there while
// they are used, gone afterwards, and never on a disk or in a log.
#include <gmock/gmock.h>
#include <signal.h>

#include <filesystem>

#include "fake_engine.h"
#include "support/docker_engine.h"
#include "support/task_containers.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

// Texts that are nowhere else, and what `sha256sum` says of them.
constexpr const char* kSecret = "uwu-7f1c-nobody-may-read-this-52d0";
constexpr const char* kConfig = "uwu-90aa-everybody-may-read-this-11";

std::string Digest(const std::string& text) {
  const TemporaryFolder folder;
  WriteText(folder / "text", text);
  return Execute({"sha256sum", folder / "text"}).out.substr(0, 64);
}

// Files below a folder that contain the text.
std::string FilesWith(const std::string& text, const std::string& folder) {
  return Execute({"grep", "-rlsaF", "-D", "skip", text, folder}).out;
}

class DeliveryTest : public ::testing::Test {
 protected:
  static void SetUpTestSuite() {
    if (DockerEngine::Unavailable()) return;
    plugin_ = std::make_unique<engine::test::FakeEngine>();
    const std::string socket = plugin_->address().substr(std::string("unix://").size());
    const std::string plugins = "docker_plugins: " + socket.substr(0, socket.rfind('/')) + "}";
    NodeOptions options = ContainerNode();
    options.executor += ", {use: process}";
    options.plugins = {"dispatcher: {use: dispatcher, " + plugins,
                       "control: [{use: controlapi, " + plugins + "]"};
    cluster_ = std::make_unique<TestCluster>(options);
    node_ = &cluster_->AddNode();
    ASSERT_TRUE(node_->Start()) << node_->log();
    const TemporaryFolder folder;
    WriteText(folder / "secret", kSecret);
    WriteText(folder / "config", kConfig);
    node_->GoodCtl({"secret", "create", "pw", "-f", folder / "secret"});
    node_->GoodCtl({"config", "create", "app", "-f", folder / "config"});
  }
  static void TearDownTestSuite() {
    cluster_.reset();
    plugin_.reset();
  }
  void SetUp() override {
    if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
    ASSERT_TRUE(cluster_ && node_->running());
  }
  void TearDown() override {
    if (cluster_) node_->Ctl({"service", "remove", "web"});
  }

  // A task that tells mode, owner and digest of both files. `config`: where the config is.
  static void Create(const std::string& config, const std::vector<std::string>& more) {
    const std::string tell = "stat -c '%a %u:%g' /run/secrets/pw " + config +
                             "; sha256sum /run/secrets/pw " + config + "; exec sleep 3600";
    std::vector<std::string> arguments = {"--stop-grace-period", "1s", "--secret", "pw", "--config",
                                          "app:" + config};
    arguments.insert(arguments.end(), more.begin(), more.end());
    arguments.insert(arguments.end(), {"--command", "sh", "--args", "-c", "--args", tell});
    node_->GoodCtl(CreateService("web", 1, arguments));
  }
  static std::string Expected(const std::string& config) {
    return "444 0:0\n444 0:0\n" + Digest(kSecret) + "  /run/secrets/pw\n" + Digest(kConfig) + "  " +
           config + "\n";
  }
  static std::string Output() { return node_->Ctl({"service", "logs", "web", "--raw"}).out; }
  static bool NoTasks() {
    return Eventually([] { return Tasks(*node_, "web").empty(); });
  }
  static void NothingIsReadable() {
    for (const char* text : {kSecret, kConfig}) {
      EXPECT_EQ(FilesWith(text, node_->state()), "");
      EXPECT_EQ(node_->log().find(text), std::string::npos);
    }
  }

  inline static std::unique_ptr<TestCluster> cluster_;
  inline static TestNode* node_ = nullptr;
  // Makes secrets; its socket is engine.sock, so that is its name.
  inline static std::unique_ptr<engine::test::FakeEngine> plugin_;
};

TEST_F(DeliveryTest, AProcessHasThemAlone) {
  const TemporaryFolder folder;
  const std::string config = folder / "app.conf";
  Create(config, {kAsProcess});
  EXPECT_TRUE(Eventually([&] { return Output() == Expected(config); })) << Output() << node_->log();
  // Its files are in its own view of the file system only.
  EXPECT_FALSE(std::filesystem::exists("/run/secrets/pw"));
  EXPECT_EQ(ReadText(config), "");
  NothingIsReadable();
  node_->GoodCtl({"service", "remove", "web"});
  EXPECT_TRUE(NoTasks());
  NothingIsReadable();
  EXPECT_EQ(ReadText("/proc/mounts").find(node_->state()), std::string::npos);
}

TEST_F(DeliveryTest, AContainerHasThemAlone) {
  Create("/app.conf", {});
  EXPECT_TRUE(Eventually([] { return Output() == Expected("/app.conf"); }))
      << Output() << node_->log();
  const std::string payload = node_->engine().folder() + "/payload";
  const auto running = RunningContainers(node_->engine(), "web");
  ASSERT_EQ(running.size(), 1u);
  EXPECT_EQ(node_->engine().Docker({"inspect", *running.begin()}).out.find(kSecret),
            std::string::npos);
  EXPECT_THAT(node_->engine().Docker({"exec", *running.begin(), "cat", "/proc/mounts"}).out,
              HasSubstr("tmpfs /run/secrets/pw "));
  EXPECT_NE(FilesWith(kSecret, payload), "") << "this test looks at the wrong folder";
  for (const auto& entry : std::filesystem::directory_iterator(payload)) {
    constexpr auto kOthers = std::filesystem::perms(077);
    EXPECT_EQ(entry.status().permissions() & kOthers, std::filesystem::perms::none);
  }
  EXPECT_EQ(FilesWith(kSecret, node_->engine().folder() + "/data"), "");
  NothingIsReadable();
  node_->GoodCtl({"service", "remove", "web"});
  EXPECT_TRUE(NoTasks());
  EXPECT_TRUE(Eventually([&] { return FilesWith(kSecret, payload).empty(); }));
  EXPECT_TRUE(Eventually([&] {
    return ReadText("/proc/mounts").find(payload) == std::string::npos;
  })) << ReadText("/proc/mounts");
  EXPECT_EQ(FilesWith(kSecret, node_->engine().folder() + "/data"), "");
  NothingIsReadable();
}

TEST_F(DeliveryTest, ADockerPluginMakesSecrets) {
  using engine::test::FakeConnection;
  using engine::test::FakeRequest;
  plugin_->On("POST /Plugin.Activate", [](FakeConnection& connection, const FakeRequest&) {
    connection.Answer(200, R"({"Implements":["secretprovider"]})");
  });
  plugin_->On("POST /SecretProvider.GetSecret", [](FakeConnection& connection, const FakeRequest&) {
    connection.Answer(200, R"({"Value":"aHVudGVyMg==","DoNotReuse":true})");
  });
  const Finished unknown = node_->Ctl({"secret", "create", "key", "--driver", "vault"});
  EXPECT_NE(unknown.code, 0);
  EXPECT_THAT(unknown.err, HasSubstr("plugin \"vault\" not found\nIt has to listen on /"));
  node_->GoodCtl({"secret", "create", "key", "--driver", "engine"});
  for (const char* executor : {"docker", "process"}) {
    node_->GoodCtl(CreateService(
        "web", 1,
        {"--secret", "key", "--label", std::string("swarm.executor=") + executor, "--command", "sh",
         "--args", "-c", "--args", "cat /run/secrets/key; echo; exec sleep 3600"}));
    EXPECT_TRUE(Eventually([] { return Output() == "hunter2\n"; }))
        << executor << Output() << node_->log();
    node_->GoodCtl({"service", "remove", "web", "--wait"});
  }
}

TEST_F(DeliveryTest, WhatAServiceUsesStaysUntilItDoesNot) {
  Create("/app.conf", {});
  const Finished refused = node_->Ctl({"secret", "rm", "pw"});
  EXPECT_NE(refused.code, 0);
  EXPECT_THAT(refused.err, HasSubstr("secret 'pw' is in use by the following service: web"));
  EXPECT_THAT(node_->GoodCtl({"secret", "ls"}), HasSubstr("pw"));
  EXPECT_EQ(node_->GoodCtl({"secret", "inspect", "pw"}).find(kSecret), std::string::npos);
  EXPECT_THAT(node_->GoodCtl({"config", "inspect", "app"}), HasSubstr(kConfig));
  EXPECT_TRUE(Eventually([] { return Output() == Expected("/app.conf"); })) << Output();
  node_->GoodCtl({"service", "update", "web", "--rm-secret", "pw", "--args", "-c", "--args",
                  "ls /run/secrets | wc -l; exec sleep 3600"});
  EXPECT_TRUE(Eventually([] { return Output().ends_with("\n0\n"); })) << Output();
  const TemporaryFolder folder;
  WriteText(folder / "secret", "other");
  node_->GoodCtl({"secret", "rm", "pw"});
  node_->GoodCtl({"secret", "create", "pw", "-f", folder / "secret"});
}

// A crash must not put secrets on a disk.
TEST_F(DeliveryTest, ManagersLeaveNoCoreDump) {
  const TemporaryFolder control;
  Execute({"sh", "-c", "cd " + control.path() + " && ulimit -c unlimited && kill -ABRT $$"});
  if (std::filesystem::is_empty(control.path())) {
    GTEST_SKIP() << "this machine's core dumps go elsewhere: "
                 << ReadText("/proc/sys/kernel/core_pattern");
  }
  const TemporaryFolder folder;
  TestNode manager;
  manager.RunThrough({"sh", "-c", R"(cd "$0" && ulimit -c unlimited && exec "$@")", folder.path()});
  ASSERT_TRUE(manager.Start()) << manager.log();
  manager.process().Signal(SIGABRT);
  EXPECT_EQ(manager.process().Wait(), 128 + SIGABRT);
  for (const auto& entry : std::filesystem::directory_iterator(folder.path())) {
    EXPECT_FALSE(entry.path().filename().string().starts_with("core")) << entry.path();
  }
}

}  // namespace
}  // namespace swarm::test
