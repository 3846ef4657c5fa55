#include "generation/volumes.h"

#include <gmock/gmock.h>

#include "fakes/world.h"

namespace swarm::generation {
namespace {

using testing::HasSubstr;

class VolumesMayChangeTest : public testing::Test {
 protected:
  void AddManager(const std::string& id, const std::string& version) {
    world_.AddNode(id, [&](pb::Node& node) {
      node.set_role(pb::MANAGER);
      node.mutable_description()->set_hostname("host-" + id);
      node.mutable_description()->mutable_engine()->set_engine_version(version);
    });
  }
  void SetTiming(std::string_view timing) {
    world_.AddCluster([timing](pb::Cluster& cluster) {
      (*cluster.mutable_spec()->mutable_annotations()->mutable_labels())["swarm.raft.timing"] =
          std::string(timing);
    });
  }
  Status Check() { return CheckVolumesMayChange(*world_.view(), "self"); }

  fakes::World world_;
};

TEST_F(VolumesMayChangeTest, RefusedWhileAManagerIsAnEngineBeforeVersion23) {
  SetTiming("compatible");
  AddManager("self", "20.10.24");
  AddManager("m1", "28.5.2");
  AddManager("m2", "process");
  EXPECT_TRUE(Check().ok()) << Check();
  AddManager("m3", "20.10.24+dfsg1");
  EXPECT_EQ(Check().code(), Code::kFailedPrecondition);
  EXPECT_THAT(Check().message(), HasSubstr("host-m3 (m3) is a Docker Engine 20.10.24"));
  world_.EditNode("m3", [](pb::Node& node) {
    node.set_role(pb::WORKER);
    node.mutable_spec()->set_desired_role(pb::WORKER);
  });
  EXPECT_TRUE(Check().ok()) << "a worker's version does not matter: " << Check();
}

TEST_F(VolumesMayChangeTest, RefusedUntilANewManagerReportsItsVersion) {
  AddManager("m1", "");
  EXPECT_THAT(Check().message(), HasSubstr("has not reported its version yet"));
  EXPECT_TRUE(CheckVolumesMayChange(*world_.view(), "m1").ok());
}

// A swarmd reports the version of the engine on which it runs containers, which must not count.
// Fast election timing shows that all managers run swarmd.
TEST_F(VolumesMayChangeTest, AllowedIfAllManagersRunSwarmd) {
  SetTiming("fast");
  AddManager("m1", "20.10.24");
  AddManager("m2", "");
  EXPECT_TRUE(Check().ok()) << Check();
}

}  // namespace
}  // namespace swarm::generation
