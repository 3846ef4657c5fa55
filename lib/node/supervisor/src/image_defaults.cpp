#include "supervisor/image_defaults.h"

#include "model/paths.h"
#include "model/service.h"
#include "volumes/task_mounts.h"

namespace swarm::supervisor {
namespace {

void MergeCommand(const images::ImageConfig& image, bool drops_entrypoint,
                  pb::ContainerSpec* spec) {
  if (spec->command_size() == 0) {
    if (!drops_entrypoint)
      spec->mutable_command()->Assign(image.entrypoint.begin(), image.entrypoint.end());
    // The image's CMD applies only together with the image's own entrypoint.
    if (spec->args_size() == 0) spec->mutable_args()->Assign(image.cmd.begin(), image.cmd.end());
  }
  // A single empty string asks for no entrypoint.
  if (spec->command_size() == 1 && spec->command(0).empty()) spec->clear_command();
}

void MergeHealthCheck(const pb::HealthConfig& image, pb::HealthConfig* own) {
  const auto inherit = [](const google::protobuf::Duration& from, google::protobuf::Duration* to) {
    if (to->seconds() == 0 && to->nanos() == 0) *to = from;
  };
  if (own->test_size() == 0) *own->mutable_test() = image.test();
  if (own->retries() == 0) own->set_retries(image.retries());
  inherit(image.interval(), own->mutable_interval());
  inherit(image.timeout(), own->mutable_timeout());
  inherit(image.start_period(), own->mutable_start_period());
  inherit(image.start_interval(), own->mutable_start_interval());
}

}  // namespace

pb::Task WithImageDefaults(pb::Task task, const images::ImageConfig& image) {
  pb::ContainerSpec& spec = *task.mutable_spec()->mutable_container();
  MergeCommand(image, model::Of(task).MembersOf(option::kContainerKey).contains("entrypoint"),
               &spec);
  std::vector<std::string> environment;
  if (spec.tty()) environment.emplace_back("TERM=xterm");
  environment.insert(environment.end(), image.env.begin(), image.env.end());
  environment.insert(environment.end(), spec.env().begin(), spec.env().end());
  spec.mutable_env()->Assign(environment.begin(), environment.end());
  if (spec.user().empty()) spec.set_user(image.user);
  spec.set_dir(model::CleanPath(spec.dir().empty() ? image.working_dir : spec.dir()));
  if (spec.stop_signal().empty()) spec.set_stop_signal(image.stop_signal);
  if (image.healthcheck) MergeHealthCheck(*image.healthcheck, spec.mutable_healthcheck());
  volumes::AddImageVolumes(image.volumes, &spec);
  return task;
}

}  // namespace swarm::supervisor
