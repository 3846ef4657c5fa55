// Managers and workers with their real pools and registries, and the leader's real HostService, in
// virtual time. The store, the control API, the engines and the nodes that represent them (struct
// Worker) are fakes.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "fakes/world.h"
#include "pool.h"
#include "swarm/rpc.h"

namespace swarm::engine_pool {

class PoolCluster final : private Router {
 public:
  using Counters = std::map<std::string, int>;
  struct Node {
    std::string id;
    Machine* machine = nullptr;
    bool partitioned = false;
    std::optional<SteadyTime> away_since = {};
    std::shared_ptr<bool> alive = {};  // null while the process does not run
    std::unique_ptr<fakes::FakeContext> context = {};
    std::unique_ptr<Guests> guests = {};
    std::unique_ptr<Pool> pool = {};

    bool manager() const { return id.starts_with('m'); }
  };

  // Starts the managers m1 to m3 and the workers w1 and w2. Broken invariants fail the test.
  PoolCluster(std::uint64_t seed, Counters& counters);
  ~PoolCluster() override;

  Simulation& sim() { return world_.sim(); }
  void Start(Node& node, const std::vector<std::string>& listed = {});
  void Stop(Node& node);
  void Crash(Node& node);
  // An empty ID leaves the cluster without a leader.
  void SetLeader(const std::string& id);
  const std::string& leader() const { return leader_; }

  // These change the records as swarmctl does. `hosts` is the value of the label kHosts.
  void AddEngine(const std::string& address, const std::string& hosts);
  void ReleaseEngine(const std::string& address);
  void RemoveEngine(const std::string& address);
  EngineRegistry::All Records();
  // Returns the reason why the cluster has not settled yet, or "".
  std::string WhyNotSettled();

  std::map<std::string, Node> nodes;
  std::set<std::string> unreachable_engines;
  int loss_percent = 0;  // applied to requests, and again to answers
  // If set, it returns the delay of a method's answer, or nothing if the request is to be lost.
  std::function<std::optional<Duration>(const std::string& method)> script;

 private:
  class NodeChannel;
  class Watch;
  class Engines;
  class Workers;
  struct Worker {
    Node* host = nullptr;
    std::weak_ptr<bool> process;
    std::string address;
    std::string claim;
    std::string node_id;
    GuestEvents events;
    bool ending = false;
    Duration superseded = {};  // how long it has run without a claim while its host was connected
  };

  Result<std::unique_ptr<Registration>> Register(
      std::string_view method, std::shared_ptr<UnaryHandler> handler) noexcept override;
  Result<std::unique_ptr<Registration>> Register(
      std::string_view method, std::shared_ptr<StreamHandler> handler) noexcept override;

  void Later(Duration delay, Function<void()> fn);
  Duration Latency();
  bool InContact(const Node& node) const {
    return node.alive && !node.partitioned && !leader_.empty();
  }
  bool Delivers(const Node& node, const char* lost);
  void Serve(const Node& from, const std::string& method, const Payload& request, UnaryReply reply);
  void Write(TransactionFn change, UnaryReply reply = [](const Result<Payload>&) {});
  Payload ListNodes();
  std::vector<std::shared_ptr<Worker>> RunningWorkers();
  void Tick();
  void CheckWorkers(const EngineRegistry::All& records);

  Counters& counters_;
  fakes::World world_;
  const std::unique_ptr<Loop> loop_;
  std::map<std::uint64_t, std::unique_ptr<Timer>> timers_;
  std::uint64_t next_id_ = 0;
  std::string leader_;
  std::map<std::string, std::shared_ptr<UnaryHandler>, std::less<>> handlers_;
  std::vector<std::weak_ptr<Watch>> watches_;
  std::vector<std::weak_ptr<Worker>> workers_;
  std::map<std::string, std::string> node_ids_;  // the node ID that each record has had, by address
  // the last host on which each engine was ready, by address
  std::map<std::string, std::string> hosts_;
};

}  // namespace swarm::engine_pool
