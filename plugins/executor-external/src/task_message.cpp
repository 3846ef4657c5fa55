#include "task_message.h"

#include <algorithm>
#include <utility>

#include "base/strings.h"
#include "privileges/labels.h"
#include "privileges/network_mode.h"
#include "supervisor/setup.h"
#include "swarm/task.h"
#include "swarm/times.h"

namespace swarm::executor_external {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

constexpr int kFirstOptionalField = 16;

Status Refusal(const std::string& what) {
  return {Code::kUnimplemented, "an external executor cannot give a task " + what +
                                    "; change the service, or run it with another executor"};
}

std::vector<const FieldDescriptor*> SetFields(const Message& message) {
  std::vector<const FieldDescriptor*> fields;
  message.GetReflection()->ListFields(message, &fields);
  return fields;
}

// The path of the first value in the message, or "". Clients send many empty messages.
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

// The functions named Take clear what they have put into the plan, so that the rest can be refused.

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

Status TakeMounts(pb::ContainerSpec* from, wire::Task* to) {
  for (pb::Mount& mount : *from->mutable_mounts()) {
    const std::string type = base::ToLower(pb::Mount::Type_Name(mount.type()));
    if (type != "bind" && type != "volume" && type != "tmpfs") {
      return Refusal("a mount of type " + type);
    }
    wire::Mount* out = to->add_mounts();
    out->set_type(type);
    out->mutable_source()->swap(*mount.mutable_source());
    out->mutable_target()->swap(*mount.mutable_target());
    out->set_read_only(mount.readonly());
    mount.clear_type();
    mount.clear_readonly();
    mount.clear_consistency();
    // Stacks label each of their volumes.
    auto* volume = mount.mutable_volume_options();
    volume->clear_labels();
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
  if (from->has_stop_grace_period()) plan->grace = ToDuration(from->stop_grace_period());
  from->clear_stop_signal();
  from->clear_stop_grace_period();
  return Status::Ok();
}

Status AddNetwork(const pb::Task& task, TaskPlan* plan) {
  if (privileges::HasNoNetwork(task.spec())) return Refusal("the network mode none");
  for (const pb::NetworkAttachment& attachment : task.networks()) {
    const pb::NetworkSpec& network = attachment.network().spec();
    if (network.ingress()) return Refusal("ports in mode ingress (only in mode host)");
    const std::string& name = network.annotations().name();
    if (name != "host") return Refusal("the network \"" + name + "\" (only \"host\")");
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

Status RefuseTheRest(pb::TaskSpec rest) {
  // Managers and the agent act on these.
  rest.clear_restart();
  rest.clear_placement();
  rest.clear_networks();
  rest.clear_force_update();
  rest.clear_resource_references();
  rest.mutable_resources()->clear_reservations();
  // These values ask for nothing.
  pb::ContainerSpec* container = rest.mutable_container();
  const auto& check = container->healthcheck().test();
  if (!check.empty() && check[0] == "NONE") container->clear_healthcheck();
  if (container->isolation() == pb::ContainerSpec::ISOLATION_PROCESS) container->clear_isolation();
  const std::string& driver = rest.log_driver().name();
  if (driver == "json-file" || driver == "local") rest.mutable_log_driver()->clear_name();
  const std::string field = FirstValue(rest);
  return field.empty() ? Status::Ok() : Refusal("the setting " + field);
}

}  // namespace

Result<TaskPlan> PlanOf(const pb::Task& task) {
  constexpr std::string_view kIdCharacters =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
  if (task.id().empty() || task.id().find_first_not_of(kIdCharacters) != std::string::npos) {
    return Status(Code::kInvalidArgument, "\"" + task.id() + "\" is not a task id");
  }
  if (!task.spec().has_container()) {
    return Status(Code::kUnimplemented, "an external executor runs only container tasks");
  }
  SWARM_RETURN_IF_ERROR(privileges::CheckAsksForNothing(task));
  TaskPlan plan;
  plan.message.set_id(task.id());
  plan.message.set_name(TaskName(TaskFromProto(task)));
  plan.message.set_service(task.service_annotations().name());
  pb::TaskSpec rest = task.spec();
  // It is the cluster's default if the service names none.
  if (task.has_log_driver()) *rest.mutable_log_driver() = task.log_driver();
  TakeProcess(task, rest.mutable_container(), &plan.message);
  TakeLimits(&rest, &plan.message);
  SWARM_RETURN_IF_ERROR(TakeFiles(rest.mutable_container(), &plan));
  SWARM_RETURN_IF_ERROR(TakeMounts(rest.mutable_container(), &plan.message));
  SWARM_RETURN_IF_ERROR(TakeStop(rest.mutable_container(), &plan));
  SWARM_RETURN_IF_ERROR(AddNetwork(task, &plan));
  SWARM_RETURN_IF_ERROR(RefuseTheRest(std::move(rest)));
  return plan;
}

bool Applies(const wire::Description& program, const std::string& field) {
  return std::ranges::count(program.fields(), field) > 0;
}

Result<wire::Task> MessageFor(const wire::Description& program, const TaskPlan& plan,
                              const Dependencies* dependencies) {
  wire::Task task = plan.message;
  if (!Applies(program, "image")) {
    task.clear_image();
    if (task.command().empty() && task.args().empty()) {
      return Status(Code::kInvalidArgument,
                    "the task names no command, and its executor runs no images; give the service "
                    "a command, or run it with the executor oci or docker");
    }
  }
  for (const FieldDescriptor* field : SetFields(task)) {
    if (field->number() < kFirstOptionalField || Applies(program, field->name())) continue;
    return Status(Code::kUnimplemented,
                  "the executor's program does not apply a task's " + field->name() +
                      "; change the service, or run it with another executor");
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
