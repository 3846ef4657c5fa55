// Tests an engine that stops, dies or hangs: tasks that still run are kept, and the others
// replaced.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "support/docker_engine.h"
#include "support/small_disk.h"
#include "support/task_containers.h"

namespace swarm::test {
namespace {

class DockerFaultsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
  }
  void StartNodeAndService(const std::vector<std::string>& engine_arguments = {}) {
    cluster_ = std::make_unique<TestCluster>(ContainerNode(engine_arguments));
    node_ = &cluster_->AddNode();
    ASSERT_TRUE(node_->Start()) << node_->log();
    const Finished created = node_->Ctl(CreateService("web", 3));
    ASSERT_EQ(created.code, 0) << created.err;
    ASSERT_TRUE(AwaitReplicas(3)) << node_->log();
  }
  bool AwaitReplicas(std::size_t replicas) {
    return Eventually(
        [&] {
          return node_->TasksIn("RUNNING") == static_cast<int>(replicas) &&
                 RunningContainers(node_->engine(), "web").size() == replicas;
        },
        60s);
  }
  std::set<std::string> RunningTasks() {
    std::set<std::string> ids;
    for (const TaskRow& row : Tasks(*node_, "web")) {
      if (row.state == "RUNNING" && row.desired == "RUNNING") ids.insert(row.id);
    }
    return ids;
  }
  void ExpectRemovable() {
    EXPECT_THAT(DoubledTasks(node_->engine()), testing::IsEmpty());
    ASSERT_EQ(node_->Ctl({"service", "remove", "web"}).code, 0);
    EXPECT_TRUE(Eventually([&] { return CountTaskContainers(node_->engine()) == 0; }))
        << node_->log();
  }

  std::unique_ptr<TestCluster> cluster_;
  TestNode* node_ = nullptr;
};

TEST_F(DockerFaultsTest, TasksThatOutliveTheirEnginesRestartAreKept) {
  ASSERT_NO_FATAL_FAILURE(StartNodeAndService({"--live-restore"}));
  const auto containers = RunningContainers(node_->engine(), "web");
  for (const bool crash : {true, false}) {
    crash ? node_->engine().Kill() : node_->engine().Stop();
    // While the engine is away no task fails, and changes made meanwhile are applied afterwards.
    ASSERT_EQ(node_->Ctl({"service", "update", "web", "--replicas", crash ? "4" : "3"}).code, 0);
    EXPECT_TRUE(Eventually([&] { return Tasks(*node_, "web").size() >= (crash ? 4u : 3u); }));
    EXPECT_EQ(node_->TasksIn("FAILED"), 0);
    ASSERT_TRUE(node_->engine().Start()) << node_->engine().log();
    EXPECT_TRUE(AwaitReplicas(crash ? 4 : 3)) << node_->log();
  }
  const auto now = RunningContainers(node_->engine(), "web");
  std::size_t kept = 0;
  for (const std::string& id : containers) kept += now.contains(id);
  EXPECT_GE(kept, 2u) << "scaling down may have removed the third container";
  EXPECT_EQ(node_->TasksIn("FAILED"), 0);
  ExpectRemovable();
}

TEST_F(DockerFaultsTest, TasksThatEndedWithTheirEngineAreReplaced) {
  ASSERT_NO_FATAL_FAILURE(StartNodeAndService());
  const auto containers = RunningContainers(node_->engine(), "web");
  node_->engine().Stop();
  ASSERT_TRUE(node_->engine().Start()) << node_->engine().log();
  EXPECT_TRUE(AwaitReplicas(3)) << node_->log();
  for (const std::string& id : RunningContainers(node_->engine(), "web"))
    EXPECT_FALSE(containers.contains(id));
  // The replacement tasks waited, instead of failing on an engine that was shutting down.
  for (const TaskRow& row : Tasks(*node_, "web")) {
    EXPECT_THAT(row.state, testing::AnyOf("RUNNING", "COMPLETE"));
  }
  ExpectRemovable();
}

TEST_F(DockerFaultsTest, AHungEngineFailsNothingAndGoesOn) {
  ASSERT_NO_FATAL_FAILURE(StartNodeAndService());
  const auto containers = RunningContainers(node_->engine(), "web");
  node_->engine().Freeze();
  ASSERT_EQ(node_->Ctl({"service", "update", "web", "--replicas", "5"}).code, 0);
  // Wait longer than the timeout of a call to the engine, so that some calls time out.
  EXPECT_FALSE(Eventually([&] { return node_->TasksIn("FAILED") > 0; }, 8s));
  EXPECT_EQ(node_->TasksIn("RUNNING"), 3);
  node_->engine().Thaw();
  EXPECT_TRUE(AwaitReplicas(5)) << node_->log();
  const auto now = RunningContainers(node_->engine(), "web");
  for (const std::string& id : containers) EXPECT_TRUE(now.contains(id));
  ExpectRemovable();
}

TEST_F(DockerFaultsTest, AManagerThatStartsBeforeItsEngineWaitsForIt) {
  cluster_ = std::make_unique<TestCluster>(ContainerNode());
  node_ = &cluster_->AddNode();
  node_->engine().Stop();
  ASSERT_TRUE(node_->Start()) << node_->log();
  ASSERT_EQ(node_->Ctl(CreateService("web", 2)).code, 0);
  ASSERT_TRUE(node_->engine().Start()) << node_->engine().log();
  EXPECT_TRUE(AwaitReplicas(2)) << node_->log();
  ExpectRemovable();
}

class DockerDiskFullTest : public DockerFaultsTest {
 protected:
  void TearDown() override { cluster_.reset(); }

  const TemporaryFolder folder_;
  // The disk must outlive the engine, which keeps its images and containers on it.
  std::unique_ptr<SmallDisk> disk_;
};

TEST_F(DockerDiskFullTest, TasksAreRejectedWithTheReasonUntilThereIsSpace) {
  disk_ = std::make_unique<SmallDisk>(folder_ / "data", "100m");
  ASSERT_TRUE(disk_->mounted());
  ASSERT_NO_FATAL_FAILURE(StartNodeAndService({"--data-root", folder_ / "data"}));
  const auto containers = RunningContainers(node_->engine(), "web");
  disk_->Fill();
  ASSERT_EQ(node_->Ctl({"service", "update", "web", "--replicas", "5"}).code, 0);
  // Read the state and the error from one listing, because a task may leave the history between two
  // calls.
  std::string error;
  const auto rejected = [&] {
    // Fill the disk again, because the engine frees space after each failed creation.
    disk_->Fill();
    const Finished listed = node_->Ctl({"task", "ls", "--all", "--format", "json"});
    for (const nlohmann::json& task : nlohmann::json::parse(listed.out)) {
      if (task["status"].value("state", "") == "REJECTED") error = task["status"].value("err", "");
    }
    return !error.empty();
  };
  ASSERT_TRUE(Eventually(rejected, 120s)) << node_->log();
  EXPECT_THAT(error, testing::HasSubstr("no space left on device"));
  EXPECT_EQ(RunningContainers(node_->engine(), "web"), containers)
      << "running containers must not be touched";
  disk_->Free();
  EXPECT_TRUE(AwaitReplicas(5)) << node_->log();
  ExpectRemovable();
}

}  // namespace
}  // namespace swarm::test
