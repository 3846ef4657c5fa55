// Tests `docker swarm init`, `join`, `leave` and `unlock`: their calls to the node, and their
// responses.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "api_rig.h"
#include "swarmd/v1/membership.pb.h"

namespace swarm::dockerapi::test {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

class MembershipRoutesTest : public testing::Test {
 protected:
  MembershipRoutesTest() {
    // The manager stays attached, as it would be by the time that InitCluster answers.
    SetStanding(Standing::kOutside);
    rig_.SetObject("Cluster", R"(id: "web" spec { annotations { name: "default" }
        orchestration { task_history_retention_limit: 5 } raft { election_tick: 10 }
        dispatcher { heartbeat_period { seconds: 5 } } })");
    rig_.OnCall("InitCluster", [this](const Payload& request) {
      init_ = **request.As<swarmd::v1::InitClusterRequest>();
      SetStanding(Standing::kManager);
      return Payload();
    });
    rig_.OnCall("JoinCluster", [this](const Payload& request) {
      join_ = **request.As<swarmd::v1::JoinClusterRequest>();
      return Payload();
    });
  }

  void SetStanding(Standing standing) { rig_.SetMembership({standing, "me", ""}); }
  void FailCall(const std::string& method, const Status& why) {
    rig_.OnCall(method, [why](const Payload&) { return why; });
  }
  // Returns the status and the body.
  std::string Post(const std::string& route, const std::string& body = "") {
    const Response response = rig_.Ask("POST /swarm/" + route, body);
    calls_ = rig_.TakeCalls();
    return std::to_string(response.status) + " " + response.body;
  }

  // The fake calls store their requests here, before the route answers.
  swarmd::v1::InitClusterRequest init_;
  swarmd::v1::JoinClusterRequest join_;
  bool conflicts_ = true;  // used on the loop of the routes
  std::vector<std::string> calls_;
  ApiRig rig_;
};

TEST_F(MembershipRoutesTest, InitTreatsTheDockerClisDefaultsAsUnset) {
  EXPECT_EQ(Post("init", R"({"ListenAddr":"0.0.0.0:2377","AdvertiseAddr":"","DataPathPort":0,
      "Spec":{"Labels":null,"Orchestration":{},"Raft":{"ElectionTick":0,"HeartbeatTick":0},
      "EncryptionConfig":{"AutoLockManagers":false}},"DefaultAddrPool":[],"SubnetSize":24})"),
            "200 \"me\"\n");
  EXPECT_EQ(init_.ShortDebugString(), "node { default_port: 2377 }");
  EXPECT_THAT(calls_, ElementsAre(StartsWith("InitCluster")));
}

TEST_F(MembershipRoutesTest, InitPassesOnEveryOption) {
  EXPECT_THAT(Post("init", R"({"ListenAddr":"eth1","AdvertiseAddr":"eth0:9","DataPathAddr":"eth2",
      "DataPathPort":4999,"DefaultAddrPool":["2.0.0.0/16"],"SubnetSize":24,"Availability":"Drain",
      "AutoLockManagers":true})"),
              StartsWith("200"));
  EXPECT_EQ(init_.ShortDebugString(),
            R"(advertise_address: "eth0:9" auto_lock: true node { listen_address: "eth1" )"
            R"(data_path_address: "eth2" availability: "drain" default_port: 2377 } )"
            R"(address_pools: "2.0.0.0/16" subnet_size: 24 data_path_port: 4999)");
}

TEST_F(MembershipRoutesTest, InitMergesSettingsAndRepeatsAConflictingUpdate) {
  rig_.OnCall("UpdateCluster", [this](const Payload&) -> Result<Payload> {
    if (std::exchange(conflicts_, false)) return Status(Code::kUnknown, "update out of sequence");
    return Payload();
  });
  EXPECT_THAT(Post("init", R"({"Spec":{"Orchestration":{"TaskHistoryRetentionLimit":0},
      "Raft":{"SnapshotInterval":5000,"ElectionTick":0},"Dispatcher":{"HeartbeatPeriod":500000000}}})"),
              StartsWith("200"));
  ASSERT_EQ(calls_.size(), 5U);
  EXPECT_THAT(calls_.back(), AllOf(HasSubstr("orchestration { }"),
                                   HasSubstr("raft { snapshot_interval: 5000 election_tick: 10 }"),
                                   HasSubstr("heartbeat_period { nanos: 500000000 }")));
}

TEST_F(MembershipRoutesTest, RefusedSettingsUndoInitOnlyForANewCluster) {
  const std::string spec = R"("Spec":{"CAConfig":{"NodeCertExpiry":1}})";
  FailCall("UpdateCluster", {Code::kInvalidArgument, "too short"});
  EXPECT_THAT(Post("init", "{" + spec + "}"),
              AllOf(StartsWith("400"), HasSubstr("too short"), HasSubstr("no swarm was created")));
  EXPECT_THAT(calls_, ElementsAre(testing::_, testing::_, testing::_, StartsWith("Leave"),
                                  StartsWith("StopAccepting")));
  SetStanding(Standing::kManager);
  EXPECT_THAT(Post("init", R"({"ForceNewCluster":true,)" + spec + "}"),
              HasSubstr("docker swarm update"));
  EXPECT_TRUE(init_.force_new_cluster());
  EXPECT_THAT(calls_.back(), StartsWith("UpdateCluster"));
}

TEST_F(MembershipRoutesTest, AnAbortedInitStopsAcceptingConnections) {
  FailCall("InitCluster", {Code::kAborted, "the port is taken"});
  EXPECT_THAT(Post("init", "{}"), HasSubstr("the port is taken"));
  EXPECT_THAT(calls_.back(), StartsWith("StopAccepting"));
}

TEST_F(MembershipRoutesTest, JoinAddsDockersPortAndListensWhereItAdvertises) {
  EXPECT_EQ(Post("join", R"({"RemoteAddrs":["::1","other"],"JoinToken":"t",
      "ListenAddr":"0.0.0.0:2377","AdvertiseAddr":"eth0:2377","Availability":"pause"})"),
            "200 ");
  EXPECT_EQ(join_.ShortDebugString(),
            R"(address: "[::1]:2377" token: "t" advertise_address: "eth0:2377" node { )"
            R"(listen_address: "0.0.0.0:2377" availability: "pause" default_port: 2377 })");
}

TEST_F(MembershipRoutesTest, LeaveStepsDownFirstAndAcceptsNothingAfterwards) {
  for (const auto& [standing, route] :
       {std::pair{Standing::kWorker, "leave"}, std::pair{Standing::kManager, "leave?force=1"}}) {
    SetStanding(standing);
    EXPECT_EQ(Post(route), "200 ");
    EXPECT_THAT(calls_, ElementsAre(StartsWith("StepDown"), StartsWith("Leave"),
                                    StartsWith("StopAccepting")));
  }
}

TEST_F(MembershipRoutesTest, UnlockReportsAWrongKeyAsAnEngineDoes) {
  SetStanding(Standing::kLocked);
  EXPECT_EQ(Post("unlock", R"({"UnlockKey":"k"})"), "200 ");
  FailCall("Unlock", {Code::kUnauthenticated, "locked\nhint: another key"});
  EXPECT_THAT(Post("unlock", R"({"UnlockKey":"k"})"),
              AllOf(StartsWith("401"), HasSubstr("invalid key provided\\nhint: another key")));
}

TEST_F(MembershipRoutesTest, RefusedRequestsMakeNoCalls) {
  using enum Standing;
  const std::tuple<Standing, const char*, const char*, const char*, const char*> rows[] = {
      {kWorker, "init", "{}", "503", "already part of a swarm"},
      {kWorker, "init", R"({"ForceNewCluster":true})", "503", "not a swarm manager"},
      {kOutside, "init", R"({"Spec":{"Name":"x"}})", "400", "must be named"},
      {kOutside, "init", R"({"Spec":{"Raft":{"ElectionTick":"x"}}})", "400", "ElectionTick"},
      {kOutside, "init", R"({"DataPathPort":-1})", "400", "DataPathPort"},
      {kOutside, "init", R"({"SubnetSize":4294967320})", "400", "SubnetSize"},
      {kOutside, "init", R"({"DefaultAddrPool":"10.0.0.0/8"})", "400", "DefaultAddrPool"},
      {kLocked, "join", R"({"RemoteAddrs":["m"]})", "503", "already part of a swarm"},
      {kOutside, "join", "{}", "400", "at least 1 RemoteAddr"},
      {kOutside, "leave?force=1", "", "503", "not part of a swarm"},
      {kManager, "leave", "", "503", "Removing the last manager"},
      {kLocked, "leave", "", "503", "encrypted and locked"},
      {kEntering, "leave", "", "503", "--force"},
      {kManager, "unlock", "{}", "409", "swarm is not locked"},
      {kOutside, "unlock", "{}", "503", "not a swarm manager"},
      {kLocked, "unlock", "{}", "400", "give the unlock key"}};
  for (const auto& [standing, route, body, status, text] : rows) {
    SetStanding(standing);
    EXPECT_THAT(Post(route, body), AllOf(StartsWith(status), HasSubstr(text))) << route << body;
    EXPECT_THAT(calls_, IsEmpty()) << route << body;
  }
}

}  // namespace
}  // namespace swarm::dockerapi::test
