// The plugin: a consensus instance around a Driver, its transport and what peers call.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "driver.h"
#include "joining.h"
#include "membership_service.h"
#include "other_log.h"
#include "profile_keeper.h"
#include "receiver.h"
#include "rpc_transport.h"
#include "swarm/bind.h"
#include "swarm/consensus.h"
#include "swarm/network.h"
#include "swarm/plugin.h"

namespace swarm::raft {

// How it reaches the other managers and is reached. Borrowed; outlives the instance.
struct Surroundings {
  Network* network = nullptr;  // null: a member that stays alone
  Router* router = nullptr;
};

class RaftConsensus final : public Instance, public Consensus {
 public:
  RaftConsensus(Runtime& runtime, MemberOptions options, Logger log, Surroundings around,
                Function<void(Status)> fatal);
  ~RaftConsensus() override;

  void* role() noexcept override { return static_cast<Consensus*>(this); }
  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;

  void Attach(ReplicatedState& state) noexcept override;
  Result<ProposalEpoch> OpenEpoch(LeaderEpoch leadership) noexcept override;
  void Propose(ProposalEpoch epoch, Sequence sequence, std::string changes) noexcept override;
  LeaderInfo Leader() const noexcept override { return driver_->Leader(); }
  std::vector<Member> Members() const noexcept override {
    return membership_ ? membership_->Members() : driver_->Members();
  }
  Index CommitIndex() const noexcept override { return driver_->CommitIndex(); }
  Status TransferLeadership() noexcept override { return driver_->TransferLeadership(); }
  void ConfirmLeadership(Function<void(Status)> done) noexcept override {
    driver_->ConfirmLeadership(std::move(done));
  }
  bool CanGrow() const noexcept override { return transport_ != nullptr; }
  bool CanRemoveMember(RaftId member) const noexcept override;
  void RemoveMember(RaftId member, Function<void(Status)> done) noexcept override;
  void WatchRemoval(Function<void()> fn) noexcept override;
  void UseLogKey(std::string key, Function<void(Status)> done) noexcept override;
  void ReadLog(Index from, Index to,
               Function<void(Result<std::vector<CommittedEntry>>)> done) noexcept override;

  // As in Driver.
  void Volunteer(Function<bool()> willing) { driver_->Volunteer(std::move(willing)); }
  void Withdraw(Function<void()> done) { driver_->Withdraw(std::move(done)); }

  // Both are null for a member that stays alone.
  const std::shared_ptr<MembershipService>& membership() const { return membership_; }
  const std::shared_ptr<ProfileKeeper>& profile_keeper() const { return keeper_; }
  ProfileStatus profile() const { return driver_->profile(); }

 private:
  using SharedDone = std::shared_ptr<Function<void(Status)>>;

  // [any] Returns a callback that runs `fn` on aside_, unless this member has ended.
  template <class Fn>
  auto OnAside(Fn fn) {
    const std::weak_ptr<Loop> loop = aside_;
    return Bind(loop, loop, [this, fn = std::move(fn)](const auto& outcome) {
      if (!ended_) fn(outcome);
    });
  }

  // [aside]
  void Begin(Function<void(Status)> done);
  void CompareLogs(const Result<LogIdentity>& there, const SharedDone& done);
  void Continue(const SharedDone& done);
  Status CheckRoomForLog();
  void Join(const SharedDone& done);
  void Joined(const docker::swarmkit::v1::JoinResponse& response, const SharedDone& done);
  // `router`: to answer the health check with, where nobody else does yet.
  Status AskToJoin(Router* router, const std::string& manager,
                   Function<void(Result<docker::swarmkit::v1::JoinResponse>)> done);
  void CheckMembership();
  void TellAddressInSameLog(const std::string& manager, const std::string& known);
  void TellAddress(const std::string& manager, const std::string& known);
  // A manager to ask; empty: none is known.
  std::string SomeOther();
  void Later(Function<void()> fn);
  void End(Function<void()> done);

  Runtime& runtime_;
  const MemberOptions options_;
  const Logger log_;
  const std::shared_ptr<const Surroundings> around_;
  const std::shared_ptr<Driver> driver_;
  // Only with a network.
  std::shared_ptr<PeerParts> peers_;
  std::shared_ptr<RpcTransport> transport_;
  std::shared_ptr<ProfileKeeper> keeper_;
  std::shared_ptr<MembershipService> membership_;
  std::shared_ptr<Receiver> receiver_;
  const std::shared_ptr<Joining> joining_ = std::make_shared<Joining>();
  std::unique_ptr<Timer> retry_;  // on aside_, as all up to asked_
  bool ended_ = false;
  SteadyTime join_until_;
  RaftId superseded_;  // its id in the log that it gives up by joining
  int silence_ = 0;
  bool clone_logged_ = false;
  bool refusal_logged_ = false;
  std::size_t asked_ = 0;
  bool attached_ = false;
  bool stopped_ = false;
  // Waits for files, peers and the driver's end, which no other loop must. Last: ends first.
  std::shared_ptr<Loop> aside_;
};

}  // namespace swarm::raft
