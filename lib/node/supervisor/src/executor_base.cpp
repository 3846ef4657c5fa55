#include "supervisor/executor_base.h"

#include <utility>

#include "conditions/task_notes.h"
#include "supervisor/machine.h"
#include "supervisor/process_controller.h"

namespace swarm::supervisor {
namespace {

void TakeParameters(const InstanceContext& context, ProcessOptions* options) {
  const auto* given = dynamic_cast<const ExecutorParameters*>(context.parameters());
  if (!given) return;
  // Leave the hostname empty if it equals the machine's. It is then read from the machine each
  // time, so the node notices when the machine is renamed.
  if (options->hostname.empty() && given->hostname != MachineName()) {
    options->hostname = given->hostname;
  }
  if (options->rules.state_dir.empty()) options->rules.state_dir = given->state_dir;
  options->rules.networks = given->networks;
}

}  // namespace

Result<ProcessOptions> ReadOptions(InstanceContext& context, const std::string& plugin) {
  const Settings& settings = context.settings();
  ProcessOptions options;
  options.hostname = settings.GetString("hostname");
  options.helper = settings.GetString("helper");
  options.labels = settings.GetStringMap("labels");
  options.cpus = settings.GetInteger("cpus");
  options.memory = settings.GetInteger("memory");
  options.orphans_after = settings.GetDuration("orphans_after");
  options.helper_timeout = settings.GetDuration("helper_timeout");
  if (options.helper_timeout > Duration::zero() &&
      options.helper_timeout < std::chrono::seconds(5)) {
    return Status(Code::kInvalidArgument,
                  "helper_timeout of " + plugin +
                      " would kill healthy tasks; set 5s or more, or 0 for never");
  }
  options.node_conditions = context.Find<conditions::Registry>();
  auto& rules = options.rules;
  rules.state_dir = settings.GetString("state_dir");
  rules.no_new_privileges = settings.GetBool("no_new_privileges");
  rules.output_size = settings.GetInteger("log_file_size");
  rules.output_files = settings.GetInteger("log_files");
  rules.cgroup_parent = settings.GetString("cgroup_parent");
  rules.run_unlimited = settings.GetString("unenforced_limits") == "run";
  auto capabilities = ParseCapabilities(settings.GetStringList("capabilities"));
  if (!capabilities.ok()) return capabilities.status().WithContext("setting capabilities");
  rules.capabilities = *capabilities;
  TakeParameters(context, &options);
  if (rules.state_dir.empty()) {
    return Status(Code::kFailedPrecondition,
                  plugin + " has no folder for its files; set state_dir");
  }
  return options;
}

ExecutorBase::ExecutorBase(const std::string& name, Runtime& runtime, const Logger& logger,
                           ProcessOptions options)
    : name_(name),
      options_(std::move(options)),
      logger_(logger.ForModule("executor-" + name)),
      core_(std::make_shared<ProcessCore>(runtime, logger_, options_.rules, options_.orphans_after,
                                          options_.helper_timeout, options_.node_conditions)) {}

ExecutorBase::~ExecutorBase() = default;

void ExecutorBase::Start(Function<void(Status)> done) noexcept {
  done(core_->Start(options_.helper, [this](const std::string& id) { return ControlOrphan(id); }));
}

void ExecutorBase::Stop(Function<void()> done) noexcept {
  core_->Stop();
  done();
}

void ExecutorBase::Describe(Function<void(Result<pb::NodeDescription>)> done) noexcept {
  pb::NodeDescription out = DescribeMachine(options_.hostname, options_.cpus, options_.memory);
  auto* engine = out.mutable_engine();
  engine->set_engine_version(name_);
  engine->mutable_labels()->insert(options_.labels.begin(), options_.labels.end());
  // The scheduler checks these plugins before it places a task here. Sorted by type, then name.
  for (const auto& [type, name] : {std::pair{"Log", "json-file"},
                                   {"Log", "local"},
                                   {"Log", "none"},
                                   {"Network", "host"},
                                   {"Volume", "local"}}) {
    auto* plugin = engine->add_plugins();
    plugin->set_type(type);
    plugin->set_name(name);
  }
  AddToDescription(&out);
  done(std::move(out));
}

void ExecutorBase::Configure(const pb::Node& node) noexcept {
  logger_.Debug("node configured", {{"node.id", node.id()}});
}

Result<std::unique_ptr<Controller>> ExecutorBase::NewController(
    const pb::Task& task, std::shared_ptr<const Dependencies> dependencies) noexcept {
  const std::string& id = task.id();
  if (id.empty() || id.contains('/') || id.front() == '.') {
    return Status(Code::kInvalidArgument, "\"" + id + "\" is not a task id");
  }
  // This runs before any operation of the task or its successor, and before the next volume list.
  if (conditions::SlotVolumesOf(task) == conditions::SlotVolumes::kAdopt) {
    core_->loop()->Post([this, task = task] {
      const Status adopted =
          core_->volume_folders().AdoptAnonymousVolumes(task, PlannedMounts(task));
      if (adopted.ok()) return;
      logger_.Warn("A task's volumes cannot be given to its slot yet",
                   {{"task.id", task.id()}, {"error", adopted.message()}});
    });
  }
  auto controller = Control(task, std::move(dependencies));
  if (controller.ok()) return std::unique_ptr<Controller>(*std::move(controller));
  // The refused task may still run from before a change of the node's settings. Stop and remove it,
  // because the agent will report it as failed.
  core_->Dismiss(id);
  return controller.status();
}

void ExecutorBase::SetNetworkKeys(const std::vector<pb::EncryptionKey>&) noexcept {
  // There is nothing to do, because the node's networks get the keys directly from the agent.
}

}  // namespace swarm::supervisor
