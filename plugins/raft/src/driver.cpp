// Starting, time, the core's work, stopping.
#include "driver.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "cluster_object.h"
#include "peer.h"
#include "swarm/store_errors.h"

namespace swarm::raft {
namespace {

using std::chrono::milliseconds;

constexpr Duration kProbePause = std::chrono::seconds(1);
// As SwarmKit has it: the longest a change may take, and how often that is acted on.
constexpr std::int64_t kStuckMs = 30'000;
constexpr Duration kStuckPause = std::chrono::minutes(1);
// A manager whose store has been busy with one change for this long does not seek the leadership.
constexpr std::int64_t kBusyMs = 1'000;
// A leader's write may take so many election timeouts, and so many times what the others need.
constexpr int kStallFactor = 3;
// A busy disk has shorter pauses, however short the election timeout is.
constexpr Duration kShortestStall = std::chrono::seconds(3);
// A follower whose write hangs for longer takes no more entries, which would only fill its memory.
constexpr Duration kLongestBacklog = std::chrono::minutes(1);
// The fault of two logs ends when no report comes for this long. A single report thus ends before
// it would count as a problem.
constexpr Duration kOtherLogSilence = std::chrono::seconds(15);

}  // namespace

Driver::Driver(Runtime& runtime, MemberOptions options, Logger log, Function<void(Status)> fatal)
    : runtime_(runtime),
      options_(std::move(options)),
      log_(std::move(log)),
      proposals_(consensus::RequestIds(runtime.clock().Now())),
      table_(runtime.clock(), *options_.metrics),
      fatal_(std::move(fatal)),
      loop_(runtime.NewLoop("raft", LoopKind::kShared)),
      timing_(options_, log_, loop_),
      watch_(runtime.clock(), loop_, [this](const Status& why) { SuspectLeader(why); }),
      succession_(options_, timing_.tick(), log_, loop_, [this] { return CanLead(); }),
      random_(runtime.NewRandom()),
      ids_(runtime.clock().Now()),
      disk_(runtime, options_.log, log_, loop_, *this, *options_.metrics, options_.conditions) {}

void Driver::Start(std::shared_ptr<Transport> transport, std::vector<RaftMember> peers,
                   Function<void(Status)> done) {
  transport_ = std::move(transport);
  hints_ = std::move(peers);
  disk_.Open(*state_,
             [this, done = std::move(done)](const Result<consensus::OpenedMember>& opened) mutable {
               if (!opened.ok()) return done(opened.status().WithContext("consensus raft"));
               if (!ending_) Begin(*opened, std::move(done));
             });
}

void Driver::Begin(const consensus::OpenedMember& opened, Function<void(Status)> done) {
  self_ = opened.self;
  table_.SetSelf(self_);
  for (const auto& [id, member] : opened.membership.members) hints_.push_back(member);
  if (const std::optional<wal::Snapshot>& snapshot = opened.storage.snapshot) {
    Restore(snapshot->mark.index, snapshot->voters, snapshot->data);
  }
  MakeCore(opened.storage);
  UseMembers();
  Turn();
  done(Status::Ok());
  if (membership_.voters == std::set<std::uint64_t>{self_.raft_id()}) core_->Campaign();
  Turn();
  ScheduleTick();
}

// The group and the store as a snapshot has them.
void Driver::Restore(Index index, const std::vector<RaftId>& voters, std::string_view data) {
  // Snapshots are taken apart before they come here, so this one can be.
  const consensus::SnapshotParts parts = *consensus::SplitSnapshot(data, voters);
  membership_ = parts.membership;
  UseCluster(ClusterInStore(parts.store), index);
  applied_ = index;
  commit_ = index.value();
  state_->OnRestore({index, std::string(parts.store)});
}

void Driver::MakeCore(const wal::Storage& saved) {
  const wal::HardState& state = saved.contents.hard_state;
  hard_state_ = {state.term, state.vote, state.commit};
  ConfState group;
  if (saved.snapshot) group.voters = saved.snapshot->voters;
  Options options;
  options.id = RaftId(self_.raft_id());
  options.max_applying_bytes = 4 << 20;
  options.forward_proposals = false;
  options.apply_written_only = true;
  options.short_ties = true;
  options.election_backoff = true;
  const Timing timing = timing_.InForce();
  options.election_ticks = timing.election_ticks;
  options.heartbeat_ticks = timing.heartbeat_ticks;
  options.pre_vote = timing.pre_vote;
  options.random = [this](std::uint64_t bound) { return random_->Below(bound); };
  core_ = std::make_unique<Raft>(std::move(options), disk_.entries(),
                                 Saved{hard_state_, group, applied_, VotersOf(membership_)});
  timing_.Control(*core_, *transport_);
}

void Driver::ScheduleTick() {
  // Alone there is nobody to keep in step.
  if (tick_ != nullptr || alone() || failed_ || removed_ || stopping_) return;
  tick_ = loop_->After(timing_.tick(), [this] { Tick(); });
}

void Driver::Tick() {
  tick_.reset();
  ScheduleTick();
  // A vote counts only once it is written, so the time for an election begins then.
  if (core_->leader() != kNobody || disk_.pending() < timing_.tick()) core_->Tick();
  LeaveIfStuck();
  LeaveIfDiskStalls();
  succession_.Tick(*core_, *transport_);
  Turn();
  // Nobody has taken over in time.
  if (yielding_ && core_->transferee() == kNobody) {
    yielding_ = false;
    table_.SetLeader(core_->id(), true);
  }
  ProbeIfDue();
}

// Followers hardly speak with each other, yet have to know whom they reach: callers are told, and
// without a leader it decides whether waiting for one makes sense.
void Driver::ProbeIfDue() {
  const SteadyTime now = runtime_.clock().SteadyNow();
  if (leads_ || now < next_probe_) return;
  next_probe_ = now + kProbePause;
  transport_->Probe(core_->leader() == kNobody ? table_.Others() : table_.Silent());
}

void Driver::WatchLeader() {
  if (leader_starts_ && !removed_ && !LeaderStarts()) {
    leader_starts_ = false;
    table_.SetLeader(core_->leader(), true);
  }
  // Only with pre-vote can a suspicion do no harm.
  const bool follows = core_->role() == Role::kFollower && core_->timing().pre_vote && !removed_;
  watch_.Follow(*transport_, follows ? core_->leader() : kNobody, core_->term());
}

void Driver::SuspectLeader(const Status& why) {
  if (removed_ || failed_) return;
  log_.Info("The leader refuses connections and may have exited",
            {{"leader", table_.NodeOf(core_->leader())}, {"error", why.message()}});
  core_->SuspectLeader();
  Turn();
}

// A store that hangs in one change hangs for good: somebody else should lead.
void Driver::LeaveIfStuck() {
  if (!leads_ || state_->BusyMs() < kStuckMs) return;
  const SteadyTime now = runtime_.clock().SteadyNow();
  if (stuck_since_ && now - *stuck_since_ < kStuckPause) return;
  const std::optional<RaftId> heir = Heir();
  if (!heir) return;
  stuck_since_ = now;
  log_.Error(
      "The store has been stuck on one change for too long: another manager should become the "
      "leader",
      {{"seconds", std::to_string(state_->BusyMs() / 1000)}});
  core_->TransferLeadership(*heir);
}

// Heartbeats need no disk, so nobody else would notice. It leaves only if the others have shown
// that they commit without it, and much faster.
void Driver::LeaveIfDiskStalls() {
  const auto self = core_->members().find(core_->id());
  if (core_->role() != Role::kLeader || self == core_->members().end()) return unwritten_.reset();
  const Log& log = core_->log();
  if (!unwritten_ || unwritten_->index <= self->second.match()) {
    unwritten_ = Unwritten{log.LastIndex()};
    return;
  }
  ++unwritten_->age;
  if (log.committed() < unwritten_->index) unwritten_->others_took = unwritten_->age;
  const Duration waited = unwritten_->age * timing_.tick();
  const Duration usual = options_.election_timeout + unwritten_->others_took * timing_.tick();
  if (waited < std::max(kStallFactor * usual, kShortestStall) || core_->transferee() != kNobody)
    return;
  const std::optional<RaftId> heir = Heir();
  if (!heir) return;
  unwritten_.reset();
  log_.Error(
      "The leader's disk lags behind the other managers: another manager should become the leader",
      {{"seconds", std::to_string(waited / std::chrono::seconds(1))},
       {"folder", options_.log.storage.directory}});
  Yield(*heir);
}

void Driver::Receive(Message message) {
  if (message.type == MessageType::kAppend && disk_.pending() > kLongestBacklog) return;
  WithCore([this, message = std::move(message)]() mutable {
    if (removed_ || failed_) return;
    succession_.OnMessage(message);
    core_->Step(std::move(message));
  });
}

void Driver::ReportUnreachable(RaftId id) {
  WithCore([this, id] { core_->ReportUnreachable(id); });
}

void Driver::ReportSnapshot(RaftId id, bool arrived) {
  WithCore([this, id, arrived] { core_->ReportSnapshot(id, arrived); });
}

void Driver::ReportActivity(RaftId id, bool active) { table_.SetActive(id, active); }

void Driver::ReportOtherLog(const Status& refusal) {
  loop_->Post([this, refusal] {
    other_log_end_ = loop_->After(kOtherLogSilence, [this] { other_log_.reset(); });
    if (other_log_) return;
    other_log_ = log_.Raise(
        "The cluster's managers have two different logs, and exchange no changes: --restore or "
        "--force-new-cluster has split the cluster",
        {{"error", refusal.message()}}, LogLevel::kError);
  });
}

void Driver::ReportRemoved(RaftId by) {
  loop_->Post([this, by] {
    // The manager at that member's address may have another log by now. If it is right, this
    // member soon has no leader, and is told again.
    const RaftId leader = core_ != nullptr ? core_->leader() : kNobody;
    if (by != kNobody && leader != kNobody && leader != by) return;
    if (std::exchange(removed_, true)) return;
    log_.Warn("This manager was removed from the group");
    StepDown();
    table_.SetLeader(kNobody, false);
    if (on_removed_) std::exchange(on_removed_, nullptr)();
  });
}

void Driver::LastAcknowledged(RaftId member, Function<void(Position)> done) {
  WithCore([this, member, done = std::move(done)]() mutable {
    const auto found = core_->members().find(member);
    const Index match = found == core_->members().end() ? Index() : found->second.match();
    done({match, core_->log().TermAt(match).value_or(Term())});
  });
}

void Driver::WatchRemoval(Function<void()> fn) {
  loop_->Post([this, fn = std::move(fn)]() mutable {
    if (removed_) return fn();
    on_removed_ = std::move(fn);
  });
}

// All the work there is. Nothing that is called from here may come back here.
void Driver::Turn() {
  do {
    table_.SetLastEntry(core_->log().Last());
    if (hold_ != nullptr && !AwaitsCommit()) ProposeWaiting();
    while (core_->HasReady() && !failed_) Handle(core_->TakeReady());
    if (!core_->fault().empty()) return Break();
    if (failed_) return;
    LeadIfCaughtUp();
    disk_.WriteNext();
  } while (AskWhoLeads() || core_->HasReady());
  WatchLeader();
}

void Driver::Handle(Ready ready) {
  if (ready.soft_state) OnSoftState(*ready.soft_state);
  if (!ready.hard_state.empty()) hard_state_ = ready.hard_state;
  ready.hard_state = hard_state_;
  Say(std::exchange(ready.messages, {}));
  Apply(std::exchange(ready.committed, {}));
  if (disk_.IsWritten(ready)) return Finish(ready);
  disk_.Add(std::move(ready));
}

void Driver::OnWritten(std::vector<Ready> batches) {
  for (Ready& batch : batches) Finish(batch);
  Turn();
}

// In this order: the disk has it, others may know it, the core knows it.
void Driver::Finish(Ready& batch) {
  if (const SnapshotRef& snapshot = batch.snapshot) {
    Restore(snapshot->position.index, snapshot->conf_state.voters, *snapshot->data);
    log_.Info("Installed a snapshot from the leader",
              {{"index", std::to_string(applied_.value())}});
    UseMembers();
  }
  std::vector<Message> own;
  std::vector<Message> others;
  for (Message& message : batch.messages_after_write) {
    (message.to == core_->id() ? own : others).push_back(std::move(message));
  }
  Say(std::move(others));
  for (Message& message : own) core_->Step(std::move(message));
  core_->Written(batch.mark);
}

void Driver::OnDiskFull(const Status& why) {
  if (core_->DropUnwritten()) {
    disk_.DropUnwritten();
    hard_state_.commit = core_->log().committed();
    RefuseUnwritten(why);
  } else if (leads_) {
    // Others may have it already, so it stays to be written. Another member should lead meanwhile.
    Refuse(proposals_.Refuse({}, why));
    if (const std::optional<RaftId> heir = Heir()) core_->TransferLeadership(*heir);
  }
  Turn();
}

void Driver::Say(std::vector<Message> messages) {
  std::map<RaftId, std::deque<Message>> joined;
  for (Message& message : messages) {
    if (message.type == MessageType::kSnapshot) {
      SendSnapshot(std::move(message));
    } else {
      std::deque<Message>& queue = joined[message.to];
      Enqueue(queue, std::move(message));
    }
  }
  for (auto& [to, queue] : joined) {
    for (Message& message : queue) transport_->Send(std::move(message));
  }
}

void Driver::SendSnapshot(Message message) {
  const Index least = message.snapshot->position.index;
  disk_.LoadSnapshot(least,
                     [this, message = std::move(message)](Result<wal::Snapshot> loaded) mutable {
                       if (!loaded.ok()) {
                         log_.Warn("Cannot read the snapshot that a member needs",
                                   {{"error", loaded.status().message()}});
                         return ReportSnapshot(message.to, false);
                       }
                       Snapshot full;
                       full.position = {loaded->mark.index, loaded->mark.term};
                       full.conf_state = {.voters = std::move(loaded->voters)};
                       full.data = MakePayload(std::move(loaded->data));
                       message.snapshot = std::make_shared<const Snapshot>(std::move(full));
                       log_.Info("Sending a snapshot to a member",
                                 {{"member", table_.NodeOf(message.to)},
                                  {"index", std::to_string(loaded->mark.index.value())}});
                       transport_->Send(std::move(message));
                     });
}

void Driver::Break() {
  Fail(Status(
      Code::kDataLoss,
      core_->fault() +
          "\nremove this manager from the group and let it join again with an empty state folder"));
}

void Driver::Fail(const Status& why) {
  if (failed_.exchange(true)) return;
  log_.Error("This manager stops taking part in consensus", {{"error", why.ToString()}});
  proposals_.Resign();
  loop_->Post([this] {
    tick_.reset();
    table_.SetLeader(kNobody, false);
    StepDown();
  });
  fatal_(why.WithContext("consensus raft in " + options_.log.storage.directory));
}

void Driver::Volunteer(Function<bool()> willing) {
  loop_->Post([this, willing = std::move(willing)]() mutable { willing_ = std::move(willing); });
}

void Driver::Withdraw(Function<void()> done) {
  loop_->Post([this, done = std::move(done)]() mutable {
    willing_ = nullptr;
    done();
  });
}

// Each reason to hand over is also a reason here, or the leadership would go back and forth.
bool Driver::CanLead() {
  if (ending_ || removed_ || failed_ || !disk_.healthy() || state_->BusyMs() >= kBusyMs)
    return false;
  return willing_ && willing_();
}

std::optional<RaftId> Driver::Heir() const {
  std::optional<RaftId> heir;
  std::tuple<bool, Index, bool> best;
  const std::vector<RaftId> silent = table_.Silent();
  for (const auto& [id, progress] : core_->members()) {
    if (id == core_->id() || progress.learner() || std::ranges::count(silent, id) > 0) continue;
    // The core forgets who was active after each election timeout, so that only breaks ties.
    const std::tuple rank(succession_.Prefers(id, progress.match()), progress.match(),
                          progress.recently_active());
    if (heir && rank <= best) continue;
    heir = id;
    best = rank;
  }
  return heir;
}

Status Driver::TransferLeadership() {
  if (proposals_.leadership().value() == 0) {
    return store_errors::Make(store_errors::kLostLeader);
  }
  if (table_.Members().size() < 2) {
    return Status(
        Code::kFailedPrecondition,
        "this is the only manager of the group: no other manager can take over leadership");
  }
  WithCore([this] {
    const std::optional<RaftId> heir = Heir();
    if (leads_ && heir) Yield(*heir);
  });
  return Status::Ok();
}

void Driver::Yield(RaftId heir) {
  if (hold_ != nullptr) ProposeWaiting();
  // Proposals are refused from now on, so calls should wait for the next leader.
  yielding_ = leads_;
  table_.SetLeader(core_->id(), false);
  core_->TransferLeadership(heir);
}

void Driver::HandOver(Function<void()> done) {
  ending_ = true;
  loop_->Post([this, done = std::move(done)]() mutable {
    const bool can = core_ != nullptr && leads_ && !failed_;
    const std::optional<RaftId> heir = can ? Heir() : std::nullopt;
    if (!heir) return done();
    if (hold_ != nullptr) ProposeWaiting();
    handed_over_ = std::move(done);
    // Not for ever: a member that dies just now takes nothing over.
    hand_over_timer_ = loop_->After(options_.election_timeout, [this] {
      if (handed_over_) std::exchange(handed_over_, nullptr)();
    });
    core_->TransferLeadership(*heir);
    Turn();
  });
}

void Driver::Stop() {
  ending_ = true;
  stopping_ = true;
  proposals_.Resign();
  if (transport_ != nullptr) transport_->Stop();
  loop_->Stop();
  watch_.Close();
  disk_.Stop(core_ != nullptr && !failed_ ? hard_state_ : HardState());
  handed_over_ = nullptr;
  on_removed_ = nullptr;
  other_log_.reset();
  // The loop runs nothing any more, so this cannot overlap with another call.
  StepDown();
}

}  // namespace swarm::raft
