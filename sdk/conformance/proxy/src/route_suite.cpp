#include "conformance/route_suite.h"

#include <optional>
#include <string>

#include "fakes/remote_call.h"
#include "fakes/scripted_consensus.h"
#include "swarm/proxy.h"
#include "swarm/simulation.h"

namespace swarm::conformance {
using namespace std::chrono_literals;

// Runs the proxy on the manager m1, in a group of m1, m2 and m3.
struct RouteSuite::Rig {
  explicit Rig(const RouteFinderFactory& factory)
      : machine(simulation.AddMachine("m1")), instance(factory.make(consensus, machine.runtime())) {
    for (const std::string name : {"m1", "m2", "m3"}) {
      Member member;
      member.node_id = name;
      member.address = name + ":4242";
      member.self = name == "m1";
      member.reachable = true;
      consensus.members.push_back(member);
    }
    std::optional<Status> started;
    instance->Start([&started](Status status) { started = std::move(status); });
    EXPECT_TRUE(simulation.RunUntil([&] { return started.has_value(); }, 10s));
    EXPECT_TRUE(started && started->ok());
  }
  ~Rig() { Stop(); }

  void Stop() {
    bool stopped = false;
    instance->Stop([&stopped] { stopped = true; });
    EXPECT_TRUE(simulation.RunUntil([&stopped] { return stopped; }, 10s));
  }
  void Elect(const std::string& name) {
    consensus.leader = {name == "m1", name, name + ":4242", 0};
    simulation.Settle();
  }
  void Depose() {
    consensus.leader = {};
    simulation.Settle();
  }
  Route Find() { return static_cast<RouteFinder*>(instance->role())->Find(fakes::RemoteCall()); }

  Simulation simulation{1};
  Machine& machine;
  fakes::ScriptedConsensus consensus;
  std::unique_ptr<Instance> instance;
};

RouteSuite::RouteSuite() : rig_(std::make_unique<Rig>(GetParam())) {}
RouteSuite::~RouteSuite() = default;

TEST_P(RouteSuite, WhileThisManagerLeadsItAnswers) {
  rig_->Elect("m1");
  EXPECT_EQ(rig_->Find().kind, Route::Kind::kHere);
}

TEST_P(RouteSuite, WhileAnotherManagerLeadsThatOneAnswers) {
  for (const std::string name : {"m2", "m3"}) {
    rig_->Elect(name);
    const Route route = rig_->Find();
    ASSERT_EQ(route.kind, Route::Kind::kManager);
    EXPECT_EQ(route.node_id, name);
    EXPECT_EQ(route.address, name + ":4242");
  }
}

TEST_P(RouteSuite, WhileNobodyLeadsCallersLearnWhy) {
  const auto check = [this] {
    const Route route = rig_->Find();
    EXPECT_TRUE(route.kind == Route::Kind::kLater || route.kind == Route::Kind::kNowhere);
    EXPECT_FALSE(route.why.ok());
    EXPECT_NE(route.why.message(), "");
  };
  check();
  rig_->Elect("m1");
  rig_->Depose();
  check();
}

TEST_P(RouteSuite, FollowsEachElection) {
  for (int i = 0; i < 3; ++i) {
    rig_->Elect("m1");
    EXPECT_EQ(rig_->Find().kind, Route::Kind::kHere);
    rig_->Elect("m2");
    EXPECT_EQ(rig_->Find().kind, Route::Kind::kManager);
  }
}

TEST_P(RouteSuite, MayBeStoppedTwice) { rig_->Stop(); }

}  // namespace swarm::conformance
