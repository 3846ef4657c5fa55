#include "raft_consensus.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/replaced_logs.h"
#include "swarm/files.h"

namespace swarm::raft {
namespace {

using docker::swarmkit::v1::JoinResponse;

constexpr Duration kPause = std::chrono::seconds(1);
// A leader writes to a new member at once.
constexpr int kSilentChecks = 5;

// Of a member that is alone.
class NoTransport final : public Transport {
 public:
  void SetMembers(const std::vector<RaftMember>&) override {}
  void Send(Message) override {}
  void Probe(const std::vector<RaftId>&) override {}
  void AskTiming(RaftId, Function<void(TimingAnswer)> done) override { done({}); }
  std::shared_ptr<Channel> NewChannel(RaftId) override { return nullptr; }
  void Stop() override {}
};

std::shared_ptr<TransportEvents> EventsFor(const std::shared_ptr<Driver>& driver) {
  auto events = std::make_shared<TransportEvents>();
  const std::weak_ptr<Driver> weak = driver;
  events->unreachable = [weak](RaftId id) {
    if (auto d = weak.lock()) d->ReportUnreachable(id);
  };
  events->snapshot = [weak](RaftId id, bool arrived) {
    if (auto d = weak.lock()) d->ReportSnapshot(id, arrived);
  };
  events->activity = [weak](RaftId id, bool active) {
    if (auto d = weak.lock()) d->ReportActivity(id, active);
  };
  events->removed = [weak](RaftId by) {
    if (auto d = weak.lock()) d->ReportRemoved(by);
  };
  events->other_log = [weak](const Status& refusal) {
    if (auto d = weak.lock()) d->ReportOtherLog(refusal);
  };
  return events;
}

}  // namespace

RaftConsensus::RaftConsensus(Runtime& runtime, MemberOptions options, Logger log,
                             Surroundings around, Function<void(Status)> fatal)
    : runtime_(runtime),
      options_(options),
      log_(log),
      around_(std::make_shared<const Surroundings>(std::move(around))),
      driver_(
          std::make_shared<Driver>(runtime, std::move(options), std::move(log), std::move(fatal))) {
  if (around_->network == nullptr) return;
  peers_ = std::make_shared<PeerParts>();
  peers_->events = EventsFor(driver_);
  peers_->dial = [around = around_](const std::string& address, const std::string& node_id) {
    return DialManager(*around->network, address, node_id);
  };
  peers_->clock = &runtime.clock();
  transport_ = std::make_shared<RpcTransport>(peers_, options_.log.join_address);
  keeper_ = std::make_shared<ProfileKeeper>(runtime, driver_, transport_, log_);
  membership_ = std::make_shared<MembershipService>(driver_, peers_, keeper_, runtime.NewRandom());
  receiver_ = std::make_shared<Receiver>(runtime, driver_, transport_, membership_);
}

RaftConsensus::~RaftConsensus() {
  if (aside_) aside_->Stop();
  retry_.reset();
  joining_->End();
  if (receiver_) receiver_->Stop();
  if (membership_) membership_->Stop();
  if (keeper_) keeper_->Stop();
  driver_->Stop();
}

void RaftConsensus::Start(Function<void(Status)> done) noexcept {
  if (!attached_) {
    return done(Status(Code::kFailedPrecondition, "no store is attached to consensus raft"));
  }
  aside_ = runtime_.NewLoop("raft-aside", LoopKind::kBlocking);
  aside_->Post([this, done = std::move(done)]() mutable { Begin(std::move(done)); });
}

// A log that is there is gone on with, and opened before the others hear of this member: joining
// again needs a leader, whom a group that starts anew does not have without its members.
void RaftConsensus::Begin(Function<void(Status)> done) {
  if (!transport_) return driver_->Start(std::make_shared<NoTransport>(), {}, std::move(done));
  if (Status status = receiver_->Register(*around_->router); !status.ok()) return done(status);
  const bool has_log = wal::StorageExists(runtime_.files(), options_.log.storage);
  const auto shared = std::make_shared<Function<void(Status)>>(std::move(done));
  join_until_ = runtime_.clock().SteadyNow() + kJoinTimeout;
  if (!has_log && !options_.log.join_address.empty()) return Join(shared);
  if (!has_log || !options_.force_join) return Continue(shared);
  IdentifyLog(
      *peers_, options_.log.join_address,
      OnAside([this, shared](const Result<LogIdentity>& there) { CompareLogs(there, shared); }));
}

void RaftConsensus::Continue(const SharedDone& done) {
  driver_->Start(transport_, {}, [this, done](Status status) {
    if (status.ok()) aside_->Post([this] { CheckMembership(); });
    (*done)(std::move(status));
  });
}

void RaftConsensus::CompareLogs(const Result<LogIdentity>& there, const SharedDone& done) {
  // Most starts need not read the log twice.
  if (there.ok() ? there->log_id() == 0 : !SaysRemoved(there.status())) return Continue(done);
  const auto own = consensus::OpenMember(runtime_, options_.log, log_);
  if (!own.ok()) return (*done)(own.status().WithContext("consensus raft"));
  own->storage.log->Close();
  const Result<bool> superseded = IsSuperseded(*own, there, options_.log);
  if (!superseded.ok()) return (*done)(superseded.status());
  if (!*superseded) return Continue(done);

  // A join address that has stayed in a unit file must not take a manager from a group that works.
  superseded_ = RaftId(own->self.raft_id());
  std::vector<RaftMember> others;
  for (const auto& [id, member] : own->membership.members) {
    if (RaftId(id) != superseded_) others.push_back(member);
  }
  const std::size_t for_majority = std::max<std::size_t>(own->membership.voters.size() / 2, 1);
  AreRunning(peers_, std::move(others), for_majority, OnAside([this, done](bool works) {
               if (!works) return Join(done);
               driver_->ReportOtherLog(OtherLog(options_.log.join_address));
               Continue(done);
             }));
}

// A member that cannot write its log counts for the majority all the same.
Status RaftConsensus::CheckRoomForLog() {
  constexpr std::size_t kOtherFiles = 64 << 10;
  const std::string probe = options_.log.storage.directory + ".probe";
  FileSystem& files = runtime_.files();
  Result<std::unique_ptr<File>> file = files.Open(probe, {OpenMode::kCreate});
  const std::uint64_t segment = options_.log.storage.segment_bytes;
  Status written = file.ok() ? (*file)->Allocate(segment) : file.status();
  // This write covers the log's other files, and file systems that ignore Allocate.
  if (written.ok()) written = (*file)->Write(segment, std::string(kOtherFiles, '\0'));
  const Status removed = files.Remove(probe);
  return written.ok() ? removed
                      : written.WithContext("the log of this manager needs " +
                                            std::to_string(segment / 1'000'000 + 1) +
                                            " MB of free disk space");
}

void RaftConsensus::Join(const SharedDone& done) {
  if (Status room = CheckRoomForLog(); !room.ok()) return (*done)(std::move(room));
  const std::string& manager = options_.log.join_address;
  const Status asked =
      AskToJoin(around_->router, manager, [this, done](const Result<JoinResponse>& response) {
        if (response.ok()) return Joined(*response, done);
        joining_->End();
        // The node was demoted while it had its former log. It leaves as any demoted member does.
        if (superseded_ != kNobody && response.status().cause() == Cause::kMemberRemoved) {
          return Continue(std::make_shared<Function<void(Status)>>([this, done](Status started) {
            if (started.ok()) driver_->ReportRemoved();
            (*done)(std::move(started));
          }));
        }
        const bool in_time = runtime_.clock().SteadyNow() + kPause < join_until_;
        if (in_time && IsRetryable(response.status())) return Later([this, done] { Join(done); });
        (*done)(ExplainJoin(response.status(), options_.log.join_address));
      });
  if (!asked.ok()) (*done)(asked);
}

void RaftConsensus::Later(Function<void()> fn) {
  retry_ = aside_->After(kPause, [this, fn = std::move(fn)]() mutable {
    const auto fired = std::move(retry_);
    fn();
  });
}

Status RaftConsensus::AskToJoin(Router* router, const std::string& manager,
                                Function<void(Result<JoinResponse>)> done) {
  if (options_.log.address.empty()) {
    return {Code::kFailedPrecondition,
            "attempted to join raft cluster without knowing own address\nset listen.advertise to "
            "host:port as the other managers reach it"};
  }
  SWARM_ASSIGN_OR_RETURN(std::shared_ptr<Channel> channel, peers_->dial(manager, kAnyManager));
  return joining_->Begin(
      router, std::move(channel), options_.log.address,
      [this, done = std::move(done)](Result<JoinResponse> response) mutable {
        aside_->Post([done = std::move(done), response = std::move(response)]() mutable {
          done(std::move(response));
        });
      });
}

void RaftConsensus::Joined(const JoinResponse& response, const SharedDone& done) {
  if (superseded_ != kNobody) {
    // It is the same group after all, and a member must never forget what it has written.
    if (RaftId(response.raft_id()) == superseded_) {
      joining_->End();
      return Continue(done);
    }
    const auto folder = base::RetainLog(runtime_.files(), consensus::StateFolder(options_.log));
    if (!folder.ok())
      return (*done)(folder.status().WithContext("moving the former log to another folder"));
    log_.Warn("The former log of this manager was moved to another folder", {{"folder", *folder}});
  }
  std::vector<RaftMember> peers(response.members().begin(), response.members().end());
  RaftMember self;
  self.set_raft_id(response.raft_id());
  self.set_node_id(options_.log.node_id);
  self.set_addr(options_.log.address);
  self.mutable_status();
  const Status created = consensus::CreateJoined(runtime_, options_.log, self);
  if (!created.ok()) return (*done)(created.WithContext("consensus raft"));
  log_.Info("Joined the managers", {{"members", std::to_string(peers.size())}});
  driver_->Start(transport_, std::move(peers), [this, done](Status status) {
    joining_->End();
    if (status.ok()) aside_->Post([this] { CheckMembership(); });
    (*done)(std::move(status));
  });
}

// What the group's log says of this member may need a word with the others. One that was started on
// another port or machine is looked for where it was, until the new address is in the log: a member
// that leads writes it, another one asks somebody to. And one whose log stays empty may have been
// taken out before anything reached it, which nobody will tell it.
void RaftConsensus::CheckMembership() {
  const std::string known = driver_->table().AddressInGroup();
  const std::string& address = options_.log.address;
  if (ended_ || known == address || address.empty()) return;
  const auto again = [this] { Later([this] { CheckMembership(); }); };
  const bool silent = known.empty() && driver_->CommitIndex() == Index();
  if (known.empty() && (!silent || ++silence_ < kSilentChecks)) return again();
  if (driver_->Leader().self) {
    return membership_->Join(options_.log.node_id, "", address,
                             [this, again](auto) { aside_->Post(again); });
  }
  const std::string manager = SomeOther();
  // Alone it leads soon.
  if (manager.empty() || (!known.empty() && driver_->table().Others().empty())) return again();
  if (silent) return TellAddress(manager, known);
  IdentifyLog(
      *peers_, known, OnAside([this, manager, known, again](const Result<LogIdentity>& there) {
        // The former address may still lead to this process, which would answer with its new one.
        const bool cloned = there.ok() && RaftId(there->member_id()) == driver_->table().self() &&
                            there->caller_address() == known;
        if (!cloned) return TellAddressInSameLog(manager, known);
        if (!std::exchange(clone_logged_, true)) {
          log_.Error(
              "Two machines have the identity of this manager, and the other managers accept only "
              "the original machine. Stop swarmd on this copy, and empty its state folder",
              {{"original", known}, {"copy", options_.log.address}});
        }
        again();
      }));
}

void RaftConsensus::TellAddressInSameLog(const std::string& manager, const std::string& known) {
  const auto again = [this] { Later([this] { CheckMembership(); }); };
  // A manager with another log would admit this one as a new member.
  IdentifyLog(*peers_, manager,
              OnAside([this, manager, known, again](const Result<LogIdentity>& there) {
                const MemberTable& table = driver_->table();
                const bool same = there.ok() ? there->log_id() == table.log_id() ||
                                                   RaftId(there->caller_member_id()) == table.self()
                                             : there.status().code() == Code::kUnimplemented;
                same ? TellAddress(manager, known) : again();
              }));
}

void RaftConsensus::TellAddress(const std::string& manager, const std::string& known) {
  const auto again = [this] { Later([this] { CheckMembership(); }); };
  log_.Debug("Sending this manager's address to another manager",
             {{"address", options_.log.address}, {"before", known}, {"manager", manager}});
  const Status asked =
      AskToJoin(nullptr, manager, [this, known, again](const Result<JoinResponse>& response) {
        joining_->End();
        if (response.ok() ? RaftId(response->raft_id()) != driver_->table().self()
                          : response.status().cause() == Cause::kMemberRemoved) {
          return driver_->ReportRemoved();
        }
        if (response.ok()) {
          log_.Info("The group knows this member's address",
                    {{"address", options_.log.address}, {"before", known}});
        } else if (response.status().code() == Code::kDataLoss &&
                   !std::exchange(refusal_logged_, true)) {
          log_.Error("The group refuses this manager's new address",
                     {{"error", response.status().message()}});
        }
        again();
      });
  if (!asked.ok()) again();
}

std::string RaftConsensus::SomeOther() {
  std::vector<std::string> others;
  for (const Member& member : driver_->Members()) {
    if (!member.self && !member.address.empty()) others.push_back(member.address);
  }
  if (others.empty()) return options_.log.join_address;
  return others[asked_++ % others.size()];
}

void RaftConsensus::Stop(Function<void()> done) noexcept {
  if (std::exchange(stopped_, true)) return done();
  if (!aside_) aside_ = runtime_.NewLoop("raft-aside", LoopKind::kBlocking);
  joining_->End();
  driver_->HandOver([this, done = std::move(done)]() mutable {
    aside_->Post([this, done = std::move(done)]() mutable { End(std::move(done)); });
  });
}

void RaftConsensus::End(Function<void()> done) {
  ended_ = true;
  retry_.reset();
  joining_->End();
  if (receiver_) receiver_->Stop();
  if (membership_) membership_->Stop();
  if (keeper_) keeper_->Stop();
  driver_->Stop();
  done();
}

void RaftConsensus::Attach(ReplicatedState& state) noexcept {
  attached_ = true;
  driver_->Attach(state);
}

Result<ProposalEpoch> RaftConsensus::OpenEpoch(LeaderEpoch leadership) noexcept {
  return driver_->OpenEpoch(leadership);
}

void RaftConsensus::Propose(ProposalEpoch epoch, Sequence sequence, std::string changes) noexcept {
  driver_->Propose(epoch, sequence, std::move(changes));
}

bool RaftConsensus::CanRemoveMember(RaftId member) const noexcept {
  return driver_->table().CanRemove(member);
}

void RaftConsensus::RemoveMember(RaftId member, Function<void(Status)> done) noexcept {
  if (!membership_) return Consensus::RemoveMember(member, std::move(done));
  membership_->Remove(member, std::move(done));
}

void RaftConsensus::WatchRemoval(Function<void()> fn) noexcept {
  driver_->WatchRemoval(std::move(fn));
}

void RaftConsensus::UseLogKey(std::string key, Function<void(Status)> done) noexcept {
  driver_->UseLogKey(std::move(key), std::move(done));
}

void RaftConsensus::ReadLog(Index from, Index to,
                            Function<void(Result<std::vector<CommittedEntry>>)> done) noexcept {
  driver_->ReadLog(from, to, std::move(done));
}

}  // namespace swarm::raft
