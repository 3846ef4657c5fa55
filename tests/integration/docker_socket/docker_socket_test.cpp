// Tests the two ways in which common tools reach a node's Docker API: a mount of
// /var/run/docker.sock, and that path on the machine. Also tests the routes that ask registries.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <filesystem>
#include <sstream>
#include <string>

#include "base/encoding.h"
#include "registry/reference.h"
#include "registry_server.h"
#include "socket_rig.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

std::string Get(const std::string& socket, const std::string& path, const Words& more = {}) {
  return Execute(Words{"curl", "-s", "-m", "30", "--unix-socket", socket, "http://d" + path} + more)
      .out;
}

// Returns the folder in /proc of the process that runs `sleep SECONDS`, or "".
std::string ProcFolderOfSleep(const std::string& seconds) {
  const std::string command = std::string("sleep") + '\0' + seconds + '\0';
  const std::string found =
      Execute({"sh", "-c", "grep -lsaxzF " + seconds + " /proc/[0-9]*/cmdline"}).out;
  std::istringstream files(found);
  for (std::string file; files >> file;) {
    if (ReadText(file) == command) return std::filesystem::path(file).parent_path();
  }
  return "";
}

Words ToolService(const std::string& seconds) {
  return {"service",
          "create",
          "--detach",
          "--no-resolve-image",
          "--name",
          "tool",
          "--stop-grace-period",
          "0s",
          "--restart-condition",
          "none",
          "--mount",
          "type=bind,src=/var/run/docker.sock,dst=/var/run/docker.sock,readonly",
          "--mount",
          "type=bind,src=/run/docker.sock,dst=/tmp/the api",
          "tool:1",
          "sleep",
          seconds};
}

class MountedSocketTest : public testing::TestWithParam<const char*> {};

TEST_P(MountedSocketTest, ReachesTheClusterAlsoAfterRestarts) {
  if (const auto why = TestCluster::NoEngines()) GTEST_SKIP() << *why;
  TestCluster cluster(ContainerNode(GetParam(), Host::kLoopback));
  ASSERT_TRUE(cluster.StartNode("n1"));
  TestNode& node = cluster["n1"];
  LoadToolImage(node);
  const std::string seconds = "99" + std::to_string(getpid());
  node.GoodDocker(ToolService(seconds));
  std::string task;
  ASSERT_TRUE(Eventually([&] { return !(task = ProcFolderOfSleep(seconds)).empty(); }, 60s))
      << node.Ctl({"service", "ps", "tool"}).out;
  ASSERT_TRUE(Eventually([&] { return RunningTasks(node, "tool") == 1; }, 60s));

  const auto expect_answers = [&](const char* when) {
    for (const bool read_only : {true, false}) {
      const std::string socket =
          task + (read_only ? "/root/var/run/docker.sock" : "/root/tmp/the api");
      EXPECT_TRUE(Eventually(
          [&] { return Get(socket, "/services").find(R"("Name":"tool")") != std::string::npos; },
          60s))
          << when << ": " << socket << ": " << Get(socket, "/services");
      struct statvfs mount{};
      EXPECT_EQ(statvfs(socket.c_str(), &mount), 0);
      EXPECT_EQ((mount.f_flag & ST_RDONLY) != 0, read_only) << when;
    }
  };
  expect_answers("at first");
  ASSERT_TRUE(node.Stop() && node.Start());
  expect_answers("after a restart");
  node.Kill();
  ASSERT_TRUE(node.Start());
  expect_answers("after a crash");
  EXPECT_EQ(ProcFolderOfSleep(seconds), task);
  EXPECT_EQ(Tasks(node, "tool").size(), 1U);
}

TEST_P(MountedSocketTest, TheLabelGivesAViewersRightsAlsoAfterARestart) {
  if (const auto why = TestCluster::NoEngines()) GTEST_SKIP() << *why;
  TestCluster cluster(ContainerNode(GetParam(), Host::kLoopback));
  ASSERT_TRUE(cluster.StartNode("n1"));
  TestNode& node = cluster["n1"];
  LoadToolImage(node);
  const std::string seconds = "98" + std::to_string(getpid());
  Words create = ToolService(seconds);
  create.insert(create.begin() + 2,
                {"--label", "swarm.docker-socket=viewer", "--env", "KEY=hunter2"});
  node.GoodDocker(create);
  std::string task;
  ASSERT_TRUE(Eventually([&] { return !(task = ProcFolderOfSleep(seconds)).empty(); }, 60s))
      << node.Ctl({"service", "ps", "tool"}).out;
  ASSERT_TRUE(Eventually([&] { return RunningTasks(node, "tool") == 1; }, 60s));
  ASSERT_TRUE(node.Stop() && node.Start());
  const std::string socket = task + "/root/var/run/docker.sock";
  for (const char* list : {"/services", "/containers/json"}) {
    EXPECT_TRUE(Eventually([&] { return Get(socket, list).contains("tool"); }, 60s))
        << Get(socket, list);
  }
  EXPECT_THAT(Get(socket, "/services"), testing::Not(HasSubstr("hunter2")));
  EXPECT_THAT(Get(socket, "/services/tool", {"-X", "DELETE"}), HasSubstr("has the role viewer"));
  EXPECT_THAT(Get(socket, "/images/json"), HasSubstr("needs the role admin"));
}

INSTANTIATE_TEST_SUITE_P(Executors, MountedSocketTest, testing::Values("docker", "oci"),
                         [](const auto& executor) { return std::string(executor.param); });

// The node has its own /run, which has no docker.sock.
TEST(DockerSocketTest, TheMountIsNotRedirectedWithTaskSocketNever) {
  if (const auto why = TestCluster::NoEngines()) GTEST_SKIP() << *why;

  NodeOptions options = ContainerNode("oci", Host::kLoopback);

  options.plugins = {"control: [{use: controlapi}, {use: dockerapi, task_socket: never}]"};
  options.prefix = {"unshare", "--mount", "sh", "-c", R"(mount -t tmpfs run /run && exec "$@")",
                    "-"};
  TestCluster cluster(options);
  ASSERT_TRUE(cluster.StartNode("n1"));
  TestNode& node = cluster["n1"];
  LoadToolImage(node);
  node.GoodDocker(ToolService("1"));
  EXPECT_TRUE(Eventually(
      [&] {
        return node.Api("GET", "/tasks").body.find("not found: /var/run/docker.sock") !=
               std::string::npos;
      },
      60s))
      << node.Api("GET", "/tasks").body;
}

// The node sees a folder of the test as /run.
class StandardPathTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto why = TestCluster::NoEngines()) GTEST_SKIP() << *why;
    std::filesystem::create_directory(folder_ / "run");
  }

  // Starts the node, and returns what /run/docker.sock answers then.
  std::string PingAfterStart(bool engine_installed, const std::string& settings = "") {
    WriteText(folder_ / "swarmd.yaml", "version: 3\nplugins:\n  path: [" + BuildDirectory() +
                                           "/plugins]\n  network: {use: none}\n"
                                           "  executor: [{use: process, default: true}]\n"
                                           "  control: [{use: controlapi}, {use: dockerapi" +
                                           settings + "}]\n");
    const std::string hide =
        "for f in /usr/bin /usr/sbin /usr/local/bin /usr/local/sbin /snap/docker/current/bin; do "
        "[ ! -e $f/dockerd ] || mount --bind /dev/null $f/dockerd; done; ";
    const std::string script =
        (engine_installed ? "" : hide) + R"(mount --bind "$0" /run && exec "$@")";
    Process node({"unshare", "--mount", "sh", "-c", script, folder_ / "run",
                  BuildDirectory() + "/bin/swarmd", "--config", folder_ / "swarmd.yaml",
                  "--state-dir", folder_ / "state", "--listen-control-api", "/run/swarmd.sock",
                  "--listen-remote-api", address_},
                 folder_ / "log");
    EXPECT_TRUE(
        Eventually([&] { return Get(folder_ / "run/swarmd-docker.sock", "/_ping") == "OK"; }, 60s))
        << ReadText(folder_ / "log");
    return Get(path_, "/_ping");
  }

  const TemporaryFolder folder_;
  const std::string path_ = folder_ / "run/docker.sock";
  const std::string address_ = FreeAddress();
};

TEST_F(StandardPathTest, IsServedUntilAnEngineIsInstalled) {
  EXPECT_EQ(PingAfterStart(false), "OK");
  EXPECT_EQ(PingAfterStart(false), "OK");
  EXPECT_EQ(PingAfterStart(true), "");
  EXPECT_FALSE(std::filesystem::is_symlink(path_));
}

TEST_F(StandardPathTest, DoesNotReplaceAnExistingFile) {
  WriteText(path_, "not ours");
  EXPECT_EQ(PingAfterStart(false), "");
  EXPECT_EQ(PingAfterStart(true), "");
  EXPECT_EQ(ReadText(path_), "not ours");
}

TEST_F(StandardPathTest, IsNotServedAgainstTheSettings) {
  EXPECT_EQ(PingAfterStart(false, ", link_docker_sock: false"), "");
  EXPECT_EQ(PingAfterStart(false, R"(, engine: "unix:///run/docker.sock")"), "");
}

TEST(DockerSocketTest, AnImagesPlatformsComeFromItsRegistryOnLoopback) {
  registry::test::RegistryServer server({.login = "ann:pw"});
  const std::string index = R"({"manifests":[{"platform":{"os":"linux","architecture":"s390x"}}]})";
  server.Push("app:1", index);
  TestNode node;
  ASSERT_TRUE(node.Start()) << node.log();
  const std::string path = "/distribution/" + server.host() + "/app:1/json";
  EXPECT_EQ(node.Api("GET", path).status, 401);
  const std::string login = base::EncodeBase64Url(R"({"Username":"ann","Password":"pw"})");
  const std::string answer = Get(node.docker_socket(), path, {"-H", "X-Registry-Auth: " + login});
  EXPECT_THAT(answer, HasSubstr(registry::DigestOf(index)));
  EXPECT_THAT(answer, HasSubstr(R"("Platforms":[{"architecture":"s390x","os":"linux"}])"));
  const std::string wrong =
      R"({"username":"ann","password":"no","serveraddress":")" + server.host() + R"("})";
  EXPECT_EQ(node.Api("POST", "/auth", wrong).status, 401);
}

}  // namespace
}  // namespace swarm::test
