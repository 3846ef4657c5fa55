// Lets this manager seek the leadership of a group with foreign members (see succession.h).
//
// The unit starts after the control API, because voters check the candidate's health there. It
// stops before consensus, so a manager that shuts down seeks nothing.
#pragma once

#include <string>

#include "raft_consensus.h"
#include "swarm/plugin.h"
#include "swarm/settings.h"
#include "swarm/store.h"

namespace swarm::raft {

class CandidacyUnit final : public Instance {
 public:
  // `raft` is null if another plugin provides consensus.
  CandidacyUnit(RaftConsensus* raft, const Store& store, const NodeInfo& node)
      : raft_(node.safe_mode ? nullptr : raft), store_(store), node_id_(node.node_id) {}

  void* role() noexcept override { return nullptr; }
  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;

 private:
  RaftConsensus* const raft_;  // null: this manager seeks nothing
  const Store& store_;
  const std::string node_id_;
};

}  // namespace swarm::raft
