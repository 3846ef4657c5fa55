// Tests the life cycle of services as containers, through the real programs and a real engine.
#include <gmock/gmock.h>

#include "support/docker_engine.h"
#include "support/task_containers.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

class DockerServiceTest : public ::testing::Test {
 protected:
  static void SetUpTestSuite() {
    if (DockerEngine::Unavailable()) return;
    cluster_ = std::make_unique<TestCluster>(ContainerNode());
    node_ = &cluster_->AddNode();
    ASSERT_TRUE(node_->Start()) << node_->log();
  }
  static void TearDownTestSuite() { cluster_.reset(); }

  void SetUp() override {
    if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
    ASSERT_TRUE(cluster_ && node_->running());
  }
  void TearDown() override {
    if (!cluster_) return;
    node_->Ctl({"service", "remove", "web"});
    EXPECT_TRUE(Eventually([] { return CountTaskContainers(node_->engine()) == 0; }))
        << "containers are left behind\n"
        << node_->log();
  }

  static void Create(int replicas, const std::vector<std::string>& more = {}) {
    const Finished created = node_->Ctl(CreateService("web", replicas, more));
    ASSERT_EQ(created.code, 0) << created.err;
  }
  static bool AwaitReplicas(std::size_t replicas) {
    return Eventually([&] {
      return node_->TasksIn("RUNNING") == static_cast<int>(replicas) &&
             RunningContainers(node_->engine(), "web").size() == replicas;
    });
  }
  // Waits for a task in this state, and returns its ID, or "" after a timeout.
  static std::string TaskIn(const std::string& state) {
    std::string id;
    Eventually([&] {
      for (const TaskRow& row : Tasks(*node_, "web")) {
        if (row.state == state) id = row.id;
      }
      return !id.empty();
    });
    return id;
  }

  inline static std::unique_ptr<TestCluster> cluster_;
  inline static TestNode* node_ = nullptr;
};

TEST_F(DockerServiceTest, IsCreatedScaledUpdatedAndRemoved) {
  Create(2);
  EXPECT_TRUE(AwaitReplicas(2)) << node_->log();
  ASSERT_EQ(node_->Ctl({"service", "update", "web", "--replicas", "4"}).code, 0);
  EXPECT_TRUE(AwaitReplicas(4)) << node_->log();
  ASSERT_EQ(node_->Ctl({"service", "update", "web", "--replicas", "1"}).code, 0);
  EXPECT_TRUE(AwaitReplicas(1)) << node_->log();

  ASSERT_TRUE(node_->engine().MakeImage("busybox:2", "2"));
  const auto before = RunningContainers(node_->engine(), "web");
  ASSERT_EQ(node_->Ctl({"service", "update", "web", "--image", "busybox:2"}).code, 0);
  EXPECT_TRUE(Eventually([&] {
    const auto now = RunningContainers(node_->engine(), "web");
    return now.size() == 1 && now != before;
  })) << node_->log();
  const std::string id = *RunningContainers(node_->engine(), "web").begin();
  EXPECT_EQ(node_->engine().Docker({"exec", id, "cat", "/version"}).out, "2\n");
}

TEST_F(DockerServiceTest, AContainerIsNamedAndLabelledAsDockerDoes) {
  Create(1);
  ASSERT_TRUE(AwaitReplicas(1)) << node_->log();
  const std::string task = TaskIn("RUNNING");
  const auto containers = node_->engine().Containers({"com.docker.swarm.task.id=" + task});
  ASSERT_EQ(containers.size(), 1u);
  EXPECT_EQ(containers[0]["Names"][0], "/web.1." + task);
  EXPECT_EQ(containers[0]["Id"], TaskField(*node_, task, "ContainerID"));
  for (const char* label : {"com.docker.swarm.task", "com.docker.swarm.task.name",
                            "com.docker.swarm.node.id", "com.docker.swarm.service.id"}) {
    EXPECT_TRUE(containers[0]["Labels"].contains(label)) << label;
  }
}

TEST_F(DockerServiceTest, ExitCodesAreReported) {
  Create(1, {"--restart-condition", "none", "--args", "sh,-c,exit 7"});
  const std::string failed = TaskIn("FAILED");
  ASSERT_NE(failed, "") << node_->log();
  EXPECT_EQ(TaskField(*node_, failed, "ExitCode"), "7");
  EXPECT_THAT(TaskField(*node_, failed, "Error"), HasSubstr("task: non-zero exit (7)"));
  ASSERT_EQ(node_->Ctl({"service", "remove", "web"}).code, 0);
  ASSERT_TRUE(Eventually([] { return CountTaskContainers(node_->engine()) == 0; }));
  Create(1, {"--restart-condition", "none", "--args", "true"});
  EXPECT_NE(TaskIn("COMPLETE"), "") << node_->log();
}

TEST_F(DockerServiceTest, AKilledContainerIsReplaced) {
  Create(1);
  ASSERT_TRUE(AwaitReplicas(1)) << node_->log();
  const auto before = RunningContainers(node_->engine(), "web");
  ASSERT_EQ(node_->engine().Docker({"kill", *before.begin()}).code, 0);
  EXPECT_TRUE(Eventually([&] {
    const auto now = RunningContainers(node_->engine(), "web");
    return now.size() == 1 && now != before;
  })) << node_->log();
}

TEST_F(DockerServiceTest, AMissingImageRejectsTheTask) {
  Create(1, {"--image", "127.0.0.1:1/nothing:here", "--restart-delay", "1m", "--args", "serve"});
  const std::string rejected = TaskIn("REJECTED");
  ASSERT_NE(rejected, "") << node_->log();
  EXPECT_THAT(TaskField(*node_, rejected, "Error"), HasSubstr("127.0.0.1:1"));
}

TEST_F(DockerServiceTest, ATaskRunsOnceHealthyAndIsReplacedWhenUnhealthy) {
  ASSERT_TRUE(node_->engine().MakeImage(
      "healthy:1", "1",
      "HEALTHCHECK --interval=200ms --timeout=5s --start-period=1m --retries=1 CMD test -e "
      "/tmp/well"));
  Create(1, {"--image", "healthy:1", "--args", "serve"});
  std::set<std::string> first;
  ASSERT_TRUE(
      Eventually([&] { return (first = RunningContainers(node_->engine(), "web")).size() == 1; }));
  EXPECT_NE(TaskIn("STARTING"), "") << node_->log();
  EXPECT_EQ(node_->TasksIn("RUNNING"), 0);
  ASSERT_EQ(node_->engine().Docker({"exec", *first.begin(), "touch", "/tmp/well"}).code, 0);
  const std::string task = TaskIn("RUNNING");
  ASSERT_NE(task, "") << node_->log();

  ASSERT_EQ(node_->engine().Docker({"exec", *first.begin(), "rm", "/tmp/well"}).code, 0);
  EXPECT_TRUE(Eventually([&] {
    for (const TaskRow& row : Tasks(*node_, "web")) {
      if (row.id == task) return row.state == "FAILED";
    }
    return false;
  })) << node_->log();
  EXPECT_THAT(TaskField(*node_, task, "Error"), HasSubstr("unhealthy container"));

  // The replacement task recovers once it is healthy.
  std::set<std::string> second;
  ASSERT_TRUE(Eventually([&] {
    second = RunningContainers(node_->engine(), "web");
    return second.size() == 1 && second != first;
  })) << node_->log();
  ASSERT_EQ(node_->engine().Docker({"exec", *second.begin(), "touch", "/tmp/well"}).code, 0);
  EXPECT_TRUE(AwaitReplicas(1)) << node_->log();
}

}  // namespace
}  // namespace swarm::test
