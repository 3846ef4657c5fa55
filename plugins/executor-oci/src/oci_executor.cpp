#include "oci_executor.h"

#include <fmt/core.h>

#include <utility>

#include "conditions/node_report.h"
#include "container_controller.h"
#include "container_setup.h"
#include "privileges/docker_socket.h"
#include "requirements.h"
#include "seccomp_profile.h"

namespace swarm::executor_oci {
namespace {

supervisor::ProcessOptions ForContainers(supervisor::ProcessOptions options) {
  options.rules.containers = true;
  return options;
}

}  // namespace

Result<std::unique_ptr<OciExecutor>> OciExecutor::Create(InstanceContext& context) {
  auto* images = context.Find<images::Images>();
  if (images == nullptr) {
    return Status(Code::kFailedPrecondition,
                  "the executor oci needs the plugin images: write `components: [{use: defaults}, "
                  "{use: images}]` below `plugins`");
  }
  const Settings& settings = context.settings();
  OciOptions options;
  SWARM_ASSIGN_OR_RETURN(options.common, supervisor::ReadOptions(context, "executor-oci"));
  SWARM_ASSIGN_OR_RETURN(options.allowance,
                         privileges::Allowance::Parse(settings.GetStringList("allow")));
  options.common.rules.docker_socket = privileges::DockerSocketForTasks(context);
  options.runtime = settings.GetString("runtime");
  options.runtimes = settings.GetStringList("runtimes");
  options.cdi_dirs = settings.GetStringList("cdi_dirs");
  options.runtime_dir = settings.GetString("runtime_dir");
  options.init = settings.GetString("init");
  options.seccomp_profile = settings.GetString("seccomp_profile");
  return std::make_unique<OciExecutor>(context.runtime(), context.logger(), *images,
                                       std::move(options));
}

OciExecutor::OciExecutor(Runtime& runtime, const Logger& logger, images::Images& images,
                         OciOptions options)
    : ExecutorBase("oci", runtime, logger, ForContainers(options.common)),
      options_(std::move(options)),
      host_(std::make_shared<ContainerHost>()) {
  host_->images = &images;
  host_->allowance = options_.allowance;
  host_->cdi_folders = options_.cdi_dirs;
  host_->runtime_root =
      options_.runtime_dir + "/oci" + supervisor::SuffixOf(options_.common.rules.state_dir);
  core()->AddTaskFolders(host_->runtime_root);
}

OciExecutor::~OciExecutor() { core()->Stop(); }

void OciExecutor::Start(Function<void(Status)> done) noexcept {
  ExecutorBase::Start([this, done = std::move(done)](Status started) mutable {
    if (started.ok()) host_->usable = Preflight();
    if (!host_->usable.ok()) {
      core()->logger().Warn("This node cannot run containers",
                            {{"reason", host_->usable.message()}});
    }
    done(std::move(started));
  });
}

void OciExecutor::Stop(Function<void()> done) noexcept {
  core()->Stop();
  FileSystem& files = core()->files();
  // Remove the runtime's folder if no container remains. It then has only caches, whose names begin
  // with a dot.
  if (auto names = files.List(host_->runtime_root); names.ok()) {
    std::erase_if(*names, [](const std::string& name) { return name.starts_with('.'); });
    if (names->empty()) (void)files.RemoveAll(host_->runtime_root);
  }
  done();
}

Status OciExecutor::Preflight() {
  const supervisor::NodeRules& rules = core()->rules();
  host_->init = FindInstalled(options_.init, "init");
  for (const std::string& entry : options_.runtimes) {
    const std::size_t equals = entry.find('=');
    if (const auto path = FindInstalled(entry.substr(equals + 1), "runtimes"); path.ok())
      host_->runtimes[entry.substr(0, equals)] = *path;
  }
  // Files name runc to ask for Docker's default, and crun confines a container in the same way.
  if (host_->runtimes.contains("crun") && std::ranges::contains(options_.runtimes, "runc"))
    host_->runtimes.try_emplace("runc", host_->runtimes.at("crun"));
  SWARM_RETURN_IF_ERROR(CheckRights());
  SWARM_ASSIGN_OR_RETURN(host_->runtime, FindInstalled(options_.runtime, "runtime"));
  // Only a cgroup can keep a container away from the machine's devices.
  if (!rules.groups.usable()) {
    return {Code::kFailedPrecondition, "containers need cgroups, but " + rules.groups.Describe()};
  }
  SWARM_RETURN_IF_ERROR(CheckStateFolder(rules.state_dir));
  auto profile = ReadSeccompProfile(options_.seccomp_profile);
  if (!profile.ok()) return profile.status();
  if (options_.seccomp_profile == kDistributionsSeccompProfile)
    profile = DockersSeccompProfile(*profile);
  if (!profile.ok()) return profile.status().WithContext(options_.seccomp_profile);
  host_->seccomp_profile = *std::move(profile);
  const auto parser = FindInstalled("apparmor_parser", "");
  host_->apparmor.Start(parser.ok() ? *parser : "", core()->logger());
  return DefaultSeccomp(host_->seccomp_profile, {}).status().WithContext(options_.seccomp_profile);
}

void OciExecutor::AddToDescription(pb::NodeDescription* description) const {
  for (const auto& [type, name] :
       {std::pair{"Log", "journald"}, {"Log", "syslog"}, {"Network", "bridge"}}) {
    auto* plugin = description->mutable_engine()->add_plugins();
    plugin->set_type(type);
    plugin->set_name(name);
  }
  host_->allowance.Describe(description);
  std::string offers =
      fmt::format("{}oci,{},{},{}", privileges::kOffersExecutor, privileges::kOffersAnnotations,
                  privileges::kOffersCdi, privileges::kOffersUmask);
  for (const auto& [name, path] : host_->runtimes)
    offers += fmt::format(",{}{}", privileges::kOffersRuntime, name);
  const std::string budget = supervisor::ReadWhole(
      "/sys/fs/cgroup/cpu/" + core()->rules().cgroup_parent + "/cpu.rt_runtime_us");
  if (!budget.empty() && budget != "0\n") offers += fmt::format(",{}", privileges::kOffersRealtime);
  conditions::Set(conditions::NodeFact::kOwnOffers, offers, description);
  if (host_->usable.ok()) return;
  conditions::Set(conditions::NodeFact::kOwnOutage, host_->usable.message(), description);
}

Result<std::unique_ptr<supervisor::ProcessController>> OciExecutor::Control(
    const pb::Task& task, std::shared_ptr<const Dependencies> dependencies) {
  SWARM_RETURN_IF_ERROR(CheckContainerTask(task, core()->rules(), *host_));
  return std::unique_ptr<supervisor::ProcessController>(
      std::make_unique<ContainerController>(core(), host_, task, std::move(dependencies)));
}

std::unique_ptr<supervisor::ProcessController> OciExecutor::ControlOrphan(
    const std::string& task_id) {
  pb::Task task;
  task.set_id(task_id);
  return std::make_unique<ContainerController>(core(), host_, task, nullptr);
}

std::vector<pb::Mount> OciExecutor::PlannedMounts(const pb::Task& task) {
  pb::ContainerSpec spec = task.spec().container();
  const std::string manifest = ManifestOfTask(core()->FolderOf(task.id()));
  if (const auto paths = host_->images->VolumesOf(task.id(), manifest))
    volumes::AddImageVolumes(*paths, &spec);
  return {spec.mounts().begin(), spec.mounts().end()};
}

}  // namespace swarm::executor_oci
