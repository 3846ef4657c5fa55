#include "agent_unit.h"

#include <unistd.h>

#include <utility>

#include "core.h"
#include "swarm/gateway.h"
#include "swarm/network.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/local_volumes.calls.h"

namespace swarm::agent {

Result<std::unique_ptr<Instance>> AgentUnit::Create(InstanceContext& context) {
  auto* parameters = dynamic_cast<const AgentParameters*>(context.parameters());
  if (!parameters) return Status(Code::kInvalidArgument, "the agent was given no parameters");
  if (!parameters->managers) return Status(Code::kInvalidArgument, "the agent knows no managers");
  if (parameters->executors.empty()) {
    return Status(Code::kInvalidArgument, "the agent has no executor");
  }
  SWARM_ASSIGN_OR_RETURN(auto plugins, CsiPlugins::Dial(context));
  if (!plugins.empty() && parameters->state_dir.empty()) {
    return Status(Code::kInvalidArgument, "csi_plugins: this agent has no folder for volumes");
  }
  return std::unique_ptr<Instance>(
      std::make_unique<AgentUnit>(context, *parameters, std::move(plugins)));
}

AgentUnit::AgentUnit(InstanceContext& context, const AgentParameters& parameters,
                     CsiPlugins::ByName plugins)
    : context_(context),
      parameters_(parameters),
      loop_(context.runtime().NewLoop("agent", LoopKind::kShared)) {
  // Agents without networks speak for other machines, or can connect no container.
  auto* observer = parameters.networks ? context.Find<attachment::TaskObserver>() : nullptr;
  const auto dial = [&context](const Peer& manager) {
    DialOptions options;
    options.server_name = "swarm-manager";
    return context.network().Dial(manager.address, std::move(options));
  };
  Gateway* const gateway = FindGateway(context);
  own_machine_ = gateway != nullptr && gateway->guests() != nullptr;
  std::vector<own_tasks::Departure*> departures;
  if (own_machine_) {
    for (void* provider : context.FindAll(own_tasks::Departure::kRole)) {
      departures.push_back(static_cast<own_tasks::Departure*>(provider));
    }
  }
  // A simulated machine has no /proc, and must not depend on the real one's free space.
  const bool keeps_output = own_machine_ && !parameters.state_dir.empty() &&
                            context.runtime().files().Exists("/proc/self");
  core_ = std::make_shared<Core>(Core::Parts{
      *loop_, loop_, context_.runtime(), context_.logger().With("node.id", parameters.node_id),
      Options::From(context_.settings()), parameters_, std::move(plugins), FindMetrics(context),
      observer, dial, own_machine_,
      own_machine_ ? std::make_shared<NodeMonitor>(context, parameters, loop_) : nullptr,
      own_machine_ ? dynamic_cast<OwnTasksUnit*>(context.Find<own_tasks::OwnTasks>()) : nullptr,
      std::move(departures), own_machine_ ? context.Find<base::NodePlugins>() : nullptr,
      keeps_output
          ? std::make_unique<OutputArchive>(context, parameters.state_dir + "/output", loop_)
          : nullptr,
      own_machine_ ? std::make_shared<ManagerSearch>(context, parameters, *gateway) : nullptr,
      own_machine_ && geteuid() == 0 ? context.Find<images::Images>() : nullptr});
}

AgentUnit::~AgentUnit() { loop_->Stop(); }

Status AgentUnit::ServeOwnVolumes() {
  if (!own_machine_ || own_volumes_) return Status::Ok();
  const auto list = [core = core_.get()](const auto& /*context*/, const auto& /*request*/,
                                         UnaryReply reply) {
    NodeVolumeRequest request;
    request.set_action(NodeVolumeRequest::LIST);
    request.set_fresh_sizes(true);
    core->ServeVolumes(
        request, [reply = std::move(reply)](const Result<VolumeAnswer>& answer) mutable {
          if (!answer.ok()) return reply(answer.status());
          ::swarmd::v1::NodeVolumeResponse response;
          response.mutable_volumes()->Add(answer->volumes.begin(), answer->volumes.end());
          reply(Payload::Of(std::move(response)));
        });
  };
  SWARM_ASSIGN_OR_RETURN(own_volumes_,
                         RegisterMethod(context_.router(), swarmd::v1::OwnVolumes::kListOwnVolumes,
                                        Bind(loop_, std::weak_ptr(core_), list)));
  return Status::Ok();
}

void AgentUnit::Start(Function<void(Status)> done) noexcept {
  if (const Status served = ServeOwnVolumes(); !served.ok()) return done(served);
  loop_->Post([core = core_, done = std::move(done)]() mutable { core->Start(std::move(done)); });
}

void AgentUnit::Stop(Function<void()> done) noexcept {
  own_volumes_.reset();
  loop_->Post([core = core_, done = std::move(done)]() mutable { core->Stop(std::move(done)); });
}

void AgentUnit::Leave(Function<void(Status)> done) noexcept {
  loop_->Post([core = core_, done = std::move(done)]() mutable { core->Leave(std::move(done)); });
}

void AgentUnit::StopTasks(Function<void(Duration)> begun, Function<void()> done) noexcept {
  loop_->Post([core = core_, begun = std::move(begun), done = std::move(done)]() mutable {
    core->StopTasks(std::move(begun), std::move(done));
  });
}

void AgentUnit::SetTlsInfo(pb::NodeTLSInfo info) noexcept {
  loop_->Post(
      [core = core_, info = std::move(info)]() mutable { core->SetTlsInfo(std::move(info)); });
}

}  // namespace swarm::agent
