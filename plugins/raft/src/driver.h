// The owner of a raft core. It gives the core time, messages and proposals, and does the work that
// the core asks for.
//
// The core and all calls into the store run on one loop. MemberDisk writes the log, and the
// transport sends messages.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "consensus/proposals.h"
#include "core/raft.h"
#include "election_timing.h"
#include "leader_watch.h"
#include "member_disk.h"
#include "member_table.h"
#include "options.h"
#include "succession.h"
#include "swarm/consensus.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "transport.h"

namespace swarm::raft {

using docker::swarmkit::v1::RaftMember;

class Driver final : private MemberDisk::Owner {
 public:
  // `fatal`: the log cannot be written any more; once, from any thread.
  Driver(Runtime& runtime, MemberOptions options, Logger log, Function<void(Status)> fatal);

  // [main] As swarm::Consensus and swarm::Instance have them. `peers`: whom the group has named on
  // joining.
  void Attach(ReplicatedState& state) { state_ = &state; }
  void Start(std::shared_ptr<Transport> transport, std::vector<RaftMember> peers,
             Function<void(Status)> done);
  // [any] Gives leadership to another member, if somebody can have it; `done` on its loop, soon in
  // any case.
  void HandOver(Function<void()> done);
  // [any but its loops] Nothing of it runs afterwards.
  void Stop();

  // [any]
  Result<ProposalEpoch> OpenEpoch(LeaderEpoch leadership);
  void Propose(ProposalEpoch epoch, Sequence sequence, std::string changes);
  LeaderInfo Leader() const { return table_.Leader(); }
  std::vector<Member> Members() const { return table_.Members(); }
  Index CommitIndex() const { return Index(commit_.load()); }
  Status TransferLeadership();
  void ConfirmLeadership(Function<void(Status)> done);
  void ReadLog(Index from, Index to, MemberDisk::Changes done);
  void WatchRemoval(Function<void()> fn);
  void UseLogKey(std::string key, Function<void(Status)> done) {
    disk_.UseKey(std::move(key), std::move(done));
  }

  // [any] From now on, this member seeks the leadership of a group with foreign members whenever
  // `willing` returns true. `willing` runs on the loop, and so does `done`, once `willing` is gone.
  void Volunteer(Function<bool()> willing);
  void Withdraw(Function<void()> done);

  // [any] A message of a peer, well formed and for this member.
  void Receive(Message message);
  const MemberTable& table() const { return table_; }
  void ReportUnreachable(RaftId id);
  void ReportSnapshot(RaftId id, bool arrived);
  void ReportActivity(RaftId id, bool active);
  void ReportHeard(RaftId id) { table_.NoteHeard(id); }
  // `by`: the member that says so, or kNobody if it is certain.
  void ReportRemoved(RaftId by = kNobody);
  void ReportOtherLog(const Status& refusal);

  // [any] Puts a change of the group into the log and waits until it is applied here. One at a
  // time. Unknown with SwarmKit's text when this member does not lead.
  void Change(ConfChangeType type, RaftMember member, Function<void(Status)> done);

  // [any] The last entry that `member` has acknowledged to this leader in its term, or zero. The
  // term is also zero if a snapshot has replaced the entry.
  void LastAcknowledged(RaftId member, Function<void(Position)> done);

  // [any] What this member knows of the group's timing.
  ProfileStatus profile() const { return timing_.Status(CommitIndex()); }
  // [any] While it leads: whether heartbeats come as the fast profile needs them, also under the
  // other. So it is whenever leadership begins, and has to be before the group becomes fast.
  // `since`: of the profile that the caller has seen; without effect when there is another by now.
  void Hurry(bool hurry, Index since) { timing_.Hurry(hurry, since); }
  const MemberOptions& options() const { return options_; }

 private:
  // A proposal of this leader that is in the log and not committed yet.
  struct Own {
    Index index;
    ProposalEpoch epoch;
    Sequence sequence;
  };
  // An entry that this leader has not written yet. Times are in ticks, which do not pass while the
  // whole process stands still.
  struct Unwritten {
    Index index;
    std::int64_t age = 0;
    std::int64_t others_took = 0;  // to commit it; they have not while this equals `age`
  };
  struct PendingChange {
    std::uint64_t id = 0;
    ConfChange change;
    Function<void(Status)> done;
    std::unique_ptr<Timer> deadline;
  };

  // [any] Runs `fn` on the loop and then does the work that the core has. Does nothing if there is
  // no core yet.
  template <class Fn>
  void WithCore(Fn fn) {
    loop_->Post([this, fn = std::move(fn)]() mutable {
      if (core_ == nullptr) return;
      fn();
      Turn();
    });
  }

  // driver.cpp [loop]
  void Begin(const consensus::OpenedMember& opened, Function<void(Status)> done);
  void Restore(Index index, const std::vector<RaftId>& voters, std::string_view data);
  void MakeCore(const wal::Storage& saved);
  void Turn();
  void Handle(Ready ready);
  void Finish(Ready& batch);
  void ScheduleTick();
  void Tick();
  void ProbeIfDue();
  void WatchLeader();
  bool LeaderStarts() const;
  void SuspectLeader(const Status& why);
  void Say(std::vector<Message> messages);
  void SendSnapshot(Message message);
  void Break();
  bool CanLead();
  std::optional<RaftId> Heir() const;
  void LeaveIfStuck();
  void LeaveIfDiskStalls();
  void Yield(RaftId heir);
  void OnWritten(std::vector<Ready> batches) override;
  void OnDiskFull(const Status& why) override;
  // [any]
  void OnDiskBroken(const Status& why) override { Fail(why); }
  void Fail(const Status& why);

  // leading.cpp [loop]
  void OnSoftState(const SoftState& soft);
  void TellRole(const SoftState& soft) const;
  void LeadIfCaughtUp();
  void AnnounceAddress();
  void StepDown();
  void TakeProposals();
  bool AwaitsCommit() const;
  bool ProposeWaiting();
  void ProposeBatch(consensus::Batch& batch);
  void Refuse(std::vector<consensus::Refusal> refusals);
  void RefuseUnwritten(const Status& why);
  bool AskWhoLeads();

  // applying.cpp [loop]
  void Apply(const std::vector<Entry>& entries);
  void UseCluster(const docker::swarmkit::v1::Cluster& cluster, Index since);
  bool alone() const;
  void ApplyChange(const Entry& entry);
  void FinishChange(std::uint64_t id, const Status& outcome);
  void ProposeChange();
  void UseMembers();
  CommittedEntry ToCommitted(const Entry& entry);

  // Constant after construction and Start.
  Runtime& runtime_;
  const MemberOptions options_;
  const Logger log_;
  ReplicatedState* state_ = nullptr;
  std::shared_ptr<Transport> transport_;

  // [any]
  consensus::Proposals proposals_;
  MemberTable table_;
  std::atomic<std::uint64_t> commit_{0};
  std::atomic<bool> ending_{false};  // nothing begins any more
  std::atomic<bool> stopping_{false};
  std::atomic<bool> failed_{false};
  Function<void(Status)> fatal_;  // once

  // [loop]
  const std::shared_ptr<Loop> loop_;
  ElectionTiming timing_;
  LeaderWatch watch_;
  Succession succession_;
  Function<bool()> willing_;  // see Volunteer
  std::unique_ptr<Random> random_;
  consensus::RequestIds ids_;
  std::unique_ptr<Raft> core_;
  RaftMember self_;
  std::vector<RaftMember> hints_;  // peers that the log did not name yet
  consensus::Membership membership_;
  Index applied_;
  std::unique_ptr<Timer> tick_;
  SteadyTime next_probe_;
  HardState hard_state_;

  bool leads_ = false;          // the store knows
  bool leader_starts_ = false;  // another member leads, but is sent no calls yet
  bool yielding_ = false;       // it leads, but sends no new calls to its store
  Index caught_up_at_;          // of a core that leads: its first entry
  std::deque<Own> own_;
  std::unique_ptr<Timer> hold_;  // set while new proposals wait for the commit of earlier ones
  // Who wants to know whether this member still leads: those who came before the round that is
  // under way, and those who wait for the next.
  std::uint64_t round_ = 0;
  std::vector<Function<void(Status)>> asking_;
  std::vector<Function<void(Status)>> next_asking_;
  std::deque<PendingChange> changes_;  // the first is in the log
  Function<void()> handed_over_;
  std::unique_ptr<Timer> hand_over_timer_;

  bool removed_ = false;
  Function<void()> on_removed_;
  std::optional<SteadyTime> stuck_since_;  // when it last gave leadership away for a stuck store
  std::optional<Unwritten> unwritten_;
  RaisedFault other_log_;
  std::unique_ptr<Timer> other_log_end_;

  MemberDisk disk_;
};

}  // namespace swarm::raft
