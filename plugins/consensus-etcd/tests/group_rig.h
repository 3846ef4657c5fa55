// Runs managers with the plugin on simulated machines, with their own prefix in a real etcd.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "bridge.h"
#include "conformance/consensus_group_suite.h"
#include "conformance/consensus_suite.h"
#include "etcd_consensus.h"

namespace swarm::etcd {

// A connection to three members of etcd, which all cases of the program share.
RealEtcd& SharedEtcd();
// The lease is so long that it never expires in real time.
Options OptionsForTest(const std::string& prefix);

class GroupRig final : public conformance::ConsensusGroup {
 public:
  struct Manager {
    Manager(Machine& machine, RealEtcd& etcd, NodeInfo info, const Bridge::Peers& peers)
        : machine(machine), node(std::move(info)), bridge(etcd, node.node_id, &peers) {}

    Machine& machine;
    NodeInfo node;
    Bridge bridge;
    std::unique_ptr<conformance::RecordingState> state;
    std::unique_ptr<EtcdConsensus> consensus;
    Status fatal;
    ProposalEpoch epoch;
    Sequence sequence;
  };

  explicit GroupRig(RealEtcd& etcd = SharedEtcd());
  ~GroupRig() override;

  // Starts that many managers, of which the first leads.
  void Form(std::size_t members);
  // Adds a manager that is not started yet. It will join at the leader, if there is one.
  Manager& Add();
  Status Start(std::size_t at);
  void Stop(std::size_t at);
  // Each proposal is a unique name, padded by `size` bytes. Propose needs a manager that leads, and
  // an earlier OpenEpoch or Commit.
  void OpenEpoch(std::size_t at);
  std::string Propose(std::size_t at, std::size_t size = 0);
  // Waits for a leader, and lets it commit `count` proposals, one after the other.
  void Commit(std::size_t count, std::size_t size = 0);
  // Waits until that manager has applied exactly the proposals that Commit has committed.
  bool CatchesUp(std::size_t at);
  // Runs what can run in real time, without any virtual time passing.
  void Poll();

  Consensus& member(std::size_t at) override { return *managers_[at].consensus; }
  std::optional<std::size_t> Leader() override;
  // Cuts the manager off from etcd. Its lease expires in virtual time.
  void CutOff(std::size_t at) override;
  bool RunUntil(const std::function<bool()>& condition) override;

  Manager& operator[](std::size_t at) { return managers_[at]; }
  Layout layout() const { return Layout(options.prefix); }
  std::map<std::string, std::string> Dump() { return etcd_.Dump(options.prefix); }

  Options options;
  std::vector<std::string> committed;

 private:
  RealEtcd& etcd_;
  Simulation simulation_{1};
  const std::unique_ptr<Loop> loop_;
  std::vector<std::unique_ptr<Timer>> expiries_;
  Bridge::Peers peers_;
  std::deque<Manager> managers_;
  int names_ = 0;
};

}  // namespace swarm::etcd
