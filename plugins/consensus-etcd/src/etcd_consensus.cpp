#include "etcd_consensus.h"

#include <algorithm>
#include <utility>

#include "consensus/log_range.h"
#include "encryption.h"
#include "local_file.h"
#include "swarm/fatal.h"
#include "swarm/store_errors.h"

namespace swarm::etcd {
namespace {

constexpr Duration kTick = std::chrono::seconds(1);
constexpr std::int64_t kStuckStoreMs = 30'000;

Status NotLeading() { return store_errors::Make(store_errors::kLostLeader); }

}  // namespace

Result<std::unique_ptr<EtcdConsensus>> EtcdConsensus::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(Options options, ReadOptions(context.settings()));
  Host host{context.runtime(), context.network(),
            context.router(),  FindMetrics(context),
            context.logger(),  [&context](Status why) { ReportFatal(context, std::move(why)); }};
  return std::make_unique<EtcdConsensus>(std::move(host), std::move(options), context.node());
}

EtcdConsensus::EtcdConsensus(Host host, Options options, NodeInfo node)
    : host_(std::move(host)),
      context_(host_.runtime, host_.network, std::move(options), std::move(node), host_.log),
      proposals_(consensus::RequestIds(host_.runtime.clock().Now())),
      view_(host_.runtime.clock(), host_.metrics),
      replica_(context_, *this),
      session_(context_, [this] { Review(); }),
      membership_(context_, replica_,
                  [this](Leadership::GroupEdit edit, Function<void(Status)> done) {
                    if (!leadership_) return done(NotLeading());
                    leadership_->ChangeGroup(std::move(edit), std::move(done));
                  }),
      log_reader_(context_) {}

void EtcdConsensus::Post(Function<void()> fn) {
  context_.loop->Post([this, fn = std::move(fn)]() mutable {
    if (!stopping_) fn();
  });
}

void EtcdConsensus::Start(Function<void(Status)> done) noexcept {
  if (store_ == nullptr) {
    return done({Code::kFailedPrecondition, "no store is attached to consensus etcd"});
  }
  Post([this, done = std::move(done)]() mutable {
    if (const Status registered = membership_.Register(host_.router); !registered.ok()) {
      return done(registered);
    }
    started_ = std::move(done);
    opening_.emplace(context_).Open(
        [this](const Result<records::LocalState>& local) { OnOpened(local); });
  });
}

void EtcdConsensus::OnOpened(const Result<records::LocalState>& local) {
  if (!local.ok()) return std::exchange(started_, nullptr)(local.status());
  running_ = true;
  saved_ = local->SerializeAsString();
  context_.client.ExpectLog(local->log_id());
  replica_.Start(*store_, *local);
  Tick();
}

// Called after each sync, in which the replica reads the log's state from etcd. Start completes
// with the first sync even if that sync has failed, so that the node takes over its running tasks.
void EtcdConsensus::OnSync() {
  // No key is written before a sync has shown that the prefix holds this manager's log.
  if (replica_.synced() && !session_.started()) {
    session_.Start(self());
    if (context_.options.compact) CheckRightToCompact();
  }
  if (leadership_ && replica_.synced() &&
      replica_.state().leader.revision != leadership_->leader_revision()) {
    StepDown("its key in etcd is gone");
  }
  Review();
  if (started_) std::exchange(started_, nullptr)(Status::Ok());
}

// Checks the permission now, because the first compaction may be weeks away and on another manager.
void EtcdConsensus::CheckRightToCompact() {
  context_.client.CheckRightToCompact(callbacks_.Wrap([this](const Status& right) {
    if (right.code() != Code::kPermissionDenied) return;
    context_.log.Warn(kNotCompacted, {{"error", right.message()}});
  }));
}

void EtcdConsensus::OnRefusal(const Status& why) {
  Halt([] {});
  removed_ = why.code() == Code::kNotFound;
  if (!removed_) return started_ ? std::exchange(started_, nullptr)(why) : host_.fatal(why);
  context_.log.Warn("This manager was removed from the cluster's managers");
  if (started_) std::exchange(started_, nullptr)(Status::Ok());
  for (auto& watcher : std::exchange(removal_watchers_, {})) watcher();
}

void EtcdConsensus::Stop(Function<void()> done) noexcept {
  if (std::exchange(stop_called_, true)) return done();
  context_.loop->Post([this, done = std::move(done)]() mutable {
    stopping_ = true;
    started_ = nullptr;
    key_used_ = nullptr;
    removal_watchers_.clear();
    opening_.reset();
    log_reader_.Cancel();
    saving_ = false;
    if (running_) SaveProgress();
    // Halt revokes the lease, which lets the next manager lead at once. `done` is queued behind the
    // write of the local file.
    Halt([this, done = std::move(done)]() mutable { context_.background->Post(std::move(done)); });
  });
}

void EtcdConsensus::Halt(Function<void()> done) {
  running_ = false;
  callbacks_.Cancel();
  ticker_.reset();
  announcement_channel_.reset();
  EndLeadership();
  membership_.Close();
  replica_.Pause();
  UpdateMemberView();
  session_.Stop(std::move(done));
}

// Reacts to any change of the lease, the leader or the group.
void EtcdConsensus::Review() {
  if (!running_) return;
  if (leadership_ && session_.lease() != leader_lease_)
    StepDown("its lease was not renewed in time");
  // A leader key with this manager's ID is left over from an earlier process or leadership.
  const Stored<std::uint64_t>& leader = replica_.state().leader;
  const bool vacant = !leader.exists() || leader.value == self();
  if (vacant && !leadership_ && !campaigning_ && replica_.synced() && session_.lease() != 0 &&
      context_.Now() >= abstain_until_) {
    Campaign();
  }
  UpdateMemberView();
  AnnounceAddressAndKey();
}

// Tries to become the leader by writing the leader key. The transaction's comparisons prove that
// this manager is a member, and has the whole log and its snapshot.
void EtcdConsensus::Campaign() {
  campaigning_ = true;
  replica_.Pause();
  const State& state = replica_.state();
  const Layout& layout = context_.layout;
  records::Position position = state.position.value;
  position.set_term(std::max(position.term(), last_term_) + 1);
  leader_lease_ = session_.lease();
  api::TxnRequest txn;
  AddCompare(txn, layout.leader(), state.leader.revision);
  AddCompare(txn, layout.position(), state.position.revision);
  AddCompare(txn, layout.group(), state.group.revision);
  AddCompare(txn, layout.snapshot(), state.snapshot.revision);
  AddPut(txn, layout.leader(), Sortable(self()), leader_lease_);
  AddPut(txn, layout.position(), position.SerializeAsString());
  context_.client.Txn(Payload::Of(std::move(txn)),
                      callbacks_.Wrap([this, position](const Reply<api::TxnResponse>& reply) {
                        campaigning_ = false;
                        if (reply.ok() && (*reply)->succeeded()) {
                          return Lead({position, (*reply)->header().revision()});
                        }
                        // The leader key may have been written. Replacing the lease deletes it.
                        if (!reply.ok()) session_.Replace();
                        replica_.Sync();
                      }));
}

void EtcdConsensus::Lead(const Stored<records::Position>& position) {
  last_term_ = position.value.term();
  context_.log.Info("This manager is now the leader", {{"term", std::to_string(last_term_)}});
  leadership_ = std::make_unique<Leadership>(
      Leadership::Parts{context_, replica_, *store_, proposals_, host_.metrics}, position,
      [this] { UpdateMemberView(); }, [this](const Status& why) { StepDown(why.message()); });
  replica_.SetLeading(true);
  replica_.Sync();
  proposals_.Lead(LeaderEpoch(last_term_));
  UpdateMemberView();
  store_->OnLeader(LeaderEpoch(last_term_), CommitIndex());
  leadership_->Pump();
}

// The leader key is tied to the lease, so it expires even if the revocation does not reach etcd.
void EtcdConsensus::StepDown(const std::string& why) {
  context_.log.Warn("This manager is no longer the leader", {{"reason", why}});
  EndLeadership();
  session_.Replace();
  replica_.Sync();
  UpdateMemberView();
}

void EtcdConsensus::HandOver(const std::string& why) {
  if (!leadership_) return;
  abstain_until_ = context_.Now() + context_.options.lease_ttl;
  StepDown(why);
}

void EtcdConsensus::EndLeadership() {
  if (!leadership_) return;
  std::unique_ptr<Leadership> ended = std::move(leadership_);
  proposals_.Resign();
  replica_.SetLeading(false);
  store_->OnFollower();
  ended->Close();
  // Destroy the leadership later, because this call may come from one of its callbacks.
  context_.loop->Post([ended = std::move(ended)] {});
}

Status EtcdConsensus::CurrentAvailability() const {
  const bool leaseless = session_.lease() == 0;
  const Status& error = replica_.error().ok() && leaseless ? session_.error() : replica_.error();
  if (!IsTransient(error)) return error;
  return {error.code(), "this manager cannot reach a working member of etcd; tasks keep running (" +
                            error.message() + ")"};
}

void EtcdConsensus::UpdateMemberView() {
  const State& state = replica_.state();
  const bool has_current_state = running_ && replica_.error().ok();
  const records::Group& group = leadership_ ? leadership_->group() : replica_.group();
  std::vector<Member> members;
  members.reserve(group.members_size());
  for (const records::Member& known : group.members()) {
    Member& member = members.emplace_back();
    member.raft_id = RaftId(known.id());
    member.node_id = known.node_id();
    member.address = known.address();
    member.self = known.id() == self();
    member.leader = leadership_
                        ? member.self
                        : has_current_state && !member.self && known.id() == state.leader.value;
    member.reachable = member.self || (has_current_state && state.alive.contains(known.id()));
  }
  Status availability = CurrentAvailability();
  if (running_ && (unavailable_ == nullptr) != availability.ok()) {
    if (availability.ok()) {
      unavailable_.reset();
      context_.log.Info("etcd can be used again");
    } else {
      unavailable_ = context_.log.Raise("etcd cannot be used", {{"error", availability.message()}},
                                        LogLevel::kError);
    }
  }
  view_.Set(std::move(members), std::move(availability));
}

// Tells the leader if the group's record has an outdated address or public key for this manager.
void EtcdConsensus::AnnounceAddressAndKey() {
  const records::Member* known = FindMember(replica_.group(), self());
  if (known == nullptr) return;
  const std::string& address = context_.node.advertise_address;
  const bool same_key = wanted_public_key_.empty() || wanted_public_key_ == known->public_key();
  if (key_used_ && same_key && !HasExposedKeys(replica_.group())) {
    std::exchange(key_used_, nullptr)(Status::Ok());
  }
  const LeaderInfo leader = view_.Leader();
  if ((same_key && (address.empty() || address == known->address())) || leader.node_id.empty() ||
      announcing_ || context_.Now() < announce_at_) {
    return;
  }
  swarmd::v1::JoinSharedLogRequest request;
  request.set_address(address.empty() ? known->address() : address);
  request.set_public_key(wanted_public_key_);
  request.set_member_id(self());
  announcing_ = true;
  auto ended = callbacks_.Wrap(context_.loop, [this](const Status& outcome) {
    announcing_ = false;
    announce_at_ = context_.Now() + (outcome.ok() ? kTick : 3 * kTick);
    announcement_channel_.reset();
    if (outcome.ok()) return;
    context_.log.Warn("The leader has not accepted this manager's new address or key yet",
                      {{"error", outcome.message()}});
  });
  if (leader.self) return membership_.Admit(context_.node.node_id, std::move(request), ended);
  const auto channel = DialManager(context_.network, leader.address);
  if (!channel.ok()) return ended(channel.status());
  announcement_channel_ = *channel;
  CallJoin(**channel, std::move(request),
           [ended](const Result<Payload>& reply) mutable { ended(reply.status()); });
}

void EtcdConsensus::Tick() {
  ticker_ = context_.loop->After(kTick, [this] { Tick(); });
  if (leadership_ && store_->BusyMs() >= kStuckStoreMs && view_.HasSuccessor(RaftId(self()))) {
    HandOver("its store is stuck");
  }
  SaveProgress();
  Review();
}

// Saves how far this manager has seen the log, so that the next start can detect whether etcd was
// restored to an older state.
void EtcdConsensus::SaveProgress() {
  std::string content = replica_.local().SerializeAsString();
  if (saving_ || content == saved_) return;
  saving_ = true;
  auto ended =
      callbacks_.Wrap(context_.loop, [this, content = std::move(content)](const Status& outcome) {
        saving_ = false;
        // A failed write is not repeated before there is more to save.
        saved_ = content;
        if (outcome.ok()) return;
        context_.log.Warn("This manager's position in the log could not be saved",
                          {{"error", outcome.message()}});
      });
  context_.background->Post([this, local = replica_.local(), ended]() mutable {
    ended(SaveLocalState(context_.runtime.files(), context_.node.state_dir, local));
  });
}

void EtcdConsensus::Propose(ProposalEpoch epoch, Sequence sequence, std::string changes) noexcept {
  if (!proposals_.Add(epoch, sequence, std::move(changes))) return;
  // Without leadership the proposal stays queued, and the next leadership refuses it.
  Post([this] {
    if (leadership_) leadership_->Pump();
  });
}

Status EtcdConsensus::TransferLeadership() noexcept {
  const std::vector<Member> members = view_.Members();
  const auto leader = std::ranges::find_if(members, &Member::leader);
  if (leader == members.end() || !leader->self || !view_.HasSuccessor(leader->raft_id)) {
    return {Code::kFailedPrecondition, "no other manager can take over leadership"};
  }
  Post([this] { HandOver("another manager should become the leader"); });
  return Status::Ok();
}

void EtcdConsensus::RemoveMember(RaftId member, Function<void(Status)> done) noexcept {
  Post([this, member, done = std::move(done)]() mutable {
    membership_.Remove(member.value(), std::move(done));
  });
}

void EtcdConsensus::WatchRemoval(Function<void()> fn) noexcept {
  Post([this, fn = std::move(fn)]() mutable {
    removed_ ? fn() : removal_watchers_.push_back(std::move(fn));
  });
}

void EtcdConsensus::UseLogKey(std::string key, Function<void(Status)> done) noexcept {
  Post([this, key = std::move(key), done = std::move(done)]() mutable {
    replica_.AddLogKey(key);
    wanted_public_key_ = PublicKeyOf(key);
    key_used_ = std::move(done);
    Review();
  });
}

void EtcdConsensus::ReadLog(Index from, Index to,
                            Function<void(Result<std::vector<CommittedEntry>>)> done) noexcept {
  Post([this, from, to, done = std::move(done)]() mutable {
    const Index trimmed(replica_.state().snapshot.value.trimmed());
    const Status range = consensus::CheckRange(from, to, CommitIndex(), trimmed);
    if (!range.ok()) return done(range);
    auto entries = std::make_shared<std::vector<CommittedEntry>>();
    log_reader_.ReadBatches(
        replica_.group(), from.value(), to.value(),
        [entries, from, to](records::Batch batch) {
          Index index(batch.first_index());
          for (std::string& data : *batch.mutable_entries()) {
            if (index > from && index <= to) entries->push_back({index, {}, {}, std::move(data)});
            index = index.Next();
          }
          return Status::Ok();
        },
        [entries, from, to, done = std::move(done)](const Status& outcome) mutable {
          if (outcome.ok()) return done(std::move(*entries));
          // A snapshot has replaced the entries meanwhile.
          const bool gone = outcome.code() == Code::kNotFound;
          done(gone ? consensus::CheckRange(from, to, to, to) : outcome);
        });
  });
}

void EtcdConsensus::ConfirmLeadership(Function<void(Status)> done) noexcept {
  Post([this, done = std::move(done)]() mutable {
    leadership_ ? leadership_->Confirm(std::move(done)) : done(NotLeading());
  });
}

}  // namespace swarm::etcd
