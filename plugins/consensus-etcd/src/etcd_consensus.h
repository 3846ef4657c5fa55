// The consensus instance: it starts and stops the plugin's other classes, and decides when this
// manager leads.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "callbacks.h"
#include "consensus/proposals.h"
#include "context.h"
#include "leadership.h"
#include "member_view.h"
#include "membership_service.h"
#include "opening.h"
#include "replica.h"
#include "session.h"
#include "swarm/consensus.h"
#include "swarm/external_log.h"
#include "swarm/provides.h"

namespace swarm::etcd {

// What the host provides. The references outlive the instance.
struct Host {
  Runtime& runtime;
  Network& network;
  Router& router;
  Metrics& metrics;
  Logger log;
  Function<void(Status)> fatal;
};

class EtcdConsensus final : public Provides<Consensus>,
                            public ExternalLog,
                            private Replica::Observer {
 public:
  static Result<std::unique_ptr<EtcdConsensus>> Create(InstanceContext& context);
  EtcdConsensus(Host host, Options options, NodeInfo node);
  ~EtcdConsensus() override { context_.StopLoops(); }

  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;

  void Attach(ReplicatedState& state) noexcept override { store_ = &state; }
  Result<ProposalEpoch> OpenEpoch(LeaderEpoch leadership) noexcept override {
    return proposals_.OpenEpoch(leadership);
  }
  void Propose(ProposalEpoch epoch, Sequence sequence, std::string changes) noexcept override;
  LeaderInfo Leader() const noexcept override { return view_.Leader(); }
  std::vector<Member> Members() const noexcept override { return view_.Members(); }
  Index CommitIndex() const noexcept override { return Index(commit_); }
  Status TransferLeadership() noexcept override;
  bool CanGrow() const noexcept override { return true; }
  bool CanRemoveMember(RaftId member) const noexcept override { return view_.HasSuccessor(member); }
  void RemoveMember(RaftId member, Function<void(Status)> done) noexcept override;
  void WatchRemoval(Function<void()> fn) noexcept override;
  void UseLogKey(std::string key, Function<void(Status)> done) noexcept override;
  void ReadLog(Index from, Index to,
               Function<void(Result<std::vector<CommittedEntry>>)> done) noexcept override;
  void ConfirmLeadership(Function<void(Status)> done) noexcept override;
  Status Availability() const noexcept override { return view_.Availability(); }

 private:
  // [any] Runs `fn` on the loop, unless Stop has begun by then.
  void Post(Function<void()> fn);

  // [loop] This applies to all functions below.
  void OnSync() override;
  void OnRefusal(const Status& why) override;
  void OnCommit(Index index) override { commit_ = index.value(); }

  void OnOpened(const Result<records::LocalState>& local);
  void CheckRightToCompact();
  void Review();
  void Campaign();
  void Lead(const Stored<records::Position>& position);
  void StepDown(const std::string& why);
  void HandOver(const std::string& why);
  void EndLeadership();
  void Halt(Function<void()> done);
  void UpdateMemberView();
  Status CurrentAvailability() const;
  void AnnounceAddressAndKey();
  void Tick();
  void SaveProgress();
  std::uint64_t self() const { return replica_.local().member_id(); }

  Host host_;
  Context context_;
  ReplicatedState* store_ = nullptr;
  consensus::Proposals proposals_;
  MemberView view_;
  std::atomic<std::uint64_t> commit_ = 0;
  bool stop_called_ = false;  // [main]

  Replica replica_;
  Session session_;
  MembershipService membership_;
  Reader log_reader_;
  std::optional<Opening> opening_;
  std::unique_ptr<Leadership> leadership_;
  Function<void(Status)> started_;
  bool running_ = false;  // from the end of the opening until a refusal or the stop
  bool stopping_ = false;
  bool campaigning_ = false;
  std::uint64_t last_term_ = 0;
  std::int64_t leader_lease_ = 0;
  SteadyTime abstain_until_;
  RaisedFault unavailable_;
  bool removed_ = false;
  std::vector<Function<void()>> removal_watchers_;
  std::string wanted_public_key_;  // if empty, the key in the group's record stays
  Function<void(Status)> key_used_;
  bool announcing_ = false;
  SteadyTime announce_at_;
  std::shared_ptr<Channel> announcement_channel_;
  std::string saved_;  // the content of the local file
  bool saving_ = false;
  std::unique_ptr<Timer> ticker_;
  Callbacks callbacks_;
};

}  // namespace swarm::etcd
