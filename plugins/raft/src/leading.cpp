// Leadership as the store sees it, and its proposals.
#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "driver.h"
#include "swarm/store_errors.h"

namespace swarm::raft {
namespace {

// What one turn takes from the queue at most.
constexpr std::size_t kMaxBatchBytes = 4 << 20;
// How long new proposals wait for the commit of earlier ones at most.
constexpr Duration kMaxHold = std::chrono::milliseconds(5);

Status LostLeader() { return {Code::kUnavailable, std::string(store_errors::kLostLeader)}; }

Payload WithId(const consensus::Proposal& proposal) {
  std::string data;
  data.reserve(proposal.head_size + proposal.changes.size());
  data.append(proposal.head_bytes());
  data.append(proposal.changes);
  return MakePayload(std::move(data));
}

}  // namespace

void Driver::OnSoftState(const SoftState& soft) {
  TellRole(soft);
  if (soft.role == Role::kLeader) {
    // Its own first entry commits what earlier leaders left: until that is applied it does not
    // know what the group has decided.
    caught_up_at_ = core_->log().LastIndex();
  } else {
    StepDown();
  }
  const bool follows = soft.role == Role::kFollower && soft.leader != kNobody;
  leader_starts_ = follows && LeaderStarts();
  table_.SetLeader(soft.leader, follows ? !leader_starts_ : leads_);
  timing_.OnLeader();
}

// Until its first entry is committed, a Docker Engine fails the calls that it is sent. A member
// that lags cannot tell, and does not wait.
bool Driver::LeaderStarts() const {
  const Log& log = core_->log();
  return log.Last().term == core_->term() && log.TermAt(log.committed()) != core_->term();
}

void Driver::TellRole(const SoftState& soft) const {
  const std::string term = std::to_string(core_->term().value());
  if (soft.role == Role::kCandidate || soft.role == Role::kPreCandidate) {
    log_.Info("Standing for election as the leader", {{"term", term}});
  } else if (soft.role == Role::kFollower && soft.leader != kNobody) {
    log_.Info("Follows a leader", {{"leader", table_.NodeOf(soft.leader)}, {"term", term}});
  } else if (soft.role == Role::kFollower) {
    log_.Info("The managers have no leader", {{"term", term}});
  }
}

void Driver::LeadIfCaughtUp() {
  if (leads_ || core_->role() != Role::kLeader || applied_ < caught_up_at_ || ending_) return;
  leads_ = true;
  const LeaderEpoch epoch(core_->term().value());
  log_.Info("This manager is now the leader", {{"term", std::to_string(epoch.value())}});
  table_.SetLeader(core_->id(), true);
  proposals_.Lead(epoch);
  state_->OnLeader(epoch, CommitIndex());
  AnnounceAddress();
  disk_.TidyUp(alone());
}

// The group still has the one that this member had before its restart, or that another make had
// with this log; who joins now would look for the leader there.
void Driver::AnnounceAddress() {
  const auto known = membership_.members.find(self_.raft_id());
  const bool changed = known != membership_.members.end() && known->second.addr() != self_.addr();
  if (!changed || self_.addr().empty()) return;
  log_.Info("Announcing this manager's address to the other managers",
            {{"address", self_.addr()}, {"before", known->second.addr()}});
  Change(ConfChangeType::kUpdate, self_, [log = log_](const Status& outcome) {
    if (!outcome.ok())
      log.Warn("The other managers keep this manager's old address",
               {{"error", outcome.message()}});
  });
}

// Before any entry of the next leader is applied.
void Driver::StepDown() {
  if (handed_over_) std::exchange(handed_over_, nullptr)();
  for (PendingChange& change : std::exchange(changes_, {})) {
    change.deadline.reset();
    if (change.done) change.done(store_errors::Make(store_errors::kLostLeader));
  }
  yielding_ = false;
  if (!std::exchange(leads_, false)) return;
  next_asking_.insert(next_asking_.end(), std::make_move_iterator(asking_.begin()),
                      std::make_move_iterator(asking_.end()));
  asking_.clear();
  for (auto& done : std::exchange(next_asking_, {}))
    done(store_errors::Make(store_errors::kLostLeader));
  log_.Info("This manager is no longer the leader");
  own_.clear();
  proposals_.Resign();
  state_->OnFollower();
  table_.SetLeader(kNobody, false);
  ScheduleTick();
}

void Driver::ConfirmLeadership(Function<void(Status)> done) {
  loop_->Post([this, done = std::move(done)]() mutable {
    if (!leads_) return done(store_errors::Make(store_errors::kLostLeader));
    next_asking_.push_back(std::move(done));
    Turn();
  });
}

// One round at a time: what comes up during it shares the next. True: the core has work.
bool Driver::AskWhoLeads() {
  if (!leads_) return false;
  if (core_->confirmed_round() >= round_) {
    for (auto& done : std::exchange(asking_, {})) done(Status::Ok());
  }
  if (!asking_.empty() || next_asking_.empty()) return false;
  asking_.swap(next_asking_);
  return core_->ConfirmLeadership(++round_);
}

Result<ProposalEpoch> Driver::OpenEpoch(LeaderEpoch leadership) {
  return proposals_.OpenEpoch(leadership);
}

void Driver::Propose(ProposalEpoch epoch, Sequence sequence, std::string changes) {
  if (!proposals_.Add(epoch, sequence, std::move(changes))) return;
  loop_->Post([this] { TakeProposals(); });
}

// A batch costs every member calls and a sync, however small it is. So what comes while one is
// under way shares the next, whose message also tells the followers of the commit.
void Driver::TakeProposals() {
  const auto propose = [this] {
    if (ProposeWaiting()) Turn();
  };
  if (!AwaitsCommit()) return propose();
  hold_ = loop_->After(kMaxHold, propose);
}

bool Driver::AwaitsCommit() const {
  return !alone() && !own_.empty() && own_.back().index > core_->log().committed();
}

// The rest is taken later, so that others have a turn on the loop. True: the core may have work.
bool Driver::ProposeWaiting() {
  hold_.reset();
  consensus::Batch batch = proposals_.Take(kMaxBatchBytes);
  if (batch.empty()) return false;
  if (!batch.proposals.empty()) ProposeBatch(batch);
  if (batch.refusal) Refuse({*std::move(batch.refusal)});
  loop_->Post([this] { TakeProposals(); });
  return !batch.proposals.empty();
}

void Driver::ProposeBatch(consensus::Batch& batch) {
  std::vector<Payload> payloads;
  payloads.reserve(batch.proposals.size());
  for (const consensus::Proposal& proposal : batch.proposals) payloads.push_back(WithId(proposal));
  const bool full = disk_.full();
  const Proposed proposed = leads_ && !full ? core_->Propose(std::move(payloads))
                                            : Proposed{.result = StepResult::kProposalDropped};
  if (proposed.result != StepResult::kOk) {
    const Status why =
        full ? Status(Code::kResourceExhausted, "the disk of the leader's log is full")
             : LostLeader();
    Refuse(proposals_.Refuse(batch, why));
    batch.refusal.reset();
    return;
  }
  Index index = proposed.first;
  for (const consensus::Proposal& proposal : batch.proposals) {
    own_.push_back({index, proposal.epoch, proposal.sequence});
    index = index + 1;
  }
}

// The log has lost what its disk did not take.
void Driver::RefuseUnwritten(const Status& why) {
  const Index last = disk_.entries().LastIndex();
  const auto lost =
      std::find_if(own_.begin(), own_.end(), [last](const Own& own) { return own.index > last; });
  consensus::Batch batch;
  for (auto own = lost; own != own_.end(); ++own) {
    consensus::Proposal& proposal = batch.proposals.emplace_back();
    proposal.epoch = own->epoch;
    proposal.sequence = own->sequence;
  }
  own_.erase(lost, own_.end());
  Refuse(proposals_.Refuse(batch, why));
  if (!changes_.empty()) FinishChange(changes_.front().id, why);
}

void Driver::Refuse(std::vector<consensus::Refusal> refusals) {
  if (!leads_) return;  // OnFollower has said it
  for (consensus::Refusal& refusal : refusals) {
    state_->OnRefused(refusal.epoch, refusal.first, std::move(refusal.why));
  }
}

}  // namespace swarm::raft
