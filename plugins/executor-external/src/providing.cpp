// The controller's steps that provide a task with its image, its volumes and its network.
#include <utility>

#include "external_controller.h"
#include "supervisor/image_defaults.h"
#include "supervisor/machine.h"

namespace swarm::executor_external {
namespace {

constexpr Duration kReconnectDelay = std::chrono::seconds(5);
constexpr Duration kListDelay = std::chrono::milliseconds(200);

}  // namespace

void ExternalController::SetProgressHandler(Function<void(std::string)> report) noexcept {
  Post([this, report = std::move(report)]() mutable { report_ = std::move(report); });
}

void ExternalController::ProvideFiles(Function<void()> then) {
  // Pull and create nothing for a task that cannot be sent to the program.
  if (const auto task = MessageToSend(); !task.ok()) return EndWithError("Prepare", task.status());
  ProvideRoot([this, then = std::move(then)]() mutable { ProvideVolumes(std::move(then)); });
}

void ExternalController::ProvideRoot(Function<void()> then) {
  if (!Applies(program_->description(), "root")) return then();
  if (resources_->images() == nullptr) {
    return Finish(
        StepResult::Failed({Code::kFailedPrecondition,
                            "the executor's program asks for the files of images, which needs the "
                            "plugin images: write "
                            "`components: [{use: defaults}, {use: images}]` below `plugins`"}));
  }
  auto acquired = [this, then = std::move(then)](Result<images::UnpackedImage> image) mutable {
    acquiring_.reset();
    if (!image.ok()) return Finish(StepResult::Failed(image.status()));
    // Without volume support, the files of the image's volumes stay in the task's writable layer.
    if (!Applies(program_->description(), "volumes")) image->config.volumes.clear();
    pb::Task task = supervisor::WithImageDefaults(task_, image->config);
    const pb::ContainerSpec& spec = task.spec().container();
    if (spec.command().empty() && spec.args().empty()) {
      return Finish(StepResult::Failed(
          {Code::kInvalidArgument, "no command specified: the image " + spec.image() +
                                       " has none, so the service must name one"}));
    }
    auto plan = resources_->Plan(task);
    if (!plan.ok()) return Finish(StepResult::Failed(plan.status()));
    plan_ = *std::move(plan);
    has_image_defaults_ = true;
    resources_->ProvideRoot(std::move(task), std::move(image->layers),
                            Resume([this, then = std::move(then)](const Status& mounted) mutable {
                              if (!mounted.ok()) return Finish(StepResult::Failed(mounted));
                              then();
                            }));
  };
  const pb::ContainerSpec& spec = task_.spec().container();
  acquiring_ =
      resources_->images()->Acquire({task_.id(), spec.image(), spec.pull_options().registry_auth()},
                                    Resume([this](std::string text) {
                                      if (report_) report_(std::move(text));
                                    }),
                                    Resume(std::move(acquired)));
}

void ExternalController::ProvideVolumes(Function<void()> then) {
  if (!Applies(program_->description(), "volumes") || plan_.message.mounts().empty()) return then();
  resources_->ProvideVolumes(task_, plan_,
                             Resume([this, then = std::move(then)](const Status& made) mutable {
                               if (!made.ok()) return Finish(StepResult::Failed(made));
                               then();
                             }));
}

void ExternalController::ProvideNetwork(Function<void()> then) {
  if (!plan_.message.has_network()) return then();
  const bool named = Applies(program_->description(), "hostname");
  resources_->ProvideNetwork(
      task_, named ? plan_.hostname : supervisor::MachineName(),
      Resume([this, then = std::move(then)](const Result<pb::PortStatus>& ports) mutable {
        if (ports.status().code() == Code::kUnavailable)
          return Finish(StepResult::Retry(ports.status()));
        if (!ports.ok()) return Finish(StepResult::Failed(ports.status()));
        published_ = *ports;
        then();
      }));
}

void ExternalController::Adopt() {
  if (has_image_defaults_) return;
  auto spec = resources_->SpecWithImage(task_.id());
  if (!spec) return;
  pb::Task task = task_;
  *task.mutable_spec()->mutable_container() = *std::move(spec);
  auto plan = resources_->Plan(task);
  has_image_defaults_ = plan.ok();
  if (plan.ok()) plan_ = *std::move(plan);
}

void ExternalController::Reconnect() {
  if (!plan_.message.has_network() || published_) return;
  const wire::TaskStatus* known = tasks_->Find(task_.id());
  if (known == nullptr) {
    // No program has listed its tasks yet.
    reconnect_ = program_->loop()->After(kListDelay, Resume([this] { Reconnect(); }));
    return;
  }
  if (known->has_exit_code()) return;
  resources_->Reconnect(task_, known->pid(), Resume([this](const Result<pb::PortStatus>& ports) {
                          if (ports.ok()) {
                            published_ = *ports;
                            return UpdateContainerStatus();
                          }
                          log_.Warn("A running task cannot be connected to its networks again",
                                    {{"error", ports.status().ToString()}});
                          reconnect_ = program_->loop()->After(kReconnectDelay,
                                                               Resume([this] { Reconnect(); }));
                        }));
}

}  // namespace swarm::executor_external
