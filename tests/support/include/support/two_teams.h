// Lets a suite run a second time with only a deployer's grant (see `swarmctl access grant`), to
// show that teams are isolated. A team is the holder of a grant for one stack. The other team's
// stack has a similar name.
// tests/integration/AsDeployer.cmake registers those runs, which set SWARM_TEST_AS_DEPLOYER.
#pragma once

#include <string>

#include "support/member.h"

namespace swarm::test {

struct TeamOptions {
  std::string stack = "shop";  // the test's stack; the other team has STACK_eu
  Words permissions{};         // beyond those of a new grant
  bool simulated = false;      // the node's executor has neither images nor volumes
};

// Does nothing without SWARM_TEST_AS_DEPLOYER. Declare it after the cluster, so that it is
// destroyed first.
class TwoTeams {
 public:
  TwoTeams() = default;
  TwoTeams(const TwoTeams&) = delete;
  TwoTeams& operator=(const TwoTeams&) = delete;
  // Fails the test if anything that the other team has or sees has changed.
  ~TwoTeams();

  // Starts the other team's stack on `manager`, which must keep its tasks until the end. From now
  // on, the manager's swarmctl has a deployer's grant, except in commands for administrators.
  void Begin(TestNode& manager, TeamOptions options = {});

 private:
  std::string Grant(const std::string& name, const std::string& stack, const Words& permissions);
  std::string AsOther(const std::string& script) const;
  void StartOtherStack();
  std::string ViewOfOther() const;

  TemporaryFolder folder_;
  TestNode* manager_ = nullptr;
  TeamOptions options_;
  std::string node_id_;
  std::string other_ctl_;
  std::string before_;
};

}  // namespace swarm::test
