#include "container_controller.h"

#include <utility>

#include "conditions/namespace_note.h"
#include "container_keys.h"
#include "container_setup.h"
#include "joined_namespaces.h"
#include "model/service.h"
#include "runtime_spec.h"
#include "supervisor/log_driver.h"
#include "supervisor/network_files.h"
#include "supervisor/task_network.h"
#include "volumes/staged_volumes.h"
#include "volumes/step_volumes.h"

namespace swarm::executor_oci {
namespace {

// A file in the task's folder: a ContainerSpec with the image's digest, stop signal and health
// check. With it, a running container can be adopted even if its image is gone.
constexpr const char* kImageDefaults = "image";

// Returns `image`, with the earlier digest if the task was started on this node before. A restarted
// task thus gets the same image again, and no tag has to be resolved.
std::string ImageToAcquire(const std::string& image, FileSystem& files,
                           const supervisor::TaskFolder& folder) {
  const std::string before = files.Exists(folder.file("lock")) ? ManifestOfTask(folder.path()) : "";
  return before.empty() ? image : image.substr(0, image.find('@')) + "@" + before;
}

}  // namespace

std::string ManifestOfTask(const std::string& folder) {
  pb::ContainerSpec planned;
  return planned.ParseFromString(supervisor::ReadWhole(folder + "/" + kImageDefaults))
             ? planned.image()
             : "";
}

ContainerController::ContainerController(std::shared_ptr<supervisor::ProcessCore> core,
                                         std::shared_ptr<const ContainerHost> host, pb::Task task,
                                         std::shared_ptr<const Dependencies> dependencies)
    : ProcessController(std::move(core), task.id(), {}, std::move(dependencies)),
      host_(std::move(host)),
      task_(std::move(task)) {}

Status ContainerController::Update(const pb::Task& task) noexcept {
  SWARM_RETURN_IF_ERROR(CheckContainerTask(task, core().rules(), *host_));
  Post([this, task = task]() mutable {
    const bool same = task.spec().SerializeAsString() == task_.spec().SerializeAsString() &&
                      conditions::NamespaceNoteOf(task) == conditions::NamespaceNoteOf(task_);
    setup_is_current_ = setup_is_current_ && same;
    SetGrace(model::Of(task).grace());
    task_ = std::move(task);
  });
  return Status::Ok();
}

void ContainerController::OnPrepare() {
  WithPlan([this] { ProcessController::OnPrepare(); });
}

void ContainerController::OnStart() {
  WithPlan([this] {
    if (const Status linked = Launched() ? Status() : LinkNameFiles(task_, core().rules());
        !linked.ok()) {
      return Finish(linked.code() == Code::kUnavailable ? StepResult::Retry(linked)
                                                        : StepResult::Failed(linked));
    }
    image_.reset();
    ProcessController::OnStart();
  });
}

void ContainerController::OnWait() {
  Adopt();
  ProcessController::OnWait();
}

void ContainerController::OnShutdown() {
  Adopt();
  ProcessController::OnShutdown();
}

void ContainerController::OnInterrupt() {
  acquiring_.reset();
  ProcessController::OnInterrupt();
}

void ContainerController::OnEnded() {
  adoption_.reset();
  host_->images->Release(task_id());
  // These folders remain if the supervisor was killed or the machine crashed.
  (void)core().files().RemoveAll(folder().file("layer"));
  (void)core().files().RemoveAll(host_->runtime_root + "/" + task_id());
}

void ContainerController::WithPlan(Function<void()> then) {
  if (Launched()) {
    Adopt();
    return then();
  }
  if (!host_->usable.ok()) {
    return Finish(StepResult::Failed(host_->usable.WithContext("this node cannot run containers")));
  }
  if (image_) {
    const Status planned = setup_is_current_ ? Status::Ok() : Plan();
    if (planned.ok()) return then();
    OnEnded();
    return Finish(StepResult::Failed(planned));
  }
  const pb::ContainerSpec& spec = task_.spec().container();
  setup_is_current_ = false;
  acquiring_ = host_->images->Acquire(
      {task_id(), ImageToAcquire(spec.image(), core().files(), folder()),
       spec.pull_options().registry_auth()},
      Resume([this](std::string text) { Report(std::move(text)); }),
      Resume([this, then = std::move(then)](Result<images::UnpackedImage> image) mutable {
        acquiring_.reset();
        if (!image.ok()) return Finish(StepResult::Failed(image.status()));
        image_ = *std::move(image);
        WithPlan(std::move(then));
      }));
}

Status ContainerController::Plan() {
  SWARM_RETURN_IF_ERROR(volumes::CheckStepKeepsItsWrites(task_, image_->config.volumes));
  pb::Task staged = task_;
  volumes::AddStagedVolumes(image_->config.volumes, &staged);
  const pb::Task task =
      WithSharedHostname(WithImageDefaults(staged, image_->config), core().rules(),
                         /*launched=*/false);
  SWARM_ASSIGN_OR_RETURN(supervisor::TaskSetup setup, SetUpContainer(task, core().rules()));
  if (setup.plan.command.empty()) {
    return {Code::kInvalidArgument, "no command specified: the image " +
                                        task.spec().container().image() +
                                        " has none, so the service must name one"};
  }
  SWARM_RETURN_IF_ERROR(
      supervisor::SetUpLogDriver(task, {image_->id, image_->config.labels}, &setup.plan));
  // Look up the named volumes before describing the container: the runtime's flags for a mount
  // depend on the options that are stored with its volume.
  for (const auto& volume : std::exchange(setup.named_volumes, {})) {
    SWARM_RETURN_IF_ERROR(core().volume_folders().Mount(volume, &setup.plan));
  }
  SWARM_ASSIGN_OR_RETURN(setup.plan.container,
                         DescribeContainer(task, setup.plan, core().rules(), *host_));
  setup.plan.container.layers = image_->layers;
  SWARM_RETURN_IF_ERROR(PlanContainerKeys(task, *host_, &setup.plan));
  PlanJoinedNamespaces(task, core().rules(), &setup.plan);
  SWARM_RETURN_IF_ERROR(WriteTaskFiles(task, setup.plan));
  Take(std::move(setup));
  setup_is_current_ = true;
  return Status::Ok();
}

// `hosts` and `resolv.conf` are written again once the container is connected to its networks.
Status ContainerController::WriteTaskFiles(const pb::Task& task, const supervisor::Plan& plan) {
  using supervisor::WriteForAll;
  const pb::ContainerSpec& spec = task.spec().container();
  SWARM_RETURN_IF_ERROR(folder().Create());
  std::string hosts = supervisor::HostsFile(task, {});
  if (UsesHostNetwork(task)) hosts = supervisor::ReadWhole("/etc/hosts") + "\n" + hosts;
  SWARM_RETURN_IF_ERROR(WriteForAll(folder().file("hosts"), hosts));
  SWARM_RETURN_IF_ERROR(WriteForAll(folder().file("hostname"), plan.hostname + "\n"));
  SWARM_RETURN_IF_ERROR(WriteForAll(
      folder().file("resolv.conf"),
      supervisor::ResolvConf(spec.dns_config(), "", supervisor::ReadWhole("/etc/resolv.conf"))));
  pb::ContainerSpec defaults;
  defaults.set_image(image_->manifest);
  defaults.set_stop_signal(image_->config.stop_signal);
  if (image_->config.healthcheck) *defaults.mutable_healthcheck() = *image_->config.healthcheck;
  return WriteForAll(folder().file(kImageDefaults), defaults.SerializeAsString());
}

void ContainerController::Adopt() {
  if (std::exchange(setup_is_current_, true)) return;
  images::ImageConfig image;
  pb::ContainerSpec defaults;
  if (defaults.ParseFromString(supervisor::ReadWhole(folder().file(kImageDefaults)))) {
    if (!adoption_ && task_.desired_state() <= pb::COMPLETE &&
        task_.status().state() <= pb::RUNNING)
      adoption_ =
          host_->images->Adopt({task_id(), task_.spec().container().image(), ""}, defaults.image());
    image.stop_signal = defaults.stop_signal();
    if (defaults.has_healthcheck()) image.healthcheck = defaults.healthcheck();
  }
  // If the setup fails, as when this node no longer permits the task, the default stop settings
  // apply.
  auto setup = SetUpContainer(
      WithSharedHostname(WithImageDefaults(task_, image), core().rules(), /*launched=*/true),
      core().rules());
  if (setup.ok()) Take(*std::move(setup));
}

}  // namespace swarm::executor_oci
