#include "service/placement.h"

#include <gmock/gmock.h>

#include "swarm/task.h"

namespace swarm::services {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class PlacementWarningsTest : public testing::Test {
 protected:
  PlacementWarningsTest() {
    spec_.mutable_annotations()->set_name("web");
    container().set_image("nginx");
    container().add_args("serve");
  }
  pb::ContainerSpec& container() { return *spec_.mutable_task()->mutable_container(); }
  void SetExecutor(const std::string& executor) {
    (*spec_.mutable_annotations()->mutable_labels())["swarm.executor"] = executor;
  }
  pb::Node& AddNode(const std::string& name, const std::string& executor, bool overlay = false) {
    pb::Node& node = cluster_.nodes.emplace_back();
    node.mutable_description()->set_hostname(name);
    auto& engine = *node.mutable_description()->mutable_engine();
    engine.set_engine_version(executor);
    (*engine.mutable_labels())["swarm.executors"] = executor;
    if (overlay) {
      auto& plugin = *engine.add_plugins();
      plugin.set_type("Network");
      plugin.set_name("overlay");
    }
    return node;
  }
  std::vector<std::string> Warnings(const pb::ServiceSpec* before = nullptr) {
    std::vector<std::string> texts;
    for (const auto& warning : PlacementWarnings(spec_, before, cluster_))
      texts.push_back(warning.text);
    return texts;
  }

  pb::ServiceSpec spec_;
  ClusterFacts cluster_;
};

TEST_F(PlacementWarningsTest, NoWarningIfOneNodeHasTheExecutor) {
  AddNode("n1", "process");
  AddNode("n2", "docker");
  EXPECT_THAT(Warnings(), IsEmpty());
  SetExecutor("process");
  EXPECT_THAT(Warnings(), IsEmpty());
  spec_.mutable_task()->mutable_placement()->add_constraints("node.hostname == n2");
  EXPECT_THAT(Warnings(), ElementsAre(HasSubstr("missing: executor process")));
}

TEST_F(PlacementWarningsTest, NamesTheExecutorOrDriverThatNoNodeHas) {
  AddNode("n1", "process");
  EXPECT_THAT(Warnings(), ElementsAre(HasSubstr("missing: a default executor that runs images")));
  SetExecutor("oci");
  EXPECT_THAT(Warnings(), ElementsAre(HasSubstr("missing: executor oci")));
  SetExecutor("process");
  cluster_.network_drivers["id"] = "overlay";
  spec_.mutable_task()->add_networks()->set_target("id");
  EXPECT_THAT(Warnings(), ElementsAre(HasSubstr("missing: network driver overlay")));
}

TEST_F(PlacementWarningsTest, WarnsThatChangingTheExecutorNeedsAForcedUpdate) {
  AddNode("n1", "docker");
  const pb::ServiceSpec before = spec_;
  SetExecutor("docker");
  EXPECT_THAT(Warnings(&before), ElementsAre(HasSubstr("--force web")));
  spec_.mutable_task()->set_force_update(1);
  EXPECT_THAT(Warnings(&before), IsEmpty());
}

TEST_F(PlacementWarningsTest, RunsWithoutOverlayOnlyAsAContainerAndIfNoNodeHasOverlay) {
  EXPECT_FALSE(RunsOnlyWithoutOverlay(spec_, cluster_)) << "the cluster has no nodes";
  AddNode("manager", "process");
  AddNode("engine", "docker");
  EXPECT_TRUE(RunsOnlyWithoutOverlay(spec_, cluster_)) << "only the engine runs images";
  SetExecutor("process");
  EXPECT_FALSE(RunsOnlyWithoutOverlay(spec_, cluster_));
  SetExecutor("docker");
  EXPECT_TRUE(RunsOnlyWithoutOverlay(spec_, cluster_));
  spec_.mutable_endpoint()->add_ports()->set_publish_mode(pb::PortConfig::INGRESS);
  EXPECT_FALSE(RunsOnlyWithoutOverlay(spec_, cluster_));
  spec_.clear_endpoint();
  AddNode("away", "docker", true).mutable_status()->set_state(pb::NodeStatus::DOWN);
  EXPECT_FALSE(RunsOnlyWithoutOverlay(spec_, cluster_)) << "the down node with overlay may return";
}

}  // namespace
}  // namespace swarm::services
