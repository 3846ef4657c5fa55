#include "supervisor/setup.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/strings.h"
#include "conditions/task_notes.h"
#include "model/service.h"

namespace swarm::supervisor {
namespace {

constexpr std::string_view kPath =
    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

// As in a container's environment, later entries win, and "NAME" alone removes the variable.
void AddVariable(const std::string& entry, std::vector<std::string>* out) {
  const std::size_t equals = entry.find('=');
  const std::string prefix = entry.substr(0, equals) + "=";
  std::erase_if(*out, [&](const std::string& known) { return known.starts_with(prefix); });
  if (equals != std::string::npos) out->push_back(entry);
}

// Adds the resources that the scheduler has assigned, as DOCKER_RESOURCE_<KIND>=v1,v2.
void AddGenericResources(const pb::Task& task, std::vector<std::string>* out) {
  std::map<std::string, std::string> values;
  for (const auto& resource : task.assigned_generic_resources()) {
    const bool named = resource.has_named_resource_spec();
    const std::string kind = base::ToUpper(named ? resource.named_resource_spec().kind()
                                                 : resource.discrete_resource_spec().kind());
    std::string& value = values[kind];
    if (!value.empty()) value += ",";
    value += named ? resource.named_resource_spec().value()
                   : std::to_string(resource.discrete_resource_spec().value());
  }
  for (const auto& [kind, value] : values) {
    out->push_back(("DOCKER_RESOURCE_" + kind).append("=").append(value));
  }
}

void AddTaskVariables(const pb::Task& task, std::vector<std::string>* out) {
  for (const std::string& entry : task.spec().container().env()) AddVariable(entry, out);
  AddGenericResources(task, out);
}

std::vector<std::string> Environment(const pb::Task& task, const std::string& hostname) {
  std::vector<std::string> out{std::string(kPath)};
  if (!hostname.empty()) out.push_back("HOSTNAME=" + hostname);
  AddTaskVariables(task, &out);
  return out;
}

// Refuses Windows-only fields, and SELinux contexts for a task that is not a container.
Status CheckPlatform(const pb::ContainerSpec& container, const NodeRules& rules) {
  if (container.isolation() == pb::ContainerSpec::ISOLATION_HYPERV) {
    return Unsupported("isolation hyperv");
  }
  if (container.privileges().has_credential_spec()) return Unsupported("a credential spec");
  if (!rules.containers && HasSelinuxLabel(container))
    return Unsupported("an SELinux context of its own");
  return Status::Ok();
}

Status SetUpStop(const pb::ContainerSpec& container, TaskRunSettings* out) {
  if (!container.stop_signal().empty()) {
    SWARM_ASSIGN_OR_RETURN(out->stop_signal, ParseSignal(container.stop_signal()));
  }
  out->grace = model::GraceOf(container);
  return Status::Ok();
}

}  // namespace

std::vector<std::string> VariablesOf(const pb::Task& task) {
  std::vector<std::string> out;
  AddTaskVariables(task, &out);
  return out;
}

Status SetUpHostPorts(const pb::Task& task, TaskRunSettings* out) {
  for (const pb::PortConfig& port : task.endpoint().ports()) {
    if (port.publish_mode() != pb::PortConfig::HOST) continue;
    // The process listens directly on the machine, so one port cannot be mapped to another.
    if (port.published_port() != 0 && port.published_port() != port.target_port()) {
      return Unsupported("port " + std::to_string(port.target_port()) + " published as " +
                         std::to_string(port.published_port()) +
                         ": use the same number for the published port and the target port");
    }
    out->ports.push_back(port);
    out->ports.back().set_published_port(port.target_port());
  }
  return Status::Ok();
}

bool HasSelinuxLabel(const pb::ContainerSpec& container) {
  const auto& selinux = container.privileges().selinux_context();
  return !(selinux.user() + selinux.role() + selinux.type() + selinux.level()).empty();
}

Status SetUpTask(const pb::Task& task, const NodeRules& rules, TaskSetup* out) {
  const pb::ContainerSpec& container = task.spec().container();
  SWARM_RETURN_IF_ERROR(CheckPlatform(container, rules));
  Plan& plan = out->plan;
  plan.command.assign(container.command().begin(), container.command().end());
  plan.command.insert(plan.command.end(), container.args().begin(), container.args().end());
  plan.environment = Environment(task, plan.hostname);
  plan.directory = container.dir();
  plan.open_stdin = container.open_stdin();
  plan.output_size = rules.output_size;
  plan.output_files = rules.output_files;
  // The executor of containers sets up the logs itself, because it supports more log drivers.
  if (!rules.containers) {
    SWARM_RETURN_IF_ERROR(
        SetUpOutput(task.has_log_driver() ? task.log_driver() : task.spec().log_driver(), &plan));
  }
  SWARM_RETURN_IF_ERROR(SetUpIdentity(container, rules, &plan));
  SWARM_RETURN_IF_ERROR(SetUpLimits(task, rules, &plan));
  SWARM_RETURN_IF_ERROR(SetUpMounts(task, rules, out));
  SWARM_RETURN_IF_ERROR(SetUpFiles(container, rules, out));
  SWARM_RETURN_IF_ERROR(SetUpHealth(container.healthcheck(), &plan));
  SWARM_RETURN_IF_ERROR(SetUpStop(container, &out->run_settings));
  const model::Workload service = model::Of(task);
  out->run_settings.may_start_unhealthy = service.Value(option::kMayStartUnhealthy);
  out->run_settings.keeps_unhealthy = service.KeepsUnhealthyTask(
      !conditions::NoteOf(task.annotations(), conditions::SlotNote::kLastAttempt).empty());
  out->run_settings.may_complete = service.Value(option::kMayComplete);
  out->run_settings.one_off = service.NeedsClient();
  out->run_settings.has_pre_stop = service.Has(option::kPreStop);
  out->run_settings.terminal = container.tty();
  out->run_settings.health = !plan.health.command.empty();
  out->run_settings.memory_limit = task.spec().resources().limits().memory_bytes();
  return Status::Ok();
}

}  // namespace swarm::supervisor
