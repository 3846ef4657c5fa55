// Ordinary stacks under the installed Python template, on a worker of a cluster with the defaults.
#include <gmock/gmock.h>

#include <atomic>
#include <csignal>
#include <filesystem>
#include <thread>

#include "image_builder.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;
using testing::Not;

class ExternalStackTest : public testing::Test {
 protected:
  static constexpr int kClient = 2;

  void SetUp() override {
    if (const auto reason = TestCluster::NoHosts()) GTEST_SKIP() << *reason;
    cluster_.MakeLan(kClient + 1);
    Good(Execute({"cmake", "--install", BuildDirectory() + "/sdk", "--component", "swarmd",
                  "--prefix", folder_ / "usr"}));
    cluster_.defaults().executor = "{use: oci}";
    ASSERT_TRUE(cluster_.StartNode("m"));
    const std::string program = Template("executor.py");
    cluster_.defaults().executor =
        "{use: oci, default: true}, {use: external, name: python, command: [" + program +
        "]}, {use: external, name: rooted, command: [" + program + ", --images]}";
  }
  std::string Template(const std::string& file) const {
    return folder_ / ("usr/share/swarmd/templates/executor-python/" + file);
  }
  TestNode& manager() { return cluster_["m"]; }
  TestNode& worker() { return cluster_["w"]; }

  // Besides busybox, the image has /data/file, which belongs to the user 1000.
  void LoadImage(const std::string& name, const std::string& config = "{}") {
    const TemporaryFolder root;
    Shell({}, "cd " + root.path() +
                  " && chmod 755 . && mkdir bin data && cp /bin/busybox bin && "
                  "chroot . /bin/busybox --install -s /bin && echo image > data/file && chown -R "
                  "1000 data");
    const auto image = images::test::BuildImage(
        {.name = name, .layers = {images::test::TarOfFolder(root.path())}, .config = config});
    WriteText(folder_ / "image.tar", images::test::OciArchive({image}));
    manager().GoodCtl({"image", "load", folder_ / "image.tar"});
  }
  // Sends a request from another machine, through the manager's routing mesh.
  std::string Get(const std::string& port_and_path) {
    const Finished got = Execute(cluster_.lan().On(kClient) +
                                 Words{"curl", "-sS", "--noproxy", "*", "-m", "20",
                                       "http://" + manager().ip() + ":" + port_and_path});
    return got.out + got.err;
  }
  bool Answers(const std::string& port_and_path, const std::string& text) {
    return Eventually([&] { return Get(port_and_path) == text; }, 90s);
  }
  std::string RunningTask(const std::string& service) {
    for (const TaskRow& task : Tasks(manager(), service)) {
      if (task.state == "RUNNING") return task.id;
    }
    return "";
  }
  // Returns whether the worker still has the folder with the task's namespace and root.
  static bool HasMounts(const std::string& task) {
    return Execute({"sh", "-c", "ls -d /run/swarmd/external.*/" + task}).code == 0;
  }
  void CreateServiceWithImage() {
    LoadImage("pages:1",
              R"({"Cmd": ["httpd", "-f", "-p", "8000"], "User": "1000", "WorkingDir": "/data",
        "Env": ["PATH=/bin", "FROM=image"], "Volumes": {"/data": {}}})");
    manager().GoodCtl({"service", "create", "--name", "pages", "--label", "swarm.executor=rooted",
                       "--image", "pages:1", "--publish", "8080:8000", "--stop-grace-period", "1s",
                       "--restart-delay", "0s"});
    ASSERT_TRUE(Answers("8080/file", "image\n"));
  }

  const TemporaryFolder folder_;
  TestCluster cluster_{{.host = Host::kLan}};
};

TEST_F(ExternalStackTest, ServicesFindEachOtherAndAnUpdateLosesNoRequest) {
  const std::string hello = "hello from python\n";
  ASSERT_TRUE(cluster_.StartNode("w", "worker"));
  LoadImage("busybox:latest");
  manager().GoodCtl({"stack", "deploy", "-c", Template("stack.yaml"), "demo", "--wait"});
  ASSERT_TRUE(Answers("8080/hello", hello));
  ASSERT_TRUE(Answers("8081/hello", hello));
  EXPECT_EQ(manager().GoodCtl(
                {"exec", "demo_app", "--", "curl", "-sS", "--noproxy", "*", "http://front/hello"}),
            hello);
  manager().GoodCtl({"exec", "demo_app", "--", "sh", "-c", "grep -w $(uname -n) /etc/hosts"});
  EXPECT_THAT(manager().GoodCtl({"volume", "ls"}), HasSubstr("demo_pages"));
  manager().GoodCtl({"exec", "demo_app", "--", "sh", "-c", "echo kept > kept"});

  const std::string first = RunningTask("demo_app");
  std::atomic<int> requests = 0;
  {
    const std::jthread client([&](const std::stop_token& stop) {
      while (!stop.stop_requested())
        EXPECT_EQ(Get(++requests % 2 ? "8080/kept" : "8081/kept"), "kept\n");
    });
    manager().GoodCtl({"service", "update", "demo_app", "--env-add", "RELEASE=2", "--wait"});
    EXPECT_TRUE(Eventually([&] { return !HasMounts(first); }, 60s));
  }
  RecordProperty("requests", requests);
  EXPECT_GT(requests, 2);

  const std::string second = RunningTask("demo_app");
  EXPECT_NE(second, first);
  worker().Kill();
  EXPECT_EQ(Get("8080/hello"), hello);
  ASSERT_TRUE(worker().StartAsEntered());
  EXPECT_TRUE(Eventually(
      [&] {
        return manager().Ctl({"exec", "demo_app", "--", "getent", "hosts", "front"}).code == 0;
      },
      60s));
  EXPECT_TRUE(Answers("8081/hello", hello));
  EXPECT_EQ(RunningTask("demo_app"), second);
  EXPECT_TRUE(HasMounts(second));

  manager().GoodCtl({"stack", "rm", "demo"});
  EXPECT_TRUE(Eventually(
      [&] {
        return !HasMounts(second) &&
               std::filesystem::is_empty(worker().state() + "/executor-python/tasks");
      },
      60s));
}

TEST_F(ExternalStackTest, ATaskGetsItsImageAndKeepsItsVolumeOverAReboot) {
  ASSERT_TRUE(cluster_.StartNode("w", "worker"));
  ASSERT_NO_FATAL_FAILURE(CreateServiceWithImage());
  EXPECT_EQ(manager().GoodCtl(
                {"exec", "pages", "--", "sh", "-c", "echo written > file; id -u; echo $FROM"}),
            "1000\nimage\n");

  // Simulate a reboot: no process of the task remains, and nothing in /run.
  const std::string first = RunningTask("pages");
  const std::string pid = TaskField(manager(), first, "Pid");
  ASSERT_GT(std::stoi(pid), 1);
  worker().Kill();
  Shell({}, "kill -9 $(cut -d' ' -f4 /proc/" + pid + "/stat) " + pid +
                " && cd /run/swarmd/external.*/" + first +
                " && umount -l net root && rm -r \"$PWD\"");
  ASSERT_TRUE(worker().StartAsEntered());
  ASSERT_TRUE(Answers("8080/file", "written\n"));
  EXPECT_NE(RunningTask("pages"), first);
  EXPECT_FALSE(
      std::filesystem::exists(worker().state() + "/executor-rooted/tasks/" + first + "/layer"));

  // Another executor of the node finds the same volume.
  manager().GoodCtl({"service", "update", "pages", "--label-add", "swarm.executor=oci",
                     "--constraint-add", "node.hostname==w", "--wait"});
  EXPECT_TRUE(Answers("8080/file", "written\n"));
}

TEST_F(ExternalStackTest, ATaskThatWasRemovedWhileItsNodeWasAwayLeavesNothing) {
  ASSERT_TRUE(cluster_.StartNode("w", "worker"));
  ASSERT_NO_FATAL_FAILURE(CreateServiceWithImage());
  const std::string task = RunningTask("pages");
  ASSERT_TRUE(worker().Stop());
  manager().GoodCtl({"service", "rm", "pages"});
  EXPECT_TRUE(HasMounts(task));
  ASSERT_TRUE(worker().StartAsEntered());
  EXPECT_TRUE(Eventually(
      [&] { return std::filesystem::is_empty(worker().state() + "/executor-rooted/tasks"); }, 90s));
  EXPECT_FALSE(HasMounts(task));
  EXPECT_THAT(ReadText("/proc/self/mounts"), Not(HasSubstr(task)));
}

TEST_F(ExternalStackTest, ATaskKeepsItsNetworkIfSwarmdHasItsOwnMounts) {
  cluster_.defaults().prefix = {"unshare", "--mount"};
  ASSERT_TRUE(cluster_.StartNode("w", "worker"));
  ASSERT_NO_FATAL_FAILURE(CreateServiceWithImage());
  const std::string task = RunningTask("pages");
  ASSERT_TRUE(worker().Stop() && worker().StartAsEntered());
  const std::string mounts = "/proc/" + std::to_string(worker().process().pid()) + "/mounts";
  EXPECT_TRUE(Eventually([&] { return ReadText(mounts).contains(task + "/net"); }, 60s));
  EXPECT_TRUE(Answers("8080/file", "image\n"));
  EXPECT_EQ(RunningTask("pages"), task);
}

}  // namespace
}  // namespace swarm::test
