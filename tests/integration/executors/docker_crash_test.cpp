// swarmd is killed again and again while its tasks are containers of a real engine.
#include "crash_loop.h"
#include "support/docker_engine.h"
#include "support/task_containers.h"

namespace swarm::test {
namespace {

TEST(DockerCrashTest, KilledManagersKeepAcknowledgedWritesAndRunningContainers) {
  if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
  TestCluster cluster(ContainerNode());
  TestNode& node = cluster.AddNode();
  Reality reality;
  reality.running = [&](const std::string& service) {
    return RunningContainers(node.engine(), service);
  };
  reality.left = [&] { return CountTaskContainers(node.engine()); };
  reality.wrong = [&] {
    const auto doubled = DoubledTasks(node.engine());
    return doubled.empty() ? "" : "two containers of task " + *doubled.begin();
  };
  reality.create = [](const std::string& service, int replicas) {
    return CreateService(service, replicas);
  };
  CrashLoop(node, [&] { return node.Start(); }, reality).Run();
}

}  // namespace
}  // namespace swarm::test
