// Tests that Docker's clients see a worker's task as a container, both through the manager's socket
// and through the worker's own.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "../docker_socket/socket_rig.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

std::string FirstLineOf(const std::string& text) { return text.substr(0, text.find('\n')); }

// The parameter is the executor of the worker n2.
class DockerTasksTest : public testing::TestWithParam<const char*> {
 protected:
  void SetUp() override {
    const std::string executor = GetParam();
    if (const auto why = TestCluster::NoEngines(); why && executor != "process")
      GTEST_SKIP() << *why;
    cluster_.defaults() = {.host = Host::kLoopback, .executor = "{use: sim, default: true}"};
    ASSERT_TRUE(cluster_.StartNode("n1"));
    cluster_.defaults() = ContainerNode(executor, Host::kLoopback);
    if (executor == "process") cluster_.defaults().executor = "{use: process, default: true}";
    ASSERT_TRUE(cluster_.StartNode("n2", "worker"));
    api_node_ = manager_ = &cluster_["n1"];
    if (executor == "oci") LoadToolImage(*manager_);
    manager_->GoodDocker({"service", "create", "--detach", "--no-resolve-image", "--name", "web",
                          "--label", "swarm.executor=" + executor, "--constraint",
                          "node.hostname==n2", "--stop-grace-period", "0s", "--env",
                          "PATH=/bin:/usr/bin", "--entrypoint", "sh",
                          executor == "docker" ? "busybox:latest" : "tool:1", "-c",
                          "echo started; echo warned >&2; exec sleep 600"});
    ASSERT_TRUE(Eventually([this] { return RunningTasks(*manager_, "web") == 1; }, 60s))
        << manager_->Ctl({"service", "ps", "web"}).out;
    task_ = Tasks(*manager_, "web").at(0).id;
    id_ = FirstLineOf(
        manager_->GoodDocker({"ps", "-q", "--filter", "node=n2", "--filter", "name=web"}));
    ASSERT_EQ(id_.size(), 12U);
    EXPECT_EQ(manager_->GoodDocker({"ps", "-q"}), "") << "a node lists only its own containers";
  }

  // The script has the container's short ID in $ID, and a folder in $HERE.
  Finished Script(const std::string& script) {
    auto environment = api_node_->DockerEnvironment();
    environment["ID"] = id_;
    environment["HERE"] = manager_->folder().path();
    return Execute({"sh", "-ec", script}, environment);
  }

  void ExpectDescription() {
    const std::string name = "web.1." + task_;
    EXPECT_THAT(
        api_node_->GoodDocker({"ps", "--filter", "node=n2", "--format", "{{.Names}} {{.Status}}"}),
        StartsWith(name + " Up "));
    EXPECT_EQ(
        api_node_->GoodDocker({"inspect", "-f", "{{.State.Status}} {{.Config.Entrypoint}}", name}),
        "running [sh]\n");
    Finished logs;
    EXPECT_TRUE(Eventually(
        [&] { return (logs = api_node_->Docker({"logs", id_})).err.ends_with("warned\n"); }, 60s))
        << logs.err;
    EXPECT_EQ(logs.out, "started\n");
  }

  void ExpectCommands() {
    const Finished ran =
        Script("docker exec -e A=b -w /tmp $ID sh -c 'echo $A $PWD; echo bad >&2; exit 3'");
    EXPECT_EQ(ran.code, 3);
    EXPECT_EQ(ran.out, "b /tmp\n");
    EXPECT_EQ(ran.err, "bad\n");
    EXPECT_EQ(Good(Script("head -c 20000000 /dev/zero | docker exec -i $ID busybox wc -c")),
              "20000000\n");
    // On the task's own node, the Docker Engine serves the exec. It resets a connection that has
    // unread input, so it gets no endless input.
    const bool by_engine = api_node_ != manager_ && std::string(GetParam()) == "docker";
    const std::string input = by_engine ? "echo y" : "yes";
    EXPECT_EQ(Good(Script(input + " | docker exec -i $ID busybox head -1")), "y\n");
    EXPECT_GE(Script("docker exec $ID no-such-program").code, 126);
  }

  // The paths inside the task are in the test's folder, because a process task shares the machine's
  // file system.
  void ExpectFiles() {
    Good(Script(
        "docker exec -d $ID sh -c \"busybox mkdir -p $HERE/in && echo late > $HERE/in/mark\""));
    EXPECT_TRUE(Eventually(
        [this] { return Script("docker exec $ID busybox cat $HERE/in/mark").out == "late\n"; },
        60s));
    Good(
        Script("cd $HERE; head -c 9000000 /dev/urandom > big; docker cp big $ID:$HERE/in/renamed; "
               "docker cp $ID:$HERE/in out; cmp big out/renamed; test -f out/mark"));
    EXPECT_THAT(Script("docker cp $ID:/no/such/file $HERE").err, HasSubstr("/no/such/file"));
  }

  TestCluster cluster_;
  TestNode* manager_ = nullptr;
  TestNode* api_node_ = nullptr;
  std::string task_;
  std::string id_;
};

TEST_P(DockerTasksTest, AreContainersFromStartToEnd) {
  ExpectDescription();
  EXPECT_THAT(
      manager_->GoodDocker({"inspect", "-f", "{{.Status.ContainerStatus.ContainerID}}", task_}),
      StartsWith(id_));
  ExpectCommands();
  ExpectFiles();
  Good(Script("/usr/bin/python3 " + SourceDirectory() +
              "/tests/integration/docker_tasks/python_client.py $ID"));
  EXPECT_TRUE(Eventually(
      [this] {
        const Finished stats =
            manager_->Docker({"stats", "--no-stream", "--format", "{{.Name}} {{.MemUsage}}", id_});
        return stats.out.starts_with("web.1." + task_) && stats.out.contains("iB / ");
      },
      60s));

  const Finished removal = Script("docker rm -f $(docker ps -qf node=n2)");
  EXPECT_NE(removal.code, 0);
  EXPECT_THAT(removal.err, HasSubstr("docker service update --force web"));

  const std::string output = manager_->folder() / "followed";
  Process follower({"docker", "logs", "-f", id_}, output, manager_->DockerEnvironment());
  ASSERT_TRUE(Eventually([&] { return !ReadText(output).empty(); }, 60s));
  // A node reports the events of its own containers only.
  const std::string events = manager_->folder() / "events";
  const Process listener({"docker", "events", "--since", "1", "--filter", "event=start", "--filter",
                          "event=die", "--format", "{{.Action}} {{.Actor.ID}}"},
                         events, cluster_["n2"].DockerEnvironment());
  manager_->GoodDocker({"service", "update", "--detach", "--force", "web"});
  EXPECT_EQ(follower.Wait(60s), 0);
  EXPECT_TRUE(Eventually([&] { return ReadText(events).contains("die " + id_); }, 60s))
      << ReadText(events);
  EXPECT_THAT(ReadText(events), StartsWith("start " + id_));
  EXPECT_THAT(manager_->GoodDocker({"ps", "-q", "--filter", "node=n2"}), Not(HasSubstr(id_)));
  EXPECT_THAT(
      manager_->GoodDocker({"ps", "-aq", "--filter", "node=n2", "--filter", "status=exited"}),
      HasSubstr(id_));
  EXPECT_THAT(manager_->Docker({"exec", id_, "true"}).err, HasSubstr("is not running"));
}

TEST_P(DockerTasksTest, AreContainersAtAWorkerWithoutAManager) {
  api_node_ = &cluster_["n2"];
  ASSERT_TRUE(manager_->Stop());
  EXPECT_EQ(Good(Script("docker ps -q")), id_ + "\n");
  ExpectDescription();
  ExpectCommands();
  ExpectFiles();
  EXPECT_EQ(Good(Script("docker info -f {{.ContainersRunning}}")), "1\n");
  EXPECT_THAT(Good(Script("docker stats --no-stream $ID")), HasSubstr("iB / "));
  EXPECT_THAT(Good(Script("docker top $ID aux")), HasSubstr("sleep 600"));
  EXPECT_NE(Script("docker kill -s NONE $ID").code, 0);
  Good(Script("docker kill -s WINCH $ID; docker kill $ID"));
  EXPECT_TRUE(Eventually(
      [this] {
        return Script("docker events --since 1 --until 0s | grep -q \"die $ID.*exitCode=137\"")
                   .code == 0;
      },
      60s));
  for (const std::string method : {"exec", "kill"}) {
    const std::string search =
        "grep -rqi 'method[^,]*" + method + "' " + api_node_->state() + "/audit";
    EXPECT_TRUE(Eventually([&] { return Script(search).code == 0; }, 60s)) << method;
  }
  ASSERT_TRUE(manager_->Start());
}

INSTANTIATE_TEST_SUITE_P(Executors, DockerTasksTest, testing::Values("oci", "process", "docker"),
                         [](const auto& executor) { return std::string(executor.param); });

}  // namespace
}  // namespace swarm::test
