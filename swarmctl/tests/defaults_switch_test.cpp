#include <gmock/gmock.h>

#include "defaults/defaults.h"
#include "fake_manager.h"
#include "objects.h"
#include "swarmd/v1/local_volumes.pb.h"

namespace swarm::ctl {
namespace {

using testing::HasSubstr;
using testing::Not;

// Tests `swarmctl cluster update --defaults`, which switches a cluster to a newer, numbered set of
// default behaviours.
class DefaultsSwitchTest : public CommandTest {
 protected:
  DefaultsSwitchTest() {
    SetClusterDefaults(2);
    SetNode("MANAGER", "0.3.0");
    Answer("ListServices", Make<pb::ListServicesResponse>("services { id: 's' }"));
    Answer("UpdateCluster", Make<pb::UpdateClusterResponse>("cluster { id: 'c' }"));
    Answer("ListVolumeNotices", Make<swarmd::v1::ListVolumeNoticesResponse>(R"(
      notices { service: 'shop_db' kind: EARLIER_DEFAULTS }
      notices { service: 'shop_web' kind: SEPARATE_COPIES text: 'has two copies' })"));
  }
  void SetClusterDefaults(int version) {
    pb::ListClustersResponse clusters;
    defaults::SetInitialDefaults(version, clusters.add_clusters());
    Answer("ListClusters", clusters);
  }
  void SetNode(const std::string& role, const std::string& release) {
    Answer("ListNodes", Make<pb::ListNodesResponse>(
                            "nodes { role: " + role + " description { hostname: 'n1' engine { " +
                            "labels { key: 'swarm.agent-version' value: '" + release + "' }}}}"));
  }
  Outcome Switch(const std::string& to = "3") {
    return Run({"cluster", "update", "--defaults", to});
  }
  int updates() const { return manager_->calls["UpdateCluster"]; }
};

TEST_F(DefaultsSwitchTest, ADryRunNamesTheServicesAndWritesNothing) {
  const Outcome outcome = Run({"cluster", "update", "--defaults", "3", "--dry-run"});
  EXPECT_THAT(outcome.out, HasSubstr("    shop_db\n"));
  EXPECT_THAT(outcome.out, Not(HasSubstr("shop_web")));
  EXPECT_EQ(outcome.err, "Warning: service shop_web: has two copies\n");
  EXPECT_THAT(Run({"cluster", "update", "--rotate-ca", "--dry-run"}).err,
              HasSubstr("--dry-run needs --defaults"));
  EXPECT_EQ(updates(), 0);
}

TEST_F(DefaultsSwitchTest, AnOldWorkerGetsAWarning) {
  SetNode("WORKER", "0.2.0");
  const Outcome outcome = Switch();
  EXPECT_EQ(outcome.out, "c\n");
  EXPECT_THAT(outcome.err, HasSubstr("Warning: node n1 does not run swarmd 0.3.0"));
  pb::Cluster sent;
  *sent.mutable_spec() = Request<pb::UpdateClusterRequest>("UpdateCluster").spec();
  EXPECT_EQ(defaults::DefaultsOf(&sent), 3);
}

TEST_F(DefaultsSwitchTest, RefusesInvalidVersionsAndUnsuitableManagers) {
  EXPECT_THAT(Switch("4").err, HasSubstr("--defaults must be 3"));
  EXPECT_THAT(Switch("1").err, HasSubstr("cannot go back"));
  Refuse("ListVolumeNotices", {Code::kUnimplemented, "unknown service"});
  EXPECT_THAT(Switch().err, HasSubstr("{use: local-volumes}"));
  SetNode("MANAGER", "0.2.0");
  EXPECT_THAT(Switch().err, HasSubstr("manager n1 runs swarmd 0.2.0"));
  EXPECT_EQ(updates(), 0);
}

TEST_F(DefaultsSwitchTest, SettingTheCurrentDefaultsAgainSucceeds) {
  SetClusterDefaults(3);
  EXPECT_EQ(Switch().exit_code, 0);
}

TEST_F(DefaultsSwitchTest, InfoWarnsOfManagersThatIgnoreTheDefaults) {
  Answer("ListServices", pb::ListServicesResponse());
  Answer("ListTasks", pb::ListTasksResponse());
  SetNode("MANAGER", "0.2.0");
  EXPECT_EQ(Run({"info"}).err, "");
  SetClusterDefaults(3);
  const Outcome outcome = Run({"info", "--format", "{{.Defaults}}"});
  EXPECT_EQ(outcome.out, "3\n");
  EXPECT_THAT(outcome.err, HasSubstr("Warning: manager n1 runs swarmd 0.2.0"));
  SetNode("MANAGER", "0.3.0");
  EXPECT_EQ(Run({"info"}).err, "");
  Refuse("ListVolumeNotices", {Code::kUnimplemented, "unknown service"});
  EXPECT_THAT(Run({"info"}).err, HasSubstr("{use: local-volumes}"));
}

}  // namespace
}  // namespace swarm::ctl
