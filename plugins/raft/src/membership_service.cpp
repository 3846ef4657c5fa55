#include "membership_service.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "base/cluster_name.h"
#include "base/host_port.h"
#include "health_check.h"
#include "other_log.h"
#include "swarm/store_errors.h"

namespace swarm::raft {
namespace {

namespace pb = ::docker::swarmkit::v1;

constexpr Duration kDialBack = std::chrono::seconds(5);

// A joiner that listens everywhere is reached where it calls from.
std::string Reachable(base::HostPort wanted, const std::string& remote_address) {
  const auto remote = base::HostPort::Split(remote_address);
  if (wanted.wildcard() && !remote.port.empty()) wanted.host = remote.host;
  return wanted.ToString();
}

Status CheckHasEntry(const Result<LogIdentity>& log, Position entry, const std::string& original) {
  // Docker Engines cannot tell.
  if (entry.index == Index() || log.status().code() == Code::kUnimplemented) return {};
  if (!log.ok()) return log.status().WithContext("asking for the log at the member's new address");
  if (Index(log->last_index()) >= entry.index && Term(log->last_term()) >= entry.term) return {};
  return {Code::kDataLoss,
          "this manager has acknowledged entry " + std::to_string(entry.index.value()) + " at " +
              original +
              ", and the log here lacks it"
              "\nhint: this machine has an older copy of the manager's disk, so stop swarmd here. "
              "Start the original machine, or replace it as a lost manager"};
}

Status CheckShouldManage(const std::string& node_id, const Reader& store) {
  SWARM_ASSIGN_OR_RETURN(const auto clusters,
                         store.Find<pb::Cluster>(By::Name(base::kClusterName)));
  const auto node = store.Get<pb::Node>(node_id);
  // A removal blacklists the node first, and deletes its object last.
  if (!node || (!clusters.empty() && clusters[0]->blacklisted_certificates().contains(node_id))) {
    return {Code::kFailedPrecondition,
            "the cluster has no node " + node_id +
                ": it was removed, or joined after the backup that was restored\nhint: to join as "
                "a new node, remove certificates, raft and state.json from the state directory"};
  }
  if (node->spec().desired_role() == pb::MANAGER) return {};
  return {Code::kFailedPrecondition, "node " + node_id + " has been demoted",
          Cause::kMemberRemoved};
}

Status Unknown(const char* text) { return {Code::kUnknown, text}; }

constexpr char kNoMember[] = "raft: node is not yet part of a raft cluster";
constexpr char kQuorum[] =
    "raft: member cannot be removed, because removing it may result in loss of quorum";

}  // namespace

MembershipService::MembershipService(std::shared_ptr<Driver> driver,
                                     std::shared_ptr<PeerParts> parts,
                                     std::shared_ptr<ProfileKeeper> profile,
                                     std::unique_ptr<Random> random)
    : driver_(std::move(driver)),
      parts_(std::move(parts)),
      profile_(std::move(profile)),
      random_(std::move(random)) {}

void MembershipService::Stop() {
  std::deque<Turn> dropped;
  const std::lock_guard lock(mutex_);
  stopped_ = true;
  writer_.reset();
  dropped.swap(waiting_);
}

void MembershipService::CheckNodesWith(WriterPtr writer) {
  const std::lock_guard lock(mutex_);
  writer_ = std::move(writer);
}

std::vector<Member> MembershipService::Members() {
  // The lock keeps the newcomer from being missed while it becomes a member.
  const std::lock_guard lock(mutex_);
  std::vector<Member> members = driver_->Members();
  if (newcomer_ && std::ranges::count(members, newcomer_->raft_id, &Member::raft_id) == 0)
    members.push_back(*newcomer_);
  return members;
}

void MembershipService::Queue(Turn turn) {
  {
    const std::lock_guard lock(mutex_);
    if (stopped_) return;
    waiting_.push_back(std::move(turn));
    if (std::exchange(busy_, true)) return;
  }
  Next();
}

void MembershipService::Next() {
  Turn turn;
  {
    const std::lock_guard lock(mutex_);
    newcomer_.reset();
    if (waiting_.empty()) {
      busy_ = false;
      return;
    }
    turn = std::move(waiting_.front());
    waiting_.pop_front();
  }
  turn();
}

Status MembershipService::CheckLeads() const {
  const MemberTable& table = driver_->table();
  if (!table.IsMember(table.self())) return {Code::kFailedPrecondition, kNoMember};
  if (table.Leader().self) return Status::Ok();
  return {Code::kFailedPrecondition, std::string(store_errors::kLostLeader)};
}

RaftId MembershipService::NewRaftId() {
  const std::lock_guard lock(mutex_);
  while (true) {
    const RaftId id(consensus::NewMemberId(*random_));
    if (!driver_->table().IsMember(id) && !driver_->table().IsRemoved(id)) return id;
  }
}

void MembershipService::Join(std::string node_id, const std::string& remote_address,
                             const std::string& address, Joined done) {
  if (Status leads = CheckLeads(); !leads.ok()) return done(std::move(leads));
  const auto wanted = base::HostPort::Split(address);
  if (wanted.port.empty()) {
    return done(
        Status(Code::kInvalidArgument, "invalid address " + address + " in raft join request"));
  }
  auto joiner = std::make_shared<Joiner>(
      Joiner{std::move(node_id), Reachable(wanted, remote_address), std::move(done)});
  Queue([self = shared_from_this(), joiner] { self->CheckJoiner(joiner); });
}

// It has to be reached where it says, or the group would get a member that never answers.
void MembershipService::CheckJoiner(std::shared_ptr<Joiner> joiner) {
  Result<std::shared_ptr<Channel>> channel = parts_->dial(joiner->address, joiner->node_id);
  const auto refuse = [self = shared_from_this(), joiner](const Status& why) {
    self->Refuse(
        joiner,
        {why.code(),
         "could not connect to prospective new cluster member using its advertised address: " +
             why.message(),
         Cause::kMemberUnreachable});
  };
  if (!channel.ok()) return refuse(channel.status());
  CheckHealth(*channel, kDialBack,
              [self = shared_from_this(), joiner, refuse,
               channel = *channel](const Status& health) mutable {
                if (!health.ok()) return refuse(health);
                self->FitProfile(joiner, std::move(channel));
              });
}

// Nobody comes in before the group's election timing is one that it can keep to.
void MembershipService::FitProfile(const std::shared_ptr<Joiner>& joiner,
                                   std::shared_ptr<Channel> channel) {
  RaftId known;
  for (const Member& member : driver_->Members()) {
    if (member.node_id == joiner->node_id) known = member.raft_id;
  }
  profile_->BeginJoin(std::move(channel), known,
                      [self = shared_from_this(), joiner](Status outcome) {
                        if (!outcome.ok()) return self->Refuse(joiner, std::move(outcome));
                        self->Admit(joiner);
                      });
}

void MembershipService::Admit(const std::shared_ptr<Joiner>& joiner) {
  for (const Member& known : driver_->Members()) {
    if (known.node_id != joiner->node_id) continue;
    return known.address == joiner->address ? Answer(joiner, known.raft_id) : Move(joiner, known);
  }
  Add(joiner);
}

// The node may have been removed or demoted since it asked, and would then never vote. The check is
// a transaction, so such a change either comes before it, or finds the node among Members().
void MembershipService::Add(const std::shared_ptr<Joiner>& joiner) {
  const RaftId id = NewRaftId();
  WriterPtr writer;
  {
    const std::lock_guard lock(mutex_);
    if (stopped_) return;
    newcomer_ = Member{id, joiner->node_id, joiner->address};
    writer = writer_;
  }
  if (!writer) return Propose(joiner, ConfChangeType::kAddVoter, id);
  writer->Update([joiner](Transaction& tx) { return CheckShouldManage(joiner->node_id, tx); },
                 [self = shared_from_this(), joiner, id](const Result<Index>& checked) {
                   if (!checked.ok()) return self->Refuse(joiner, checked.status());
                   self->Propose(joiner, ConfChangeType::kAddVoter, id);
                 });
}

// The machine at the new address may have an older copy of the member's disk. Its vote could elect
// a leader that lacks what the member has acknowledged.
void MembershipService::Move(const std::shared_ptr<Joiner>& joiner, const Member& known) {
  driver_->LastAcknowledged(
      known.raft_id, [self = shared_from_this(), joiner, known](Position acknowledged) {
        IdentifyLog(*self->parts_, joiner->address,
                    [self, joiner, known, acknowledged](const Result<LogIdentity>& there) {
                      const Status complete = CheckHasEntry(there, acknowledged, known.address);
                      if (!complete.ok()) return self->Refuse(joiner, complete);
                      self->Propose(joiner, ConfChangeType::kUpdate, known.raft_id);
                    });
      });
}

void MembershipService::Propose(const std::shared_ptr<Joiner>& joiner, ConfChangeType type,
                                RaftId id) {
  RaftMember member;
  member.set_raft_id(id.value());
  member.set_node_id(joiner->node_id);
  member.set_addr(joiner->address);
  member.mutable_status();
  driver_->Change(type, std::move(member), [self = shared_from_this(), joiner, id](Status outcome) {
    if (!outcome.ok()) return self->Refuse(joiner, std::move(outcome));
    self->Answer(joiner, id);
  });
}

void MembershipService::Answer(const std::shared_ptr<Joiner>& joiner, RaftId id) {
  pb::JoinResponse response;
  response.set_raft_id(id.value());
  for (const Member& known : driver_->Members()) {
    RaftMember& member = *response.add_members();
    member.set_raft_id(known.raft_id.value());
    member.set_node_id(known.node_id);
    member.set_addr(known.address);
    member.mutable_status();
  }
  profile_->EndJoin();
  joiner->done(std::move(response));
  Next();
}

void MembershipService::Refuse(const std::shared_ptr<Joiner>& joiner, Status why) {
  profile_->EndJoin();
  joiner->done(std::move(why));
  Next();
}

void MembershipService::Remove(RaftId id, Function<void(Status)> done) {
  Queue([self = shared_from_this(), id, done = std::move(done)]() mutable {
    const MemberTable& table = self->driver_->table();
    const auto refuse = [&](Status why) {
      done(std::move(why));
      self->Next();
    };
    if (!table.IsMember(table.self())) return refuse(Unknown(kNoMember));
    if (!table.Leader().self) return refuse(store_errors::Make(store_errors::kLostLeader));
    // One that is gone already needs no quorum to stay so.
    if (table.IsRemoved(id)) return refuse(Status::Ok());
    if (!table.CanRemove(id)) return refuse(Unknown(kQuorum));
    RaftMember member;
    member.set_raft_id(id.value());
    self->driver_->Change(ConfChangeType::kRemove, std::move(member),
                          [self, done = std::move(done)](Status outcome) mutable {
                            done(std::move(outcome));
                            self->Next();
                          });
  });
}

}  // namespace swarm::raft
