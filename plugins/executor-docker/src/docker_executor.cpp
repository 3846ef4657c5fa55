#include "docker_executor.h"

#include <set>
#include <utility>

#include "companion/program.h"
#include "docker_controller.h"
#include "networking.h"
#include "privileges/docker_socket.h"
#include "registry/node_settings.h"
#include "spec_check.h"

namespace swarm::executor_docker {
namespace {

std::string WhyNoNetworks(const DockerOptions& options, const EngineMachine& machine) {
  if (!options.engine.address.local()) {
    return "the engine " + options.engine.address.text +
           " must run on the node's machine and be reached by a Unix socket";
  }
  if (!machine.payloads) return "the setting payload_dir must name a folder";
  if (machine.gate.empty()) return "the executable swarm-gate is missing";
  return "";
}

}  // namespace

Connect ConnectTo(Runtime& runtime, engine::ClientOptions options) {
  return [&runtime, options = std::move(options)]() -> Result<Connection> {
    Connection out;
    SWARM_ASSIGN_OR_RETURN(out.reactor, engine::Reactor::Make(runtime));
    SWARM_ASSIGN_OR_RETURN(out.client, out.reactor->NewClient(options));
    return out;
  };
}

Result<std::unique_ptr<DockerExecutor>> DockerExecutor::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(DockerOptions options, OptionsFromSettings(context.settings()));
  SWARM_ASSIGN_OR_RETURN(Allowance allowance,
                         Allowance::Parse(context.settings().GetStringList("allow")));
  EngineMachine machine;
  if (options.engine.address.local() && !options.payload_dir.empty()) {
    machine.payloads = MakePayloadStore(options.payload_dir);
  }
  if (options.engine.address.local())
    machine.docker_socket = privileges::DockerSocketForTasks(context);
  const auto* given = dynamic_cast<const ExecutorParameters*>(context.parameters());
  if (given) {
    machine.networks = given->networks;
    machine.state_dir = given->state_dir;
  }
  machine.archives = context.Find<images::Archives>();
  machine.registries = context.Find<registry::NodeSettings>();
  const std::string& configured = context.settings().GetString("gate");
  const auto gate =
      companion::FindProgram(context.runtime().files(), "swarm-gate", configured, "gate");
  if (gate.ok()) {
    machine.gate = *gate;
  } else if (!configured.empty() || (machine.networks && machine.payloads)) {
    return gate.status();
  }
  Connect connect = ConnectTo(context.runtime(), options.engine);
  return std::make_unique<DockerExecutor>(context.runtime(), context.logger(), std::move(options),
                                          std::move(connect), std::move(machine),
                                          std::move(allowance));
}

DockerExecutor::DockerExecutor(Runtime& runtime, Logger logger, DockerOptions options,
                               Connect connect, EngineMachine machine, Allowance allowance)
    : allowance_(std::move(allowance)),
      networks_(machine.networks),
      no_networks_(WhyNoNetworks(options, machine)),
      connect_(std::move(connect)) {
  Logger log = logger.ForModule("executor-docker").With("engine", options.engine.address.text);
  core_ = std::make_shared<Core>(
      Core::Parts{runtime, std::move(log), std::move(options), std::move(machine)});
}

DockerExecutor::~DockerExecutor() {
  Stop([] {});
}

void DockerExecutor::Start(Function<void(Status)> done) noexcept {
  auto connection = connect_();
  if (!connection.ok()) return done(connection.status());
  connection_ = *std::move(connection);
  // An engine that is away is waited for, not a reason to stop.
  core_->Start(*connection_.client);
  done({});
}

void DockerExecutor::Stop(Function<void()> done) noexcept {
  core_->Stop();
  if (connection_.client) connection_.client->Stop();
  done();
}

void DockerExecutor::Describe(Function<void(Result<pb::NodeDescription>)> done) noexcept {
  auto with_allowance = [allowance = allowance_,
                         done = std::move(done)](Result<pb::NodeDescription> described) mutable {
    if (described.ok()) allowance.Describe(&*described);
    done(std::move(described));
  };
  core_->loop()->Post([core = core_, done = std::move(with_allowance)]() mutable {
    core->Describe(std::move(done));
  });
}

void DockerExecutor::Configure(const pb::Node& node) noexcept {
  core_->loop()->Post([core = core_, id = node.id()] { core->SetNode(id); });
}

Result<std::unique_ptr<Controller>> DockerExecutor::NewController(
    const pb::Task& task, std::shared_ptr<const Dependencies> dependencies) noexcept {
  SWARM_RETURN_IF_ERROR(CheckTask(task));
  SWARM_RETURN_IF_ERROR(allowance_.Check(task));
  SWARM_RETURN_IF_ERROR(CheckNetworks(task));
  auto handle = std::make_shared<Handle>(core_->scope(), std::make_shared<const pb::Task>(task),
                                         std::move(dependencies));
  core_->loop()->Post([core = core_, handle] { core->Add(handle); });
  return std::unique_ptr<Controller>(std::make_unique<DockerController>(core_, std::move(handle)));
}

Status DockerExecutor::CheckNetworks(const pb::Task& task) const {
  if (!networks_ || !networks_->Carries(task)) return {};
  if (!no_networks_.empty()) {
    return {Code::kFailedPrecondition,
            "the node cannot connect the task's container to its networks: " + no_networks_};
  }
  for (const TaskNetwork& network : NetworksBeside(*networks_, task)) {
    if (network.name != "host") continue;
    return {
        Code::kInvalidArgument,
        "a container on the network host cannot have networks or published ports of the cluster; "
        "remove either the network host or the other networks and ports from its service"};
  }
  return {};
}

void DockerExecutor::SetNetworkKeys(const std::vector<pb::EncryptionKey>&) noexcept {
  // The engine's own networks are not encrypted by us.
}

void DockerExecutor::Retain(std::vector<std::string> tasks) noexcept {
  std::set<std::string> set(std::make_move_iterator(tasks.begin()),
                            std::make_move_iterator(tasks.end()));
  core_->loop()->Post(
      [core = core_, set = std::move(set)]() mutable { core->Retain(std::move(set)); });
}

}  // namespace swarm::executor_docker
