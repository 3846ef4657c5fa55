#include "task_message.h"

#include <algorithm>
#include <utility>

#include "base/strings.h"
#include "conditions/task_notes.h"
#include "model/service.h"
#include "privileges/labels.h"
#include "supervisor/network_files.h"
#include "supervisor/setup.h"
#include "supervisor/task_network.h"
#include "swarm/task.h"
#include "swarm/times.h"

namespace swarm::executor_external {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

Status Refusal(const std::string& what) {
  return {Code::kUnimplemented, "an external executor cannot give a task " + what +
                                    "; change the service, or run it with another executor"};
}

std::vector<const FieldDescriptor*> SetFields(const Message& message) {
  std::vector<const FieldDescriptor*> fields;
  message.GetReflection()->ListFields(message, &fields);
  return fields;
}

// Returns the path of the first value in the message, or "". Empty submessages, which clients often
// send, do not count.
std::string FirstValue(const Message& message) {
  const auto* reflection = message.GetReflection();
  for (const FieldDescriptor* field : SetFields(message)) {
    if (field->message_type() == nullptr || field->is_map()) return field->name();
    const int count = field->is_repeated() ? reflection->FieldSize(message, field) : 1;
    for (int i = 0; i < count; ++i) {
      const std::string inner =
          FirstValue(field->is_repeated() ? reflection->GetRepeatedMessage(message, field, i)
                                          : reflection->GetMessage(message, field));
      if (!inner.empty()) return field->name() + "." + inner;
    }
  }
  return "";
}

// The Take functions clear each field that they move into the plan. Whatever remains is refused.

void TakeProcess(const pb::Task& task, pb::ContainerSpec* from, wire::Task* to) {
  to->mutable_image()->mutable_name()->swap(*from->mutable_image());
  to->mutable_image()->set_registry_auth(from->pull_options().registry_auth());
  from->clear_pull_options();
  to->mutable_command()->Swap(from->mutable_command());
  to->mutable_args()->Swap(from->mutable_args());
  to->mutable_groups()->Swap(from->mutable_groups());
  to->mutable_working_dir()->swap(*from->mutable_dir());
  to->mutable_hostname()->swap(*from->mutable_hostname());
  to->mutable_user()->swap(*from->mutable_user());
  to->set_read_only(from->read_only());
  from->clear_read_only();
  *to->mutable_labels() = task.service_annotations().labels();
  for (const auto& [key, value] : from->labels()) (*to->mutable_labels())[key] = value;
  from->clear_labels();
  for (const std::string& entry : supervisor::VariablesOf(task)) {
    const std::size_t equals = entry.find('=');
    (*to->mutable_environment())[entry.substr(0, equals)] = entry.substr(equals + 1);
  }
  from->clear_env();
}

Status AddFile(const pb::FileTarget& file, const std::string& folder, wire::File* to) {
  if (file.name().empty() || ("/" + file.name() + "/").find("/../") != std::string::npos) {
    return {Code::kInvalidArgument,
            "\"" + file.name() + "\" is not a name for the file of a secret or config"};
  }
  to->set_path(file.name().starts_with('/') ? file.name() : folder + file.name());
  to->set_uid(file.uid());
  to->set_gid(file.gid());
  to->set_mode(file.mode());
  return Status::Ok();
}

Status TakeFiles(pb::ContainerSpec* from, TaskPlan* plan) {
  for (const pb::SecretReference& secret : from->secrets()) {
    if (!secret.has_file()) continue;
    SWARM_RETURN_IF_ERROR(AddFile(secret.file(), "/run/secrets/", plan->message.add_secrets()));
    plan->secret_ids.push_back(secret.secret_id());
  }
  for (const pb::ConfigReference& config : from->configs()) {
    if (!config.has_file()) continue;
    SWARM_RETURN_IF_ERROR(AddFile(config.file(), "/", plan->message.add_configs()));
    plan->config_ids.push_back(config.config_id());
  }
  from->clear_secrets();
  from->clear_configs();
  return Status::Ok();
}

void AddVolume(const pb::Task& task, const TaskPaths& paths, const pb::Mount& written,
               TaskPlan* plan) {
  PlannedVolume out;
  out.mount = plan->message.mounts_size();
  out.copy_image = !written.volume_options().nocopy();
  const pb::Mount mount = volumes::WithSlotSource(task, written);
  if (mount.type() == pb::Mount::BIND && conditions::IsBorrowed(task, mount.source())) {
    out.borrowed = true;
    out.path = mount.source();
  } else if (mount.type() != pb::Mount::VOLUME) {
    return;
  } else if (mount.source().empty()) {
    out.path = paths.Folder(task.id()) + "/volumes/" + std::to_string(out.mount);
  } else {
    out.volume = volumes::VolumeOf(mount);
    out.path = paths.state + "/volumes/" + mount.source();
  }
  plan->volumes.push_back(std::move(out));
}

Status TakeMounts(const pb::Task& task, const TaskPaths& paths, pb::ContainerSpec* from,
                  TaskPlan* plan) {
  for (pb::Mount& mount : *from->mutable_mounts()) {
    const std::string type = base::ToLower(pb::Mount::Type_Name(mount.type()));
    if (type != "bind" && type != "volume" && type != "tmpfs") {
      return Refusal("a mount of type " + type);
    }
    AddVolume(task, paths, mount, plan);
    if (type == "bind" && mount.bind_options().createmountpoint()) {
      plan->bind_sources_to_create.push_back(mount.source());
      mount.mutable_bind_options()->clear_createmountpoint();
    }
    wire::Mount* out = plan->message.add_mounts();
    out->set_type(type);
    out->mutable_source()->swap(*mount.mutable_source());
    out->mutable_target()->swap(*mount.mutable_target());
    out->set_read_only(mount.readonly());
    mount.clear_type();
    mount.clear_readonly();
    mount.clear_consistency();
    // Ignore the labels, because stacks put labels on every volume.
    auto* volume = mount.mutable_volume_options();
    volume->clear_labels();
    if (type == "volume") volume->clear_nocopy();
    if (volume->driver_config().name() == "local") volume->mutable_driver_config()->clear_name();
  }
  return Status::Ok();
}

void TakeLimits(pb::TaskSpec* from, wire::Task* to) {
  pb::Resources* limits = from->mutable_resources()->mutable_limits();
  to->set_cpu_limit(limits->nano_cpus());
  to->set_memory_limit(limits->memory_bytes());
  to->set_process_limit(std::max<std::int64_t>(from->container().pidslimit(), 0));
  limits->Clear();
  from->mutable_container()->clear_pidslimit();
}

Status TakeStop(pb::ContainerSpec* from, TaskPlan* plan) {
  if (!from->stop_signal().empty()) {
    SWARM_ASSIGN_OR_RETURN(plan->stop_signal, supervisor::ParseSignal(from->stop_signal()));
  }
  plan->grace = model::GraceOf(*from);
  from->clear_stop_signal();
  from->clear_stop_grace_period();
  return Status::Ok();
}

Status TakeHealthCheck(pb::ContainerSpec* from, TaskPlan* plan) {
  supervisor::Plan taken;
  SWARM_RETURN_IF_ERROR(supervisor::SetUpHealth(from->healthcheck(), &taken));
  if (!taken.notes.empty()) return Refusal("a health check without CMD or CMD-SHELL");
  plan->health = std::move(taken.health);
  from->clear_healthcheck();
  return Status::Ok();
}

void TakeOwnNetwork(const TaskPaths& paths, pb::ContainerSpec* from, wire::Task* to) {
  wire::Network* network = to->mutable_network();
  network->set_namespace_path(paths.Namespace(to->id()));
  network->set_resolv_conf_path(paths.Folder(to->id()) + "/resolv.conf");
  network->set_hosts_path(paths.Folder(to->id()) + "/hosts");
  from->clear_hosts();
  from->clear_dns_config();
}

Status AddMachineNetwork(const pb::Task& task, const TaskNetworks* networks, TaskPlan* plan) {
  for (const pb::NetworkAttachment& attachment : task.networks()) {
    const pb::NetworkSpec& spec = attachment.network().spec();
    if (spec.annotations().name() == "host") continue;
    const std::string what = spec.ingress() ? "ports in mode ingress"
                                            : "the network \"" + spec.annotations().name() + "\"";
    if (networks != nullptr)
      return Refusal(what + ", which the node's network plugin does not support");
    return {Code::kFailedPrecondition,
            "this node cannot give a task " + what +
                "; add `network: {use: overlay}` below `plugins` in its configuration"};
  }
  for (const pb::PortConfig& port : task.endpoint().ports()) {
    if (port.publish_mode() != pb::PortConfig::HOST) continue;
    wire::Port* out = plan->message.add_ports();
    out->set_protocol(base::ToLower(pb::PortConfig::Protocol_Name(port.protocol())));
    out->set_target(port.target_port());
    out->set_published(port.published_port() != 0 ? port.published_port() : port.target_port());
    pb::PortConfig* shown = plan->ports.add_ports();
    *shown = port;
    shown->set_published_port(out->published());
  }
  return Status::Ok();
}

Status RefuseRemainingFields(pb::TaskSpec rest) {
  // Accept these fields, because the managers and the agent implement them.
  rest.clear_restart();
  rest.clear_placement();
  rest.clear_networks();
  rest.clear_force_update();
  rest.clear_resource_references();
  rest.mutable_resources()->clear_reservations();
  // The values below only ask for the default behaviour, so accept them.
  pb::ContainerSpec* container = rest.mutable_container();
  if (container->isolation() == pb::ContainerSpec::ISOLATION_PROCESS) container->clear_isolation();
  const std::string& driver = rest.log_driver().name();
  if (driver == "json-file" || driver == "local") rest.mutable_log_driver()->clear_name();
  const std::string field = FirstValue(rest);
  return field.empty() ? Status::Ok() : Refusal("the setting " + field);
}

Status NotApplied(const std::string& what) {
  return {Code::kUnimplemented, "the executor's program does not apply a task's " + what +
                                    "; change the service, or run it with another executor"};
}

Status MoveVolumes(const TaskPlan& plan, wire::Task* task) {
  for (const PlannedVolume& planned : plan.volumes) {
    const std::string& name = planned.volume.name();
    if (!name.empty()) SWARM_RETURN_IF_ERROR(volumes::CheckVolumeName(name));
    const int index = planned.mount - task->volumes_size();
    wire::Volume* volume = task->add_volumes();
    volume->set_path(planned.path);
    volume->set_target(model::CleanPath(task->mounts(index).target()));
    volume->set_read_only(task->mounts(index).read_only());
    task->mutable_mounts()->DeleteSubrange(index, 1);
  }
  return Status::Ok();
}

}  // namespace

Result<TaskPlan> PlanOf(const pb::Task& task, const TaskPaths& paths,
                        const TaskNetworks* networks) {
  constexpr std::string_view kIdCharacters =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
  if (task.id().empty() || task.id().find_first_not_of(kIdCharacters) != std::string::npos) {
    return Status(Code::kInvalidArgument, "\"" + task.id() + "\" is not a task id");
  }
  if (!task.spec().has_container()) {
    return Status(Code::kUnimplemented, "an external executor runs only container tasks");
  }
  const bool has_plugin_network = networks != nullptr && networks->Carries(task);
  SWARM_RETURN_IF_ERROR(privileges::CheckAsksForNothing(task, has_plugin_network));
  TaskPlan plan;
  plan.message.set_id(task.id());
  plan.message.set_name(TaskName(TaskFromProto(task)));
  plan.message.set_service(task.service_annotations().name());
  plan.message.set_root(paths.Root(task.id()));
  pb::TaskSpec rest = task.spec();
  // The task's own log driver is the cluster's default if the service names none.
  if (task.has_log_driver()) *rest.mutable_log_driver() = task.log_driver();
  TakeProcess(task, rest.mutable_container(), &plan.message);
  TakeLimits(&rest, &plan.message);
  SWARM_RETURN_IF_ERROR(TakeFiles(rest.mutable_container(), &plan));
  SWARM_RETURN_IF_ERROR(TakeMounts(task, paths, rest.mutable_container(), &plan));
  SWARM_RETURN_IF_ERROR(TakeStop(rest.mutable_container(), &plan));
  SWARM_RETURN_IF_ERROR(TakeHealthCheck(rest.mutable_container(), &plan));
  if (has_plugin_network) SWARM_RETURN_IF_ERROR(supervisor::CheckAllCarried(*networks, task));
  if (has_plugin_network || model::Of(task).HasNoNetwork()) {
    plan.hostname = supervisor::HostnameOf(task);
    TakeOwnNetwork(paths, rest.mutable_container(), &plan.message);
  } else {
    SWARM_RETURN_IF_ERROR(AddMachineNetwork(task, networks, &plan));
  }
  SWARM_RETURN_IF_ERROR(RefuseRemainingFields(std::move(rest)));
  return plan;
}

bool Applies(const wire::Description& program, const std::string& field) {
  return std::ranges::count(program.fields(), field) > 0;
}

bool Serves(const wire::Description& program, const std::string& call) {
  return std::ranges::count(program.calls(), call) > 0;
}

Result<wire::Task> MessageFor(const wire::Description& program, const TaskPlan& plan,
                              const Dependencies* dependencies) {
  wire::Task task = plan.message;
  if (!Applies(program, "image")) task.clear_image();
  if (!Applies(program, "root")) task.clear_root();
  if (!task.has_image() && task.root().empty() && task.command().empty() && task.args().empty()) {
    return Status(Code::kInvalidArgument,
                  "the task names no command, and its executor runs no images; give the service "
                  "a command, or run it with the executor oci or docker");
  }
  if (task.has_network() && Applies(program, "hostname")) task.set_hostname(plan.hostname);
  if (Applies(program, "volumes")) {
    SWARM_RETURN_IF_ERROR(MoveVolumes(plan, &task));
  } else if (!std::ranges::all_of(plan.volumes, &PlannedVolume::copy_image)) {
    return NotApplied("volume option nocopy");
  } else if (!plan.bind_sources_to_create.empty()) {
    return NotApplied("bind mount whose source is to be created");
  }
  for (const FieldDescriptor* field : SetFields(task)) {
    if (field->number() < kFirstOptionalField || Applies(program, field->name())) continue;
    return NotApplied(field->name() == "network" ? "network or ports in mode ingress"
                                                 : field->name());
  }
  if (!plan.health.command.empty() && !Serves(program, "CheckHealth")) {
    return NotApplied("health check");
  }
  if (dependencies == nullptr && task.secrets_size() + task.configs_size() > 0) {
    return Status(Code::kNotFound, "the task's secrets and configs were not found");
  }
  for (int i = 0; i < task.secrets_size(); ++i) {
    SWARM_ASSIGN_OR_RETURN(const auto secret, dependencies->Secret(plan.secret_ids[i]));
    task.mutable_secrets(i)->set_data(secret->spec().data());
  }
  for (int i = 0; i < task.configs_size(); ++i) {
    SWARM_ASSIGN_OR_RETURN(const auto config, dependencies->Config(plan.config_ids[i]));
    task.mutable_configs(i)->set_data(config->spec().data());
  }
  return task;
}

}  // namespace swarm::executor_external
