#include "pool_cluster.h"

#include <gtest/gtest.h>

#include <chrono>
#include <utility>

#include "base/json.h"
#include "host_service.h"
#include "labels.h"
#include "manager_registry.h"
#include "swarmkit/v1/control.pb.h"
#include "worker_registry.h"

namespace swarm::engine_pool {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kTick = milliseconds(100);
// How long a host may keep a worker after losing its claim. A lost request for the list of engines
// times out after ten seconds, and is repeated five seconds later.
constexpr Duration kLongestOverlap = seconds(18);

class WorkerCall final : public CallContext {
 public:
  explicit WorkerCall(const std::string& node_id) : caller_(Identity{node_id, "", {}}) {}
  const std::string& method() const noexcept override { return text_; }
  Listener listener() const noexcept override { return Listener::kRemote; }
  const std::optional<Identity>& caller() const noexcept override { return caller_; }
  const std::string& remote_address() const noexcept override { return text_; }
  const Metadata& metadata() const noexcept override { return metadata_; }
  std::optional<SteadyTime> deadline() const noexcept override { return std::nullopt; }
  void OnCancel(Function<void()>) noexcept override {}
  bool cancelled() const noexcept override { return false; }

 private:
  const std::optional<Identity> caller_;
  const std::string text_;
  const Metadata metadata_;
};

class OneManager final : public ManagerSource {
 public:
  explicit OneManager(std::shared_ptr<Channel> channel) : channel_(std::move(channel)) {}
  std::shared_ptr<Channel> Select() noexcept override { return channel_; }
  void Report(const std::shared_ptr<Channel>&, bool) noexcept override {}
  void SetManagers(std::vector<Peer>) noexcept override {}

 private:
  const std::shared_ptr<Channel> channel_;
};

Access PlainAccess() { return {.tls = {}, .plain = true, .docker = {}}; }

}  // namespace

// A watch stream that reports changed records whenever its node can reach the leader.
class PoolCluster::Watch final : public ClientStream {
 public:
  explicit Watch(const Node& of) : node(of) {}
  void Send(Payload, Function<void(bool)>) noexcept override {}
  void CloseSend() noexcept override {}
  void Read(Function<void(Result<std::optional<Payload>>)> done) noexcept override {
    reader = std::move(done);
  }
  void Cancel() noexcept override {}

  const Node& node;
  std::optional<std::string> seen;
  Function<void(Result<std::optional<Payload>>)> reader;
};

class PoolCluster::NodeChannel final : public Channel {
 public:
  NodeChannel(PoolCluster& cluster, const Node& node) : cluster_(cluster), node_(node) {}

  std::shared_ptr<PendingCall> Call(std::string_view name, CallOptions options, Payload request,
                                    Function<void(Result<Payload>)> done) noexcept override {
    const auto end = [done = std::make_shared<UnaryReply>(std::move(done))](Result<Payload> got) {
      if (*done) std::exchange(*done, nullptr)(std::move(got));
    };
    cluster_.Later(options.timeout.value_or(seconds(10)),
                   [end] { end(Status(Code::kDeadlineExceeded, "no answer in time")); });
    const std::string method(name.substr(name.rfind('/') + 1));
    const auto delay = cluster_.script ? cluster_.script(method) : cluster_.Latency();
    if (!delay) return nullptr;
    const auto deliver = [&cluster = cluster_, &node = node_, method, request, end, delay] {
      if (cluster.leader_.empty()) return end(Status(Code::kUnavailable, "there is no leader"));
      if (!cluster.Delivers(node, "lost requests")) return;
      cluster.Serve(node, method, request, [&cluster, &node, end, delay](Result<Payload> reply) {
        if (!cluster.Delivers(node, "lost answers")) return;
        cluster.Later(*delay, [end, reply = std::move(reply)] { end(reply); });
      });
    };
    cluster_.Later(cluster_.script ? Duration() : cluster_.Latency(), deliver);
    return nullptr;
  }

  std::shared_ptr<ClientStream> Open(std::string_view, CallOptions) noexcept override {
    auto watch = std::make_shared<Watch>(node_);
    cluster_.watches_.push_back(watch);
    return watch;
  }

 private:
  PoolCluster& cluster_;
  const Node& node_;
};

class PoolCluster::Engines final : public Prober {
 public:
  explicit Engines(PoolCluster& cluster) : cluster_(cluster) {}
  Result<std::unique_ptr<Probe>> Open(const std::string& address, const Access&) override {
    return std::unique_ptr<Probe>(std::make_unique<One>(cluster_, address));
  }

 private:
  class One final : public Probe {
   public:
    One(PoolCluster& cluster, std::string address)
        : cluster_(cluster), address_(std::move(address)) {}
    void Ask(bool inspect, Done done) override {
      Result<std::optional<EngineInfo>> answer =
          inspect ? std::optional(EngineInfo{"id of " + address_, "name", "28"}) : std::nullopt;
      if (cluster_.unreachable_engines.contains(address_)) {
        ++cluster_.counters_["failed probes"];
        answer = Status(Code::kUnavailable, "connection refused");
      }
      cluster_.Later(cluster_.Latency(),
                     [answer, done = std::move(done)]() mutable { done(answer); });
    }

   private:
    PoolCluster& cluster_;
    const std::string address_;
  };

  PoolCluster& cluster_;
};

class PoolCluster::Workers final : public Guests {
 public:
  Workers(PoolCluster& cluster, Node& host) : cluster_(cluster), host_(host) {}

  Result<std::unique_ptr<Guest>> Start(const GuestOptions& options,
                                       GuestEvents events) noexcept override {
    const nlohmann::json config = base::ParseJson(options.config);
    const auto folder = config["node"]["state_dir"].get<std::string>();
    const std::size_t claim = std::string("/state/engines/").size();
    auto worker = std::make_shared<Worker>(Worker{
        &host_, host_.alive, config["plugins"]["executor"][0]["engine"].get<std::string>(),
        folder.substr(claim, folder.find('/', claim) - claim), options.node_id, std::move(events)});
    if (worker->node_id.empty()) worker->node_id = "node" + std::to_string(++cluster_.next_id_);
    cluster_.workers_.push_back(worker);
    return std::unique_ptr<Guest>(std::make_unique<One>(cluster_, std::move(worker)));
  }

 private:
  class One final : public Guest {
   public:
    One(PoolCluster& cluster, std::shared_ptr<Worker> worker)
        : cluster_(cluster), worker_(std::move(worker)) {}
    std::string node_id() const noexcept override { return worker_->node_id; }
    void End(bool leaves, Function<void()> done) noexcept override {
      EXPECT_FALSE(std::exchange(worker_->ending, true));
      EXPECT_FALSE(leaves && cluster_.Records().contains(worker_->address))
          << "the tasks of " << worker_->address << " are removed, but the engine stays";
      if (leaves) ++cluster_.counters_["workers that removed their tasks"];
      cluster_.Later(cluster_.Latency(), std::move(done));
    }

   private:
    PoolCluster& cluster_;
    const std::shared_ptr<Worker> worker_;
  };

  PoolCluster& cluster_;
  Node& host_;
};

PoolCluster::PoolCluster(std::uint64_t seed, Counters& counters)
    : counters_(counters),
      world_(seed),
      loop_(world_.runtime().NewLoop("network", LoopKind::kShared)) {
  world_.context().router_part = this;
  world_.AddCluster();
  world_.Write([](Transaction& tx) {
    auto kind = std::make_shared<pb::Extension>();
    kind->set_id("kind");
    kind->mutable_annotations()->set_name(kKind);
    return tx.Create(std::move(kind));
  });
  for (const char* id : {"m1", "m2", "m3", "w1", "w2"}) {
    Node& node = nodes[id] = Node{id, &sim().AddMachine(id)};
    world_.AddNode(id, [&node](pb::Node& object) {
      object.set_role(node.manager() ? pb::MANAGER : pb::WORKER);
      (*object.mutable_spec()->mutable_annotations()->mutable_labels())["swarm.engine-host"] =
          "true";
    });
    Start(node);
  }
  SetLeader("m1");
  Tick();
}

PoolCluster::~PoolCluster() {
  for (auto& [id, node] : nodes) Crash(node);
  world_.Stop();
  loop_->Stop();
}

void PoolCluster::Start(Node& node, const std::vector<std::string>& listed) {
  if (node.alive) return;
  node.alive = std::make_shared<bool>();
  Runtime& runtime = node.machine->runtime();
  node.context = std::make_unique<fakes::FakeContext>(runtime);
  node.guests = std::make_unique<Workers>(*this, node);
  NodeInfo info;
  info.node_id = node.id;
  info.state_dir = "/state";
  const Options options{listed, "", "", PlainAccess()};
  const auto channel = std::make_shared<NodeChannel>(*this, node);
  const auto make = [&](const Pool::Loops& loops,
                        EngineRegistry::Changed changed) -> std::unique_ptr<EngineRegistry> {
    if (node.manager()) {
      return std::make_unique<ManagerRegistry>(
          ManagerRegistry::Dependencies{
              loops.own, channel, {}, node.id, options, runtime.NewRandom()},
          std::move(changed));
    }
    return std::make_unique<WorkerRegistry>(
        WorkerRegistry::Dependencies{loops.own,
                                     loops.blocking,
                                     runtime,
                                     std::make_shared<OneManager>(channel),
                                     {},
                                     "/state/engines",
                                     options},
        std::move(changed));
  };
  node.pool = std::make_unique<Pool>(
      *node.context, node.manager() ? Pool::Role::kManager : Pool::Role::kWorker, info, options,
      *node.guests, std::make_unique<Engines>(*this), make);
  node.pool->Start();
}

void PoolCluster::Stop(Node& node) {
  if (!node.alive) return;
  const auto stopped = std::make_shared<bool>();
  node.pool->Stop([stopped] { *stopped = true; });
  EXPECT_TRUE(world_.Until([&] { return *stopped; })) << node.id << " does not stop";
  for (const auto& worker : RunningWorkers()) EXPECT_NE(worker->host, &node);
  Crash(node);
}

void PoolCluster::Crash(Node& node) {
  node.machine->Crash();
  node.alive.reset();
  node.pool.reset();
}

void PoolCluster::SetLeader(const std::string& id) {
  world_.Stop();
  handlers_.clear();
  leader_ = id;
  if (id.empty()) return;
  world_.Start({"engine-hosts", {Table::kResource, Table::kNode}}, [this](
                                                                       ComponentContext& context) {
    return std::make_unique<HostService>(context, world_.context(), PlainAccess(),
                                         std::make_shared<NodeChannel>(*this, nodes.at(leader_)));
  });
}

void PoolCluster::AddEngine(const std::string& address, const std::string& hosts) {
  world_.Write([&](Transaction& tx) {
    auto record = std::make_shared<pb::Resource>();
    record->set_id(address);
    record->set_kind(kKind);
    record->mutable_annotations()->set_name(address);
    SetLabel(kHosts, hosts, record.get());
    return tx.Create(std::move(record));
  });
}

void PoolCluster::ReleaseEngine(const std::string& address) {
  world_.Write([&](Transaction& tx) {
    auto record = std::make_shared<pb::Resource>(*tx.Get<pb::Resource>(address));
    Free(record.get());
    return tx.Update(std::move(record));
  });
}

void PoolCluster::RemoveEngine(const std::string& address) {
  world_.Write([&](Transaction& tx) { return tx.Remove<pb::Resource>(address); });
}

EngineRegistry::All PoolCluster::Records() {
  EngineRegistry::All all;
  const auto records = world_.view()->Find<pb::Resource>(By::All());
  for (const auto& record : *records) all[record->annotations().name()] = *record;
  return all;
}

std::string PoolCluster::WhyNotSettled() {
  const EngineRegistry::All records = Records();
  std::set<std::string> served;
  for (const auto& worker : RunningWorkers()) {
    const auto record = records.find(worker->address);
    if (record == records.end() || LabelOf(record->second, kClaim) != worker->claim ||
        LabelOf(record->second, kNode) != worker->node_id ||
        unreachable_engines.contains(worker->address)) {
      return worker->host->id + " runs a worker for " + worker->address + " that should not run";
    }
    served.insert(worker->address);
  }
  for (const auto& [address, record] : records) {
    const auto host = nodes.find(LabelOf(record, kHost));
    const bool answers = !unreachable_engines.contains(address);
    const bool good = host != nodes.end() && host->second.alive && MayHost(record, host->first) &&
                      served.contains(address) == answers &&
                      (LabelOf(record, kState) == kReady) == answers &&
                      LabelOf(record, kReason) == (answers ? "" : "connection refused");
    if (!good) return record.annotations().ShortDebugString();
  }
  return "";
}

Result<std::unique_ptr<Registration>> PoolCluster::Register(
    std::string_view method, std::shared_ptr<UnaryHandler> handler) noexcept {
  handlers_.emplace(method.substr(method.rfind('/') + 1), std::move(handler));
  return std::make_unique<Registration>();
}

Result<std::unique_ptr<Registration>> PoolCluster::Register(
    std::string_view, std::shared_ptr<StreamHandler>) noexcept {
  return Status(Code::kUnimplemented, "the leader serves no stream");
}

void PoolCluster::Later(Duration delay, Function<void()> fn) {
  const std::uint64_t id = ++next_id_;
  timers_[id] = loop_->After(delay, [this, id, fn = std::move(fn)]() mutable {
    const auto fired = timers_.extract(id);
    fn();
  });
}

// A few messages are so slow that later ones overtake them.
Duration PoolCluster::Latency() {
  Random& random = sim().random();
  return random.Between(milliseconds(1), milliseconds(random.Below(10) == 0 ? 700 : 20));
}

bool PoolCluster::Delivers(const Node& node, const char* lost) {
  if (node.partitioned) return false;
  if (static_cast<int>(sim().random().Below(100)) >= loss_percent) return true;
  ++counters_[lost];
  return false;
}

void PoolCluster::Write(TransactionFn change, UnaryReply reply) {
  world_.store().writer()->Update(std::move(change),
                                  [reply = std::move(reply)](const Result<Index>& done) mutable {
                                    done.ok() ? reply(Payload()) : reply(done.status());
                                  });
}

void PoolCluster::Serve(const Node& from, const std::string& method, const Payload& request,
                        UnaryReply reply) {
  if (const auto handler = handlers_.find(method); handler != handlers_.end()) {
    return handler->second->Handle(std::make_shared<WorkerCall>(from.id), request,
                                   std::move(reply));
  }
  if (method == "ListNodes") return reply(ListNodes());
  if (method == "CreateExtension") return reply(Status(Code::kAlreadyExists, "it exists"));
  if (method == "ListClusters") {
    pb::ListClustersResponse clusters;
    clusters.add_clusters()->mutable_root_ca()->mutable_join_tokens()->set_worker("token");
    return reply(Payload::Of(std::move(clusters)));
  }
  if (method == "ListResources") {
    pb::ListResourcesResponse list;
    for (const auto& [address, record] : Records()) *list.add_resources() = record;
    return reply(Payload::Of(std::move(list)));
  }
  Write(
      [this, method, request, caller = from.id](Transaction& tx) -> Status {
        if (method == "RemoveNode") {
          ++counters_["removed nodes"];
          return tx.Remove<pb::Node>(request.As<pb::RemoveNodeRequest>().value()->node_id());
        }
        if (method == "RemoveResource") {
          return tx.Remove<pb::Resource>(
              request.As<pb::RemoveResourceRequest>().value()->resource_id());
        }
        if (method == "CreateResource") {
          auto record = std::make_shared<pb::Resource>();
          *record->mutable_annotations() =
              request.As<pb::CreateResourceRequest>().value()->annotations();
          record->set_id(record->annotations().name());
          record->set_kind(kKind);
          if (tx.Get<pb::Resource>(record->id())) return {Code::kAlreadyExists, "it exists"};
          return tx.Create(std::move(record));
        }
        const auto update = request.As<pb::UpdateResourceRequest>().value();
        const auto before = tx.Get<pb::Resource>(update->resource_id());
        if (!before) return {Code::kNotFound, "there is no such engine"};
        auto record = std::make_shared<pb::Resource>(*before);
        *record->mutable_meta()->mutable_version() = update->resource_version();
        *record->mutable_annotations() = update->annotations();
        Status written = tx.Update(record);
        if (!written.ok()) ++counters_["refused writes"];
        for (const char* label : {kState, kReason, kEngine, kNode}) {
          if (!written.ok() || LabelOf(*before, label) == LabelOf(*record, label)) continue;
          EXPECT_EQ(LabelOf(*before, kHost), caller) << "only the host reports " << label;
        }
        return written;
      },
      std::move(reply));
}

Payload PoolCluster::ListNodes() {
  pb::ListNodesResponse list;
  for (const auto& [id, node] : nodes) {
    const Duration away = sim().Now() - node.away_since.value_or(sim().Now());
    pb::Node& out = *list.add_nodes();
    out.set_id(id);
    out.mutable_status()->set_state(away > seconds(15) ? pb::NodeStatus::DOWN
                                                       : pb::NodeStatus::READY);
    if (node.manager() && away < seconds(1)) {
      out.mutable_manager_status()->set_reachability(pb::RaftMemberStatus::REACHABLE);
    }
  }
  return Payload::Of(std::move(list));
}

std::vector<std::shared_ptr<PoolCluster::Worker>> PoolCluster::RunningWorkers() {
  std::erase_if(workers_, [](const auto& worker) { return worker.expired(); });
  std::vector<std::shared_ptr<Worker>> running;
  for (const auto& weak : workers_) {
    auto worker = weak.lock();
    if (!worker->ending && !worker->process.expired()) running.push_back(std::move(worker));
  }
  return running;
}

// Simulates watch events, the CA and the workers' sessions, and checks the invariants.
void PoolCluster::Tick() {
  Later(kTick, [this] { Tick(); });
  for (auto& [id, node] : nodes) {
    if (!node.away_since) node.away_since = sim().Now();
    if (node.alive && !node.partitioned) node.away_since.reset();
  }
  const EngineRegistry::All records = Records();
  std::string versions;
  for (const auto& [address, record] : records) {
    versions += std::to_string(record.meta().version().index()) + " ";
    const std::string node_id = LabelOf(record, kNode);
    const std::string before = std::exchange(node_ids_[address], node_id);
    EXPECT_TRUE(before.empty() || before == node_id) << address << " has lost its node";
  }
  CheckWorkers(records);
  for (const auto& weak : watches_) {
    const auto watch = weak.lock();
    if (!watch || !watch->reader || !InContact(watch->node) || watch->seen == versions) continue;
    watch->seen = versions;
    std::exchange(watch->reader, nullptr)(std::optional(Payload()));
  }
  const auto objects = world_.view()->Find<pb::Node>(By::All());
  for (const auto& node : *objects) {
    const auto state = node->certificate().status().state();
    if (state != pb::IssuanceStatus::PENDING && state != pb::IssuanceStatus::RENEW) continue;
    Write([node](Transaction& tx) {
      auto issued = std::make_shared<pb::Node>(*node);
      issued->mutable_certificate()->mutable_status()->set_state(pb::IssuanceStatus::ISSUED);
      return tx.Update(std::move(issued));
    });
  }
}

void PoolCluster::CheckWorkers(const EngineRegistry::All& records) {
  std::set<std::string> acting;
  for (const auto& worker : RunningWorkers()) {
    const auto record = records.find(worker->address);
    const Node& host = *worker->host;
    const bool claimed =
        record != records.end() && LabelOf(record->second, kClaim) == worker->claim;
    if (claimed) {
      EXPECT_EQ(LabelOf(record->second, kHost), host.id);
      EXPECT_TRUE(acting.insert(worker->address).second) << worker->address << " has two workers";
    } else if (InContact(host) && loss_percent == 0) {
      worker->superseded += kTick;
      EXPECT_NE(worker->superseded, kLongestOverlap)
          << host.id << " keeps its worker for " << worker->address << " without a claim";
    } else {
      worker->superseded = {};
      if (host.partitioned) ++counters_["ticks of cut-off workers without a claim"];
    }
    if (!worker->events.ready || !InContact(host)) continue;
    Write([id = worker->node_id](Transaction& tx) {
      auto node = std::make_shared<pb::Node>();
      node->set_id(id);
      return tx.Get<pb::Node>(id) ? Status::Ok() : tx.Create(std::move(node));
    });
    std::exchange(worker->events.ready, nullptr)();
    const std::string before = std::exchange(hosts_[worker->address], host.id);
    if (before.empty() || before == host.id) continue;
    ++counters_[std::string("take-overs from a ") +
                (nodes.at(before).manager() ? "manager" : "worker") + " by a " +
                (host.manager() ? "manager" : "worker")];
  }
}

}  // namespace swarm::engine_pool
