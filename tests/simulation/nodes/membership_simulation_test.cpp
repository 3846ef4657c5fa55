// A client makes a whole node create, join, unlock and leave clusters in a seeded order. Its
// requests overlap, fail, and are hit by stops and power cuts. SWARM_SEED=N replays one seed.
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <cstdlib>
#include <iostream>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "nodes.h"
#include "pki/text_keys.h"
#include "swarm/fingerprint.h"
#include "swarm/gateway.h"
#include "swarm/provides.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/membership.pb.h"
#include "swarmkit/v1/ca.pb.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::nodes::membership {
namespace {

namespace pb = ::docker::swarmkit::v1;
using namespace std::chrono_literals;

constexpr int kPeer = 0;     // manages a cluster that can be joined
constexpr int kSubject = 1;  // begins outside of any cluster

// Planted faults, which show that the test notices them. They are injected between node and client.
enum class Fault { kNone, kPendingWhilePluginsStart, kRefusesWhilePluginsStart };

using Tally = std::map<std::string, int>;

// Stands in for Docker's API: a plugin that accepts requests before all plugins have started.
class ClientPlugin final : public Provides<void> {
 public:
  // The instance that takes requests, if any.
  static inline ClientPlugin* current = nullptr;

  static Result<std::unique_ptr<ClientPlugin>> Create(InstanceContext& context) {
    return std::make_unique<ClientPlugin>(context);
  }
  explicit ClientPlugin(InstanceContext& context)
      : membership(*FindGateway(context)->membership()),
        channel(FindGateway(context)->OpenChannel()),
        random_(context.runtime().NewRandom()),
        loop_(context.runtime().NewLoop("client", LoopKind::kShared)) {}
  ~ClientPlugin() override { loop_->Stop(); }

  void Start(Function<void(Status)> done) noexcept override {
    current = this;
    timer_ = loop_->After(random_->Between(0ms, 50ms), [this, done = std::move(done)]() mutable {
      started = true;
      done({});
    });
  }
  void Stop(Function<void()> done) noexcept override {
    current = nullptr;
    timer_ = loop_->After(random_->Between(0ms, 50ms), std::move(done));
  }

  Membership& membership;
  const std::shared_ptr<Channel> channel;
  bool started = false;

 private:
  const std::unique_ptr<Random> random_;
  const std::unique_ptr<Loop> loop_;
  std::unique_ptr<Timer> timer_;
};

constexpr UnitDescriptor kClientUnits[] = {UnitOf<ClientPlugin>(Scope::kNode)};
constexpr PluginDescriptor kClientDescriptor = {
    SWARM_PLUGIN_HEADER, "client", "1.0.0", "Makes requests", Maturity::kStable, nullptr, 0,
    kClientUnits,        1};

class History {
 public:
  History(std::uint64_t seed, Fault fault, Tally& tally)
      : fault_(fault), tally_(tally), nodes_(seed, 2) {
    ClientPlugin::current = nullptr;
    nodes_.Configure(kSubject, [](config::NodeConfig& config) {
      config.creates_cluster_by_default = false;
      config.plugins.push_back({&kClientDescriptor, "components", "client", false, "test", {}});
    });
  }

  // Returns a description of the first broken promise (see Promise), or "".
  std::string Run() {
    nodes_.PowerOn(kPeer);
    nodes_.PowerOn(kSubject);
    if (!RunUntil([this] { return nodes_.ready(kPeer); })) return "the peer did not start";
    const auto listed =
        nodes_.Ask<pb::ListClustersResponse>(kPeer, "ListClusters", pb::ListClustersRequest());
    if (!listed.ok()) return listed.status().ToString();
    tokens_ = listed->clusters(0).root_ca().join_tokens();
    for (int round = 0; round < 30 && violation_.empty(); ++round) {
      Act();
      Pause();
    }
    if (violation_.empty()) Finish();
    nodes_.StopAll();
    return violation_;
  }

 private:
  // The state that the node must be in, according to its answers so far. The test calls this a
  // promise.
  enum class Promise { kNothing, kOutside, kMember };

  std::uint64_t Below(std::uint64_t limit) { return nodes_.simulation().random().Below(limit); }
  void RecordViolation(const std::string& promise) {
    if (violation_.empty()) violation_ = promise;
  }

  Membership::Now Look() const {
    if (fault_ == Fault::kPendingWhilePluginsStart && !ClientPlugin::current->started) return {};
    return ClientPlugin::current->membership.Look();
  }

  // Runs the simulation until `condition` holds, and checks `promise_` after every callback.
  bool RunUntil(const std::function<bool()>& condition, Duration limit = 3min) {
    return nodes_.RunUntil(
        [&] {
          if (ClientPlugin::current == nullptr) return condition();
          const Membership::Now now = Look();
          const bool outside = now.standing == Standing::kOutside;
          if (promise_ == Promise::kOutside && !outside)
            RecordViolation("the node should be outside");
          if (promise_ == Promise::kMember &&
              (outside || (!now.node_id.empty() && now.node_id != id_)))
            RecordViolation("the node should still be " + id_);
          return condition();
        },
        limit);
  }
  bool AwaitAnswers(Duration limit = 3min) {
    return RunUntil(
        [this] { return pending_requests_.empty() && ClientPlugin::current != nullptr; }, limit);
  }

  void Pause() {
    const std::uint64_t way = Below(6);
    std::uint64_t callbacks = Below(way == 0 ? 8 : 200);
    if (way < 2) RunUntil([&callbacks] { return callbacks-- == 0; }, 2s);
    if (way >= 2) AwaitAnswers(30s);
    if (way == 5) RunUntil([] { return false; }, 2s);
  }

  void Act() {
    if (!RunUntil([] { return ClientPlugin::current != nullptr; }))
      return RecordViolation("no node starts");
    const Standing standing = ClientPlugin::current->membership.Look().standing;
    if (Below(6) == 0) return Interrupt(standing);
    // Most requests fit the node's current state, so that the node reaches every state.
    if (Below(4) == 0) {
      constexpr std::array kAll = {&History::Init, &History::Join, &History::Force,
                                   &History::Unlock, &History::Leave};
      return (this->*kAll.at(Below(kAll.size())))();
    }
    if (standing == Standing::kOutside) return Below(2) == 0 ? Init() : Join();
    if (standing == Standing::kLocked) return Unlock();
    if (standing == Standing::kManager && Below(3) == 0) return Force();
    Below(3) == 0 ? Interrupt(standing) : Leave();
  }

  void Interrupt(Standing standing) {
    constexpr std::array kNames = {"outside", "locked", "entering", "a worker", "a manager"};
    const bool cut = Below(2) == 0;
    ++tally_[std::string(cut ? "power cuts while " : "stops while ") +
             kNames.at(static_cast<std::size_t>(standing))];
    if (!ClientPlugin::current->started) ++tally_["interruptions while plugins start"];
    ++disturbances_;
    if (cut) {
      nodes_.PowerOff(kSubject);
      pending_requests_.clear();
      ClientPlugin::current = nullptr;
      nodes_.taken_addresses().clear();
      return nodes_.PowerOn(kSubject);
    }
    const std::uint64_t starts = nodes_.starts(kSubject);
    nodes_.Terminate(kSubject);
    if (!RunUntil([&] { return nodes_.starts(kSubject) != starts; }))
      RecordViolation("the node did not stop");
    if (!pending_requests_.empty())
      RecordViolation("the node stopped without an answer to " + *pending_requests_.begin());
  }

  // Records a request as pending, and returns the callback for its answer.
  Function<void(Status)> BeginRequest(const std::string& name, Function<void(const Status&)> then) {
    if (!pending_requests_.empty()) ++tally_["requests that cross others"];
    if (!ClientPlugin::current->started) ++tally_["requests while plugins start"];
    ++disturbances_;
    return [this, entry = pending_requests_.insert(name),
            then = std::move(then)](const Status& status) mutable {
      pending_requests_.erase(entry);
      then(status);
    };
  }

  template <class Request>
  void Call(const std::string& method, Request request, Function<void(Status)> done) {
    if (fault_ == Fault::kRefusesWhilePluginsStart && !ClientPlugin::current->started)
      return done(
          {Code::kFailedPrecondition, "this node is already creating or joining a cluster"});
    ClientPlugin::current->channel->Call(
        "/swarmd.v1.Membership/" + method, {}, Payload::Of(std::move(request)),
        [done = std::move(done)](const Result<Payload>& reply) mutable { done(reply.status()); });
  }

  // Sends a request to create or join a cluster. `valid` is true if nothing is wrong with the
  // request itself.
  template <class Request>
  void Enter(const std::string& method, Request request, bool valid) {
    const bool alone = promise_ == Promise::kOutside && pending_requests_.empty();
    if (promise_ == Promise::kOutside) promise_ = Promise::kNothing;
    const auto answered = [this, method, valid, alone,
                           count = disturbances_ + 1](const Status& status) {
      const bool undisturbed = alone && count == disturbances_;
      nodes_.taken_addresses().clear();
      if (status.ok()) return Entered(method);
      if (undisturbed && valid) RecordViolation(method + " failed: " + status.message());
      if (status.code() == Code::kAborted) {
        ++tally_["entries that were taken back"];
        ClientPlugin::current = nullptr;
      } else if (undisturbed) {
        ++tally_["entries that failed"];
        promise_ = Promise::kOutside;
      }
    };
    Call(method, std::move(request), BeginRequest(method, answered));
  }

  void Entered(const std::string& method) {
    if (pending_requests_.contains("leave") || ClientPlugin::current == nullptr) return;
    if (promise_ == Promise::kMember) RecordViolation("the node entered a second cluster");
    const Membership::Now now = Look();
    ++tally_[method + (now.standing == Standing::kManager ? " as a manager" : " as a worker")];
    promise_ = Promise::kMember;
    id_ = now.node_id;
    CallUnary<pb::GetUnlockKeyResponse>(
        *ClientPlugin::current->channel, "/docker.swarmkit.v1.CA/GetUnlockKey", {},
        pb::GetUnlockKeyRequest(),
        [this](const Result<std::shared_ptr<const pb::GetUnlockKeyResponse>>& got) {
          if (got.ok()) key_ = pki::FormatUnlockKey((*got)->unlock_key());
        });
  }

  void Init() {
    swarmd::v1::InitClusterRequest request;
    request.set_auto_lock(Below(3) != 0);
    const std::uint64_t mistake = Below(8);
    if (mistake == 0) request.add_address_pools("no subnet");
    if (mistake == 1 && promise_ == Promise::kOutside)
      nodes_.taken_addresses().insert(AddressOf(kSubject));
    Enter("InitCluster", std::move(request), mistake > 1);
  }

  // A join is allowed to fail, because the peer may have lost its quorum when this node left.
  void Join() {
    swarmd::v1::JoinClusterRequest request;
    request.set_address(Below(8) == 0 ? "nowhere:4242" : AddressOf(kPeer));
    const std::uint64_t token = Below(6);
    request.set_token(token == 0   ? "SWMTKN-1-x"
                      : token == 1 ? tokens_.manager()
                                   : tokens_.worker());
    Enter("JoinCluster", std::move(request), false);
  }

  void Force() {
    // Outside a cluster, this request creates a cluster, which Init already covers.
    if (promise_ != Promise::kMember || !pending_requests_.empty()) return;
    swarmd::v1::InitClusterRequest request;
    request.set_force_new_cluster(true);
    Call("InitCluster", std::move(request), BeginRequest("force", [this](const Status& status) {
           if (status.ok()) ++tally_["forced new clusters"];
         }));
  }

  void Unlock() {
    const bool wrong = Below(3) == 0;
    ClientPlugin::current->membership.Unlock(
        wrong ? pki::FormatUnlockKey(std::string(32, 'x')) : key_,
        BeginRequest("unlock", [this, wrong](const Status& status) {
          if (status.ok() && wrong) RecordViolation("a wrong key unlocked the node");
          if (status.ok()) ++tally_["unlocks"];
          if (status.code() == Code::kUnauthenticated) ++tally_["wrong keys"];
        }));
  }

  void Leave() {
    if (promise_ == Promise::kMember) promise_ = Promise::kNothing;
    Function<void(Status)> left = BeginRequest("leave", [this](const Status& status) {
      if (!status.ok()) return;
      ++tally_["departures"];
      promise_ = Promise::kOutside;
      // Forget this plugin instance, which is about to stop. As with Docker's API, the next request
      // goes to the new instance.
      ClientPlugin::current = nullptr;
    });
    Call("StepDown", swarmd::v1::StepDownRequest(),
         [left = std::move(left)](const Status& status) mutable {
           if (!status.ok()) return left(status);
           if (ClientPlugin::current == nullptr)
             return left({Code::kUnavailable, "it has stopped"});
           ClientPlugin::current->membership.Leave(std::move(left));
         });
  }

  // Whatever has happened, the node must be able to leave, and then create a stable cluster.
  void Finish() {
    nodes_.taken_addresses().clear();
    // Do not wait for open joins, which may hang on a cluster that has lost its quorum.
    const auto only_joins = [this] {
      return pending_requests_.size() == pending_requests_.count("JoinCluster") &&
             ClientPlugin::current != nullptr;
    };
    for (int attempt = 0; promise_ != Promise::kOutside || !pending_requests_.empty(); ++attempt) {
      if (attempt == 10 || !RunUntil(only_joins))
        return RecordViolation("the node does not answer or leave");
      if (pending_requests_.empty() && Look().standing == Standing::kOutside) break;
      Leave();
      if (!RunUntil(only_joins)) return RecordViolation("the node does not leave");
    }
    if (!AwaitAnswers()) return RecordViolation("no node starts");
    promise_ = Promise::kOutside;
    swarmd::v1::InitClusterRequest request;
    request.set_auto_lock(Below(2) == 0);
    Enter("InitCluster", std::move(request), true);
    if (!AwaitAnswers() || !violation_.empty())
      return RecordViolation("the last init got no answer");
    const auto version = [this]() -> std::uint64_t {
      const auto listed =
          nodes_.Ask<pb::ListNodesResponse>(kSubject, "ListNodes", pb::ListNodesRequest());
      return listed.ok() && listed->nodes_size() == 1 ? listed->nodes(0).meta().version().index()
                                                      : 0;
    };
    const std::uint64_t first = version();
    RunUntil([] { return false; }, 10s);
    if (first == 0 || version() != first)
      RecordViolation("the node was not settled when init answered");
  }

  const Fault fault_;
  Tally& tally_;
  pb::JoinTokens tokens_;
  Promise promise_ = Promise::kOutside;
  std::string id_;
  std::string key_ = pki::FormatUnlockKey(std::string(32, 'y'));
  std::multiset<std::string> pending_requests_;
  int disturbances_ = 0;  // counts requests and interruptions
  std::string violation_;
  Nodes nodes_;
};

#ifdef SWARM_SANITIZE
constexpr std::uint64_t kUsualHistories = 5;
#else
constexpr std::uint64_t kUsualHistories = 40;
#endif

TEST(MembershipSimulationTest, EveryAnswerHoldsInAnyOrderOfEvents) {
  const char* only = std::getenv("SWARM_SEED");
  const char* runs = std::getenv("SWARM_RUNS");
  const std::uint64_t first = only != nullptr ? std::strtoull(only, nullptr, 10) : 1;
  std::uint64_t count = std::getenv("SWARM_SOAK") != nullptr ? 5000 : kUsualHistories;
  if (runs != nullptr) count = std::strtoull(runs, nullptr, 10);
  if (only != nullptr) count = 1;
  Tally tally;
  for (std::uint64_t seed = first; seed < first + count; ++seed)
    EXPECT_EQ(History(seed, Fault::kNone, tally).Run(), "") << "replay with SWARM_SEED=" << seed;
  for (const auto& [name, number] : tally) std::cout << name << ": " << number << "\n";
  std::vector<std::string> expected = {"InitCluster as a manager",
                                       "JoinCluster as a manager",
                                       "JoinCluster as a worker",
                                       "departures",
                                       "entries that failed",
                                       "entries that were taken back",
                                       "forced new clusters",
                                       "interruptions while plugins start",
                                       "requests that cross others",
                                       "requests while plugins start",
                                       "unlocks",
                                       "wrong keys"};
  for (const char* standing : {"outside", "locked", "entering", "a worker", "a manager"}) {
    expected.push_back(std::string("stops while ") + standing);
    expected.push_back(std::string("power cuts while ") + standing);
  }
  for (const std::string& name : expected)
    EXPECT_TRUE(count < 40 || tally[name] > 0) << name << " never happened";
}

TEST(MembershipSimulationTest, FindsPlantedFaults) {
  for (const auto& [fault, finding] :
       {std::pair{Fault::kPendingWhilePluginsStart, "the node should be outside"},
        std::pair{Fault::kRefusesWhilePluginsStart, "InitCluster failed"}}) {
    Tally unused;
    bool found = false;
    for (std::uint64_t seed = 1; seed <= 50 && !found; ++seed)
      found = History(seed, fault, unused).Run().starts_with(finding);
    EXPECT_TRUE(found) << finding;
  }
}

}  // namespace
}  // namespace swarm::nodes::membership
