// A consensus that only answers questions about its group, for plugins that read no log.
#pragma once

#include <string>
#include <vector>

#include "swarm/consensus.h"

namespace swarm::fakes {

// The test sets the members, and whether this manager is sure that it leads.
class FakeMembers final : public Consensus {
 public:
  void Attach(ReplicatedState&) noexcept override {}
  Result<ProposalEpoch> OpenEpoch(LeaderEpoch) noexcept override { return ProposalEpoch(1); }
  void Propose(ProposalEpoch, Sequence, std::string) noexcept override {}
  LeaderInfo Leader() const noexcept override { return {}; }
  std::vector<Member> Members() const noexcept override { return members; }
  Index CommitIndex() const noexcept override { return Index(0); }
  Status TransferLeadership() noexcept override { return Status::Ok(); }
  void ReadLog(Index, Index,
               Function<void(Result<std::vector<CommittedEntry>>)> done) noexcept override {
    done(Status(Code::kUnimplemented, "no log"));
  }
  void ConfirmLeadership(Function<void(Status)> done) noexcept override {
    ++asked;
    done(confirms);
  }
  bool CanGrow() const noexcept override { return can_grow; }
  std::vector<Member> members;
  bool can_grow = true;
  Status confirms;  // the result of ConfirmLeadership
  int asked = 0;    // counts the calls of ConfirmLeadership
};

}  // namespace swarm::fakes
