#include "nodes.h"

#include <gtest/gtest.h>
#include <spdlog/logger.h>
#include <spdlog/sinks/ostream_sink.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <utility>

#include "base/log.h"
#include "config/config.h"
#include "standard/standard_set.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_raft, swarm_plugin_store,
    swarm_plugin_proxy_raft, swarm_plugin_dispatcher, swarm_plugin_ca, swarm_plugin_agent,
    swarm_plugin_executor_sim, swarm_plugin_controlapi, swarm_plugin_orchestrator,
    swarm_plugin_scheduler, swarm_plugin_allocator, swarm_plugin_rolemanager;

namespace swarm::nodes {
namespace {

using std::chrono::seconds;

constexpr Duration kRestartPause = seconds(5);
constexpr Duration kAnswerTime = seconds(30);

std::string SocketOf(int at) { return "/run/" + NameOf(at) + ".sock"; }

// Only the plugins that every cluster needs, so that thousands of clusters can be simulated.
constexpr const char* kPlugins = R"(
plugins:
  consensus: {use: raft, segment_bytes: 1MiB, zero_ahead_bytes: 0}
  store: {use: store}
  proxy: {use: proxy-raft}
  dispatcher: {use: dispatcher}
  ca: {use: ca}
  agent: {use: agent}
  network: {use: none}
  control: [{use: controlapi}]
  components: [{use: orchestrator}, {use: scheduler}, {use: allocator}, {use: rolemanager})";

}  // namespace

std::string NameOf(int at) { return "m" + std::to_string(at + 1); }
std::string AddressOf(int at) { return NameOf(at) + ":4242"; }

Nodes::Nodes(std::uint64_t seed, int count)
    : simulation_(seed),
      network_(simulation_),
      machines_(static_cast<std::size_t>(count)),
      client_(simulation_.AddMachine("client")) {
  for (const auto* descriptor :
       {&swarm_plugin_raft, &swarm_plugin_store, &swarm_plugin_proxy_raft, &swarm_plugin_dispatcher,
        &swarm_plugin_ca, &swarm_plugin_agent, &swarm_plugin_executor_sim, &swarm_plugin_controlapi,
        &swarm_plugin_orchestrator, &swarm_plugin_scheduler, &swarm_plugin_allocator,
        &swarm_plugin_rolemanager}) {
    const Status added = registry_.Add(*descriptor);
    EXPECT_TRUE(added.ok()) << added;
  }
  for (int at = 0; at < count; ++at) machine(at).host = &simulation_.AddMachine(NameOf(at));
  client_network_ = network_.network().Attach(client_, std::nullopt);
}

Nodes::~Nodes() {
  for (int at = 0; at < size(); ++at) PowerOff(at);
}

void Nodes::UsePlugins(std::string executor, std::string more_components,
                       const std::vector<const PluginDescriptor*>& descriptors) {
  executor_ = std::move(executor);
  more_components_ = std::move(more_components);
  for (const auto* descriptor : descriptors) EXPECT_EQ(registry_.Add(*descriptor), Status::Ok());
}

void Nodes::PowerOn(int at) {
  if (std::exchange(machine(at).on, true)) return;
  StartProcess(at);
}

void Nodes::PowerOff(int at) {
  if (!std::exchange(machine(at).on, false)) return;
  machine(at).host->Crash();
  EndProcess(at);
}

void Nodes::Terminate(int at) {
  if (!machine(at).process) return;
  EXPECT_TRUE(machine(at).process->node->Stop().ok());
}

void Nodes::StopAll() {
  for (int at = 0; at < size(); ++at) {
    const auto process = machine(at).process;
    if (!process) continue;
    machine(at).on = false;
    EXPECT_TRUE(process->node->Stop().ok());
    EXPECT_TRUE(simulation_.RunUntil([&] { return process->closed; }, 4 * kAnswerTime));
    EndProcess(at);
  }
}

void Nodes::StartProcess(int at) {
  VirtualMachine& here = machine(at);
  const std::string text =
      kPlugins + more_components_ + "]\n  executor: [{use: " + executor_ + ", default: true}]\n";
  auto loaded = config::Load(
      text, NameOf(at) + ".yaml", {},
      [this](std::string_view name, const std::vector<std::string>& path) {
        return registry_.Load(name, path);
      },
      standard::Plugins());
  for (const std::string& error : loaded.errors) ADD_FAILURE() << error;
  config::NodeConfig& config = loaded.config;
  config.node.hostname = NameOf(at);
  config.node.state_dir = "/state";
  config.listen.remote = config.listen.advertise = AddressOf(at);
  config.listen.control.socket = SocketOf(at);
  if (here.change) here.change(config);
  auto process = std::make_shared<Process>();
  process->network = network_.Attach(*here.host, [weak = std::weak_ptr(process)] {
    const auto living = weak.lock();
    return living ? living->credentials : nullptr;
  });
  node::NodeSetup setup;
  setup.config = std::move(loaded.config);
  setup.runtime = &here.host->runtime();
  setup.network = process->network.get();
  setup.listeners = network_.MakeListeners(*here.host);
  if (keeps_logs_) {
    setup.logger = Logger(std::make_shared<spdlog::logger>(
        "text", std::make_shared<spdlog::sinks::ostream_sink_st>(here.log)));
  }
  // SWARM_LOG shows the nodes' logs, for debugging a failing seed.
  if (!keeps_logs_ && std::getenv("SWARM_LOG") != nullptr)
    setup.logger = MakeLogger({LogLevel::kDebug, LogFormat::kText}).With("machine", NameOf(at));
  setup.on_ready = [this, at] { machine(at).ready = true; };
  setup.on_credentials = [raw = process.get()](auto now) { raw->credentials = std::move(now); };
  setup.on_left = [raw = process.get()] { raw->left = true; };
  setup.on_closed = [this, at, raw = process.get()](const Status& why) {
    raw->closed = true;
    machine(at).exit_error = why.message();
  };
  ++here.starts;
  auto made = node::Node::Make(std::move(setup));
  ASSERT_TRUE(made.ok()) << made.status();
  process->node = std::move(*made);
  here.process = std::move(process);
  EXPECT_TRUE(here.process->node->Start().ok());
}

void Nodes::EndProcess(int at) {
  VirtualMachine& here = machine(at);
  here.ready = false;
  if (!here.process) return;
  if (!here.process->closed) {
    static auto* const graveyard = new std::vector<std::shared_ptr<Process>>;
    graveyard->push_back(here.process);
  }
  here.process.reset();
}

void Nodes::ReapAndRestart() {
  for (int at = 0; at < size(); ++at) {
    VirtualMachine& here = machine(at);
    if (here.on && here.process && here.process->closed) {
      here.start_again = simulation_.Now() + (here.process->left ? Duration() : kRestartPause);
      EndProcess(at);
    }
    if (here.on && !here.process && simulation_.Now() >= here.start_again) StartProcess(at);
  }
}

bool Nodes::RunUntil(const std::function<bool()>& condition, Duration limit) {
  const SteadyTime end = simulation_.Now() + limit;
  // Run in steps, so that a restart's pause also ends when nothing else happens.
  while (simulation_.Now() < end) {
    bool found = false;
    const auto has_left = [](const VirtualMachine& here) {
      return here.on && here.process && here.process->left && here.process->closed;
    };
    simulation_.RunUntil(
        [&] {
          found = condition();
          return found || std::ranges::any_of(machines_, has_left);
        },
        seconds(1));
    if (found) return true;
    ReapAndRestart();
  }
  return false;
}

Result<std::shared_ptr<Channel>> Nodes::Dial(int at) {
  return client_network_->Dial(ControlAddress(SocketOf(at)), {});
}

Result<Payload> Nodes::Call(int at, const std::string& method, Payload request) {
  SWARM_ASSIGN_OR_RETURN(const auto channel, Dial(at));
  CallOptions options;
  options.timeout = kAnswerTime;
  std::optional<Result<Payload>> answer;
  channel->Call(method.starts_with('/') ? method : "/docker.swarmkit.v1.Control/" + method,
                std::move(options), std::move(request),
                [&answer](Result<Payload> got) { answer = std::move(got); });
  if (!RunUntil([&answer] { return answer.has_value(); }, 2 * kAnswerTime))
    return Status(Code::kDeadlineExceeded, "no answer at all");
  return *std::move(answer);
}

}  // namespace swarm::nodes
