#include "leader_routes.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "conformance/route_suite.h"
#include "fakes/remote_call.h"
#include "fakes/scripted_consensus.h"

namespace swarm::conformance {
namespace {

const RouteFinderFactory kRaft{"raft", [](Consensus& consensus, Runtime&) {
                                 return std::make_unique<proxy_raft::LeaderRoutes>(consensus);
                               }};
INSTANTIATE_TEST_SUITE_P(Raft, RouteSuite, testing::Values(kRaft));

}  // namespace
}  // namespace swarm::conformance

namespace swarm::proxy_raft {
namespace {

Member Manager(const std::string& name, std::int64_t unreachable_ms) {
  Member member;
  member.node_id = name;
  member.address = name + ":4242";
  member.reachable = unreachable_ms == 0;
  member.unreachable_ms = unreachable_ms;
  return member;
}

class NobodyLeadsTest : public testing::Test {
 protected:
  Route Find(std::vector<Member> members) {
    consensus_.members = std::move(members);
    return LeaderRoutes(consensus_).Find(fakes::RemoteCall());
  }
  fakes::ScriptedConsensus consensus_;
};

TEST_F(NobodyLeadsTest, WithoutAMajorityCallersLearnAtOnceWhoIsMissing) {
  const Route route = Find({Manager("m1", 0), Manager("m2", 12'300), Manager("m3", 4'000)});
  EXPECT_EQ(route.kind, Route::Kind::kNowhere);
  EXPECT_EQ(
      route.why,
      Status(Code::kUnknown,
             "The swarm does not have a leader. It's possible that too few managers are online. "
             "Make sure more than half of the managers are online.\n"
             "managers that answer: m1:4242\n"
             "2 of 3 managers unreachable: node m2 (m2:4242) since 12 s, node m3 (m3:4242) since "
             "4 s\n"
             "start them again; if they are lost for good, start this manager once with "
             "--force-new-cluster"));
}

TEST_F(NobodyLeadsTest, WithAMajorityCallersWaitForTheElection) {
  const Route route = Find({Manager("m1", 0), Manager("m2", 12'300), Manager("m3", 0)});
  EXPECT_EQ(route.kind, Route::Kind::kLater);
  EXPECT_NE(route.why.message().find("1 of 3 managers unreachable: node m2"), std::string::npos);
}

TEST_F(NobodyLeadsTest, AManagerThatHasJustGoneMayComeBack) {
  const Route route = Find({Manager("m1", 0), Manager("m2", 300), Manager("m3", 300)});
  EXPECT_EQ(route.kind, Route::Kind::kLater);
  EXPECT_NE(route.why.message().find("an election is under way"), std::string::npos);
}

}  // namespace
}  // namespace swarm::proxy_raft
