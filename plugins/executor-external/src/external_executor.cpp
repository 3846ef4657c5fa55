#include "external_executor.h"

#include <sys/un.h>

#include <cstdlib>
#include <filesystem>
#include <map>
#include <utility>

#include "conditions/node_report.h"
#include "conditions/task_notes.h"
#include "external_controller.h"
#include "plugins_service.h"
#include "supervisor/machine.h"

namespace swarm::executor_external {
namespace {

// Returns the executor's name, which the node passes only as part of its folder's name.
std::string NameIn(const std::string& state_dir) {
  constexpr std::string_view kPrefix = "/executor-";
  const std::size_t at = state_dir.rfind(kPrefix);
  return at == std::string::npos ? "external" : state_dir.substr(at + kPrefix.size());
}

// Passes on only a few of swarmd's variables. The others may hold tokens, or give access to
// swarmd's service manager.
std::vector<std::string> ProgramEnvironment(std::map<std::string, std::string> variables) {
  for (const char* name : {"PATH", "HOME", "LANG", "TMPDIR"}) {
    if (const char* value = std::getenv(name)) variables.emplace(name, value);
  }
  std::vector<std::string> entries;
  entries.reserve(variables.size());
  for (const auto& [name, value] : variables) entries.push_back((name + "=").append(value));
  return entries;
}

}  // namespace

Result<std::unique_ptr<ExternalExecutor>> ExternalExecutor::Create(InstanceContext& context) {
  const auto* given = dynamic_cast<const ExecutorParameters*>(context.parameters());
  if (given == nullptr) return Status(Code::kFailedPrecondition, "it has no parameters");
  const Settings& settings = context.settings();
  ProgramOptions options;
  options.name = NameIn(given->state_dir);
  options.command = settings.GetStringList("command");
  if (options.command.empty() || options.command.front().empty()) {
    return Status(Code::kInvalidArgument,
                  "setting command is empty; name the program, as in [/usr/local/bin/my-executor]");
  }
  options.environment = ProgramEnvironment(settings.GetStringMap("environment"));
  options.timeout = settings.GetDuration("timeout");
  options.start_timeout = settings.GetDuration("start_timeout");
  const std::string& folder = settings.GetString("state_dir");
  std::error_code error;
  options.folder = std::filesystem::absolute(folder.empty() ? given->state_dir : folder, error);
  if (error) return Status(Code::kInvalidArgument, "its state folder: " + error.message());
  if (options.socket().size() >= sizeof(sockaddr_un::sun_path)) {
    return Status(Code::kInvalidArgument,
                  "the path " + options.socket() +
                      " is too long for a socket; set the executor's state_dir to a shorter one");
  }
  return std::make_unique<ExternalExecutor>(context, std::move(options), *given);
}

ExternalExecutor::ExternalExecutor(InstanceContext& context, ProgramOptions options,
                                   const ExecutorParameters& given)
    : context_(context),
      hostname_(given.hostname),
      log_(context.logger().ForModule("executor-external").With("executor", options.name)),
      program_(std::make_shared<Program>(context.runtime(), context.network(), log_,
                                         std::move(options))),
      resources_(std::make_shared<TaskResources>(context.runtime(), log_,
                                                 program_->options().folder, given.networks,
                                                 context.Find<images::Images>())),
      tasks_(std::make_shared<KnownTasks>(program_, resources_, log_)) {}

ExternalExecutor::~ExternalExecutor() {
  program_->loop()->Stop();
  resources_->Stop();
}

void ExternalExecutor::Start(Function<void(Status)> done) noexcept {
  program_->loop()->Post(
      [this] { program_->Start([this](const wire::TaskList& list) { OnReady(list); }); });
  for (void* programs : context_.FindAll(Programs::kRole)) {
    static_cast<Programs*>(programs)->Add(program_);
  }
  done(Status::Ok());
}

void ExternalExecutor::OnReady(const wire::TaskList& list) {
  const bool uses_volumes = Applies(program_->description(), "volumes");
  // Ignore a failure here. The first task with a volume will fail and report the reason.
  if (uses_volumes) {
    (void)context_.runtime().files().CreateDirectory(program_->options().folder + "/volumes", 0700);
  }
  uses_volumes_ = uses_volumes;
  described_ = true;
  tasks_->Replace(list);
}

Result<bool> ExternalExecutor::UsesNodeVolumes() const noexcept {
  if (described_) return uses_volumes_.load();
  return Status(
      Code::kUnavailable,
      "executor " + program_->options().name +
          ": its program has not answered yet; `swarmctl plugin ls` on the node says why");
}

void ExternalExecutor::Stop(Function<void()> done) noexcept {
  resources_->Stop();
  program_->loop()->Post(
      [this, done = std::move(done)]() mutable { program_->Stop(std::move(done)); });
}

void ExternalExecutor::Describe(Function<void(Result<pb::NodeDescription>)> done) noexcept {
  auto answer = [this, done = std::move(done)]() mutable {
    if (!program_->readiness().ok()) return done(Status(Code::kUnavailable, program_->reason()));
    done(DescribeNode());
  };
  program_->loop()->Post([this, answer = std::move(answer)]() mutable {
    program_->AfterFirstAttempt(std::move(answer));
  });
}

pb::NodeDescription ExternalExecutor::DescribeNode() const {
  const Settings& settings = context_.settings();
  pb::NodeDescription node = supervisor::DescribeMachine(hostname_, settings.GetInteger("cpus"),
                                                         settings.GetInteger("memory"));
  pb::EngineDescription* engine = node.mutable_engine();
  engine->set_engine_version("external");
  const auto& labels = settings.GetStringMap("labels");
  engine->mutable_labels()->insert(labels.begin(), labels.end());
  // Without this label, managers assume that the node runs containers, and require no permission
  // for its tasks. An image's files alone confine nothing, so the field `root` does not count.
  if (!Applies(program_->description(), "image")) {
    conditions::Set(conditions::Ability::kIgnoresImages, &node);
  }
  for (const auto& [type, name] : {std::pair{"Log", "json-file"},
                                   {"Log", "local"},
                                   {"Network", "host"},
                                   {"Volume", "local"}}) {
    pb::PluginDescription* plugin = engine->add_plugins();
    plugin->set_type(type);
    plugin->set_name(name);
  }
  return node;
}

Result<std::unique_ptr<Controller>> ExternalExecutor::NewController(
    const pb::Task& task, std::shared_ptr<const Dependencies> dependencies) noexcept {
  if (conditions::SlotVolumesOf(task) == conditions::SlotVolumes::kAdopt)
    resources_->AdoptVolumes(task);
  SWARM_ASSIGN_OR_RETURN(TaskPlan plan, resources_->Plan(task));
  program_->loop()->Post([this, id = task.id()] { tasks_->Claim(id); });
  return std::unique_ptr<Controller>(std::make_unique<ExternalController>(
      program_, tasks_, resources_, task, std::move(plan), std::move(dependencies),
      log_.With("task.id", task.id())));
}

void ExternalExecutor::Retain(std::vector<std::string> task_ids) noexcept {
  program_->loop()->Post([this, ids = std::move(task_ids)] { tasks_->Retain(ids); });
}

}  // namespace swarm::executor_external
