#include "agents.h"

#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

// These paths are relative, because the two linked plugins may have headers of the same name.
#include "../../../plugins/agent/src/agent_unit.h"
#include "../../../plugins/agent/src/options.h"
#include "../../../plugins/executor-sim/src/sim_executor.h"
#include "../../support/calls.h"
#include "fakes/instance_context.h"
#include "rpc/network.h"
#include "runtime/production.h"

namespace swarm::bench {
namespace {

class CountingExecutor final : public Executor {
 public:
  CountingExecutor(Runtime& runtime, executor_sim::SimOptions options, AgentCounters& counters)
      : sim_(runtime, Logger(), std::move(options)), counters_(counters) {}

  void Describe(Function<void(Result<pb::NodeDescription>)> done) noexcept override {
    sim_.Describe(std::move(done));
  }
  void Configure(const pb::Node& node) noexcept override { sim_.Configure(node); }
  void SetNetworkKeys(const std::vector<pb::EncryptionKey>& keys) noexcept override {
    sim_.SetNetworkKeys(keys);
  }
  Result<std::unique_ptr<Controller>> NewController(
      const pb::Task& task, std::shared_ptr<const Dependencies> dependencies) noexcept override {
    for (std::size_t i = 0; i < kImages.size(); ++i) {
      if (task.spec().container().image() == kImages[i]) ++counters_.tasks_received[i];
    }
    return sim_.NewController(task, std::move(dependencies));
  }

 private:
  executor_sim::SimExecutor sim_;
  AgentCounters& counters_;
};

// Limits concurrent connection attempts; further agents back off. A real node has its own CPU for
// its handshake and its first assignments. Here thousands of agents share a few threads, and would
// all be stuck in those threads' queues.
constexpr int kMaxConcurrentDials = 12;
std::atomic<int> dialling = 0;

// Plays the part of a node's core for one agent. Like the core, it dials again for each session.
class NodeCore final : public ManagerSource, public AgentEvents {
 public:
  NodeCore(Network& network, std::string address, AgentCounters& counters)
      : network_(network), address_(std::move(address)), counters_(counters) {}

  std::shared_ptr<Channel> Select() noexcept override {
    if (dialling >= kMaxConcurrentDials) return nullptr;
    if (!std::exchange(dialling_, true)) ++dialling;
    DialOptions options;
    options.server_name = "swarm-manager";
    auto channel = network_.Dial(address_, std::move(options));
    return channel.ok() ? *channel : nullptr;
  }
  void Report(const std::shared_ptr<Channel>&, bool) noexcept override {}
  void SetManagers(std::vector<Peer>) noexcept override {}

  void OnSession() noexcept override {
    EndDialling();
    if (!std::exchange(in_session_, true)) ++counters_.in_session;
    ++counters_.sessions_opened;
  }
  void OnSessionEnd(const Status&) noexcept override {
    EndDialling();
    if (std::exchange(in_session_, false)) --counters_.in_session;
  }
  void OnNode(const pb::Node&) noexcept override {}
  void OnRootCa(const std::string&) noexcept override {}

 private:
  void EndDialling() {
    if (std::exchange(dialling_, false)) --dialling;
  }

  Network& network_;
  const std::string address_;
  AgentCounters& counters_;
  bool dialling_ = false;
  bool in_session_ = false;
};

struct SimulatedNode {
  std::unique_ptr<Network> network;
  std::unique_ptr<CountingExecutor> executor;
  AgentParameters parameters;
  std::unique_ptr<fakes::FakeContext> context;
  std::unique_ptr<Instance> agent;
};

}  // namespace

Result<AgentCounters*> AgentCounters::Map(int descriptor) {
  void* memory =
      ftruncate(descriptor, sizeof(AgentCounters)) != 0
          ? MAP_FAILED
          : mmap(nullptr, sizeof(AgentCounters), PROT_READ | PROT_WRITE, MAP_SHARED, descriptor, 0);
  if (memory != MAP_FAILED) return static_cast<AgentCounters*>(memory);
  return Status(Code::kInternal, std::string("cannot share counters: ") + std::strerror(errno));
}

Status RunAgents(const AgentGroup& group) {
  SWARM_ASSIGN_OR_RETURN(AgentCounters * counters, AgentCounters::Map(kCountersDescriptor));
  // Use several threads. With only one, each step of a task would wait behind the other agents that
  // are reconnecting.
  const auto runtime = MakeRuntime({.threads = 4});
  rpc::NetworkOptions options;
  options.io = rpc::MakeIoThread();
  SWARM_ASSIGN_OR_RETURN(const auto authority, rpc::MakeNetwork(options)->Dial(group.address, {}));
  executor_sim::SimOptions machine;
  machine.labels[kGroupLabel] = group.group_label;
  std::deque<SimulatedNode> nodes;
  while (std::ssize(nodes) < group.count) {
    SWARM_ASSIGN_OR_RETURN(const Admitted admitted,
                           Admit(*authority, group.token, group.roots_pem));
    SimulatedNode& node = nodes.emplace_back();
    options.credentials = [credentials = admitted.credentials] { return credentials; };
    node.network = rpc::MakeNetwork(options);
    node.executor = std::make_unique<CountingExecutor>(*runtime, machine, *counters);
    const auto core = std::make_shared<NodeCore>(*node.network, group.address, *counters);
    node.parameters.node_id = admitted.node_id;
    node.parameters.hostname = admitted.node_id;
    node.parameters.tls_info.set_trust_root(group.roots_pem);
    node.parameters.managers = core;
    node.parameters.events = core;
    node.parameters.executors = {{"sim", node.executor.get()}};
    node.context = std::make_unique<fakes::FakeContext>(*runtime);
    node.context->values = fakes::SettingReader::Read({agent::kSettings, agent::kSettingCount});
    node.context->instance_parameters = &node.parameters;
    node.context->network_part = node.network.get();
    SWARM_ASSIGN_OR_RETURN(node.agent, agent::AgentUnit::Create(*node.context));
    node.agent->Start([](const Status&) {});
  }
  while (true) pause();
}

}  // namespace swarm::bench
