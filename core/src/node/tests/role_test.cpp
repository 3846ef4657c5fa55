#include "node/role.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

namespace swarm::node {
namespace {

using std::chrono_literals::operator""s;

constexpr std::pair<const char*, RoleEvent> kEvents[] = {
    {"worker's certificate", {RoleEvent::kCertificate, pb::WORKER}},
    {"manager's certificate", {RoleEvent::kCertificate, pb::MANAGER}},
    {"started", {RoleEvent::kStarted}},
    {"not started", {RoleEvent::kNotStarted}},
    {"removed from the group", {RoleEvent::kRemoved}},
    {"stopped", {RoleEvent::kStopped}},
    {"timeout", {RoleEvent::kTimeout}},
    {"expelled", {RoleEvent::kExpelled}},
    {"readmitted", {RoleEvent::kReadmitted}},
};

// The phase, then W or M for the certificate, then x if the node is expelled.
std::string Show(const RoleState& state) {
  static constexpr const char* kPhases[] = {"worker",   "starting", "retrying",
                                            "managing", "stopping", "leaving",
                                            "awaiting", "asking",   "restarting"};
  return std::string(kPhases[static_cast<int>(state.phase)]) +
         (state.certificate == pb::MANAGER ? " M" : " W") + (state.expelled ? "x" : "");
}

std::string Show(const RoleStep& step) {
  static constexpr const char* kActions[] = {"start", "stop", "stand by", "request desired",
                                             "request any"};
  std::string text = Show(step.state);
  for (const RoleAction action : step.actions)
    text += std::string(", ") + kActions[static_cast<int>(action)];
  return text;
}

// Returns a table of the outcome of every event in every state that a new node can reach. Events
// that change nothing are left out.
std::string Table() {
  using Key = std::tuple<RolePhase, bool, bool>;
  const auto key = [](const RoleState& s) {
    return Key{s.phase, s.certificate == pb::MANAGER, s.expelled};
  };
  std::map<Key, std::string> rows;
  RoleState first;
  first.desired = pb::MANAGER;
  std::vector<RoleState> open = {first};
  while (!open.empty()) {
    const RoleState state = open.back();
    open.pop_back();
    const auto [row, is_new] = rows.try_emplace(key(state));
    if (!is_new) continue;
    row->second = Show(state) + "\n";
    for (const auto& [name, event] : kEvents) {
      const RoleStep step = NextRole(state, event);
      if (Show(step) != Show(state))
        row->second += std::string("  ") + name + ": " + Show(step) + "\n";
      open.push_back(step.state);
    }
  }
  std::string all;
  for (const auto& [unused, row] : rows) all += row;
  return all;
}

constexpr std::string_view kTable = R"(worker W
  manager's certificate: starting M, start
  expelled: worker Wx
worker Wx
  manager's certificate: worker Mx
  readmitted: worker W
worker Mx
  worker's certificate: worker Wx
  readmitted: starting M, start
starting W
  manager's certificate: starting M
  started: stopping W, stop
  not started: worker W, stand by
  expelled: starting Wx
starting Wx
  manager's certificate: starting Mx
  started: stopping Wx, stop
  not started: worker Wx, stand by
  readmitted: starting W
starting M
  worker's certificate: starting W
  started: managing M
  not started: retrying M, stand by
  expelled: starting Mx
starting Mx
  worker's certificate: starting Wx
  started: stopping Mx, stop
  not started: worker Mx, stand by
  readmitted: starting M
retrying M
  worker's certificate: worker W
  timeout: starting M, start
  expelled: worker Mx
managing M
  worker's certificate: stopping W, stop
  removed from the group: leaving M, stop
  expelled: stopping Mx, stop
stopping W
  manager's certificate: stopping M
  stopped: worker W, stand by
  expelled: stopping Wx
stopping Wx
  manager's certificate: stopping Mx
  stopped: worker Wx, stand by
  readmitted: stopping W
stopping M
  worker's certificate: stopping W
  stopped: starting M, stand by, start
  expelled: stopping Mx
stopping Mx
  worker's certificate: stopping Wx
  stopped: worker Mx, stand by
  readmitted: stopping M
leaving M
  worker's certificate: stopping W
  stopped: awaiting M, stand by
  expelled: stopping Mx
awaiting M
  worker's certificate: worker W
  timeout: asking M, request any
  expelled: worker Mx
asking M
  worker's certificate: worker W
  timeout: starting M, start
  expelled: worker Mx
)";

TEST(RoleTest, EveryEventInEveryState) { EXPECT_EQ(Table(), kTable); }

// Returns the state after a sequence of events, one letter each. R: the group has removed the node,
// and its manager has stopped. w or m: the desired role becomes worker or manager. M: like m, and
// the observed role is manager too.
RoleState After(std::string_view events) {
  RoleState state;
  state.phase = RolePhase::kManaging;
  state.certificate = state.desired = pb::MANAGER;
  for (const char word : events) {
    if (word == 'R') {
      state = NextRole(state, {RoleEvent::kRemoved}).state;
      state = NextRole(state, {RoleEvent::kStopped}).state;
    } else {
      state = NextRole(state, {RoleEvent::kNode, word == 'w' ? pb::WORKER : pb::MANAGER,
                               word == 'M' ? pb::MANAGER : pb::WORKER})
                  .state;
    }
  }
  return state;
}

TEST(RoleTest, ARemovedManagerReturnsAtOnceOnlyIfItWasDemotedAndPromotedAgain) {
  constexpr std::pair<const char*, bool> kCases[] = {
      {"R", false},     // the node may be about to be demoted, or the others forced a new cluster
      {"RM", false},    // this node object may be older than the demotion
      {"Rw", false},    // demoted
      {"wR", false},    //
      {"RwM", true},    // and promoted again
      {"Rwm", false},   // the observed role is still worker
      {"RwmM", true},   //
      {"wRM", true},    //
      {"wMR", true},    // promoted again before it heard of the removal
      {"wmR", false},   //
      {"wmRM", true},   //
      {"wMRw", false},  // and demoted once more
      {"wMRwM", true},  //
  };
  for (const auto& [events, returns] : kCases) {
    const RoleStep step = NextRole(After(events), {RoleEvent::kCertificate, pb::MANAGER});
    EXPECT_EQ(Show(step), returns ? "starting M, start" : "awaiting M") << events;
  }
}

TEST(RoleTest, ARemovedManagerRejoinsAfterTimeoutsUnlessItIsDemoted) {
  for (const auto& [events, last] : {std::pair("R", "starting M, start"), {"Rw", "asking M"}}) {
    const RoleStep asking = NextRole(After(events), {RoleEvent::kTimeout});
    EXPECT_EQ(Show(asking), "asking M, request any") << events;
    EXPECT_EQ(Show(NextRole(asking.state, {RoleEvent::kTimeout})), last) << events;
  }
}

TEST(RoleTest, ACertificateIsRequestedWhenTheDesiredRoleChanges) {
  const RoleEvent wants_worker{RoleEvent::kNode, pb::WORKER, pb::MANAGER};
  const RoleEvent wants_manager{RoleEvent::kNode, pb::MANAGER, pb::MANAGER};
  EXPECT_EQ(Show(NextRole(After(""), wants_manager)), "managing M");
  EXPECT_EQ(Show(NextRole(After(""), wants_worker)), "managing M, request desired");
  EXPECT_EQ(Show(NextRole(After("w"), wants_worker)), "managing M");
  EXPECT_EQ(Show(NextRole(After("w"), wants_manager)), "managing M, request desired");
  // The node requests again, since the first certificate may still have been a worker's.
  EXPECT_EQ(Show(NextRole(After("Rwm"), wants_manager)), "awaiting M, request desired");
  EXPECT_EQ(Show(NextRole(After("RwmM"), wants_manager)), "awaiting M");
  // The certificate may have come while the manager stopped.
  const RoleState leaving = NextRole(After("wM"), {RoleEvent::kRemoved}).state;
  EXPECT_EQ(Show(NextRole(leaving, {RoleEvent::kStopped})),
            "awaiting M, stand by, request desired");
}

TEST(RoleTest, PausesBetweenStartsGrow) {
  RoleState state = NextRole({}, {RoleEvent::kCertificate, pb::MANAGER}).state;
  EXPECT_EQ(PhaseLimit(state), 0s);
  for (const Duration pause : {5s, 10s, 20s, 40s, 60s, 60s}) {
    state = NextRole(state, {RoleEvent::kNotStarted}).state;
    EXPECT_EQ(PhaseLimit(state), pause);
    state = NextRole(state, {RoleEvent::kTimeout}).state;
  }
  state = NextRole(state, {RoleEvent::kStarted}).state;
  EXPECT_EQ(state.failed_starts, 0);
  EXPECT_EQ(PhaseLimit(After("R")), 16s);
}

TEST(RoleTest, ARestartKeepsTheRoleUnlessTheCertificateChanges) {
  const RoleStep stop = NextRole({RolePhase::kManaging, pb::MANAGER}, {RoleEvent::kRestart});
  EXPECT_EQ(Show(stop), "restarting M, stop");
  EXPECT_EQ(Show(NextRole(stop.state, {RoleEvent::kStopped})), "starting M, start");
  EXPECT_EQ(Show(NextRole(stop.state, {RoleEvent::kCertificate, pb::WORKER})), "stopping W");
  EXPECT_EQ(Show(NextRole({}, {RoleEvent::kRestart})), "worker W");
}

}  // namespace
}  // namespace swarm::node
