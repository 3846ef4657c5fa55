// The key `deploy` of a service, and the older keys for the same settings, which `deploy`
// overrides.
#include <algorithm>
#include <cstdlib>

#include "cli/flags.h"
#include "convert/conversion.h"
#include "model/service.h"
#include "output/words.h"
#include "service/server.h"
#include "services/service_flags.h"

namespace swarm::ctl::convert {
namespace {

void SetJobSize(std::uint64_t tasks, pb::ServiceSpec* spec) {
  spec->mutable_replicated_job()->set_max_concurrent(tasks);
  spec->mutable_replicated_job()->set_total_completions(tasks);
}

Status ConvertMode(ServiceDraft& service) {
  const Fields scale = service.fields["scale"];
  const Fields replicas = service.fields["deploy"]["replicas"];
  if (scale && replicas && scale.integer() != replicas.integer()) {
    return scale.Error(service.Path("scale") + " differs from deploy.replicas; remove one of them");
  }
  const Fields count = replicas ? replicas : scale;
  const auto tasks = static_cast<std::uint64_t>(count.integer(1));
  const Fields mode = service.fields["deploy"]["mode"];
  if (count && mode.text().starts_with("global")) {
    return count.Error("a global service runs once on each node; remove the number of replicas");
  }
  pb::ServiceSpec& spec = service.out.spec;
  if (mode.text() == "global") {
    spec.mutable_global();
  } else if (mode.text() == "global-job") {
    spec.mutable_global_job();
  } else if (mode.text() == "replicated-job") {
    SetJobSize(tasks, &spec);
  } else if (mode.text().empty() || mode.text() == "replicated") {
    spec.mutable_replicated()->set_replicas(tasks);
  } else {
    return mode.Error("mode must be replicated, global, replicated-job or global-job, not " +
                      mode.text());
  }
  return Status::Ok();
}

// Parses a word such as "stop-first" as an enum value. Leaves `out` alone if the key is absent.
// `names` lists the valid words for the error message.
template <class Enum, class Parse>
Status ReadWord(const Fields& word, Parse parse, const char* names, Enum* out) {
  std::string name = ToUpper(word.text());
  std::ranges::replace(name, '-', '_');
  if (name.empty() || parse(name, out)) return Status::Ok();
  return word.Error("\"" + word.text() + "\" is not one of " + names);
}

Status ConvertUpdate(const Fields& given, pb::UpdateConfig* out) {
  out->set_parallelism(static_cast<std::uint64_t>(given["parallelism"].integer(1)));
  if (given["delay"]) *out->mutable_delay() = given["delay"].duration();
  if (given["monitor"]) *out->mutable_monitor() = given["monitor"].duration();
  auto action = pb::UpdateConfig::PAUSE;
  auto order = pb::UpdateConfig::STOP_FIRST;
  SWARM_RETURN_IF_ERROR(ReadWord(given["failure_action"], pb::UpdateConfig::FailureAction_Parse,
                                 "pause, continue, rollback", &action));
  SWARM_RETURN_IF_ERROR(ReadWord(given["order"], pb::UpdateConfig::UpdateOrder_Parse,
                                 "stop-first, start-first", &order));
  out->set_failure_action(action);
  out->set_order(order);
  const Fields ratio = given["max_failure_ratio"];
  char* end = nullptr;
  const float value = std::strtof(ratio.text().c_str(), &end);
  if (*end != '\0' || !(value >= 0 && value <= 1)) {
    return ratio.Error("\"" + ratio.text() + "\" is not a number from 0 to 1");
  }
  out->set_max_failure_ratio(value);
  return Status::Ok();
}

// Keeps what `out` has for the keys that `policy` lacks.
Status ConvertRestartPolicy(const Fields& policy, pb::RestartPolicy* out) {
  auto condition = out->condition();
  SWARM_RETURN_IF_ERROR(ReadWord(policy["condition"], pb::RestartPolicy::RestartCondition_Parse,
                                 "none, on-failure, any", &condition));
  out->set_condition(condition);
  if (policy["delay"]) *out->mutable_delay() = policy["delay"].duration();
  if (policy["window"]) *out->mutable_window() = policy["window"].duration();
  // The limit in `restart: on-failure:3` belongs to that condition.
  if (policy["max_attempts"] || policy["condition"])
    out->set_max_attempts(static_cast<std::uint64_t>(policy["max_attempts"].integer()));
  return Status::Ok();
}

Status ConvertRestart(const Fields& restart, pb::RestartPolicy* out) {
  const std::vector<std::string> parts = Split(restart.text(), ':');
  const auto attempts = ParseUint(parts.size() > 1 ? parts[1] : "0", 10, 64);
  // Some programs write "no" as false.
  if (parts[0] == "no" || parts[0] == "false") {
    out->set_condition(pb::RestartPolicy::NONE);
  } else if (parts[0] == "always" || parts[0] == "unless-stopped") {
    out->set_condition(pb::RestartPolicy::ANY);
  } else if (parts[0] == "on-failure" && parts.size() < 3 && attempts.ok()) {
    out->set_condition(pb::RestartPolicy::ON_FAILURE);
    out->set_max_attempts(*attempts);
  } else {
    return restart.Error(
        "restart must be no, always, unless-stopped, on-failure or on-failure:3, not " +
        restart.text());
  }
  return Status::Ok();
}

// Whether the service has keys that make no sense for a command that exits.
bool HasKeysOfServer(const ServiceDraft& service) {
  const Fields deploy = service.fields["deploy"];
  const model::Service wanted = model::Of(service.out.spec);
  return !service.fields["ports"].items().empty() || services::LooksLikeServer(wanted.spec()) ||
         wanted.spec().replicated().replicas() > 1 || deploy["update_config"] ||
         deploy["rollback_config"] || wanted.Has(option::kAutoscaleMax);
}

// Whether the service is meant to keep running. Stack files for Swarm rarely have a restart policy,
// because Swarm restarts every task, so the keys that are typical of them count too.
bool ShowsSignsOfServer(const ServiceDraft& service) {
  const Fields deploy = service.fields["deploy"];
  return HasKeysOfServer(service) || deploy["mode"] || deploy["placement"] ||
         model::Of(service.out.spec).Has(option::kSchedule);
}

// A schedule restarts a server. Any other command must be a job, or it would run in a loop.
Status ConvertSchedule(ServiceDraft& service, bool restarts_always) {
  pb::ServiceSpec& spec = service.out.spec;
  const model::Service wanted = model::Of(spec);
  if (!wanted.Has(option::kSchedule) || wanted.IsJob() || restarts_always ||
      HasKeysOfServer(service))
    return Status::Ok();
  if (const Fields mode = service.fields["deploy"]["mode"]; !mode.text().empty()) {
    return mode.Error(service.Path("deploy.mode") + " is " + mode.text() +
                      ", so the command would also run between the times of swarm.schedule; use " +
                      mode.text() +
                      "-job, or add restart: always to restart a server at those times");
  }
  SetJobSize(spec.replicated().replicas(), &spec);
  return Status::Ok();
}

Status ConvertRestarts(ServiceDraft& service) {
  const Fields restart = service.fields["restart"];
  const Fields policy = service.fields["deploy"]["restart_policy"];
  pb::TaskSpec& task = service.task();
  if (!restart.text().empty()) {
    SWARM_RETURN_IF_ERROR(ConvertRestart(restart, task.mutable_restart()));
  } else if (policy) {
    task.mutable_restart()->set_condition(pb::RestartPolicy::ANY);
  }
  if (policy) SWARM_RETURN_IF_ERROR(ConvertRestartPolicy(policy, task.mutable_restart()));

  const bool has_policy = !restart.text().empty() || policy;
  const bool always =
      has_policy && model::Of(service.out.spec).restart().when == model::Restart::When::kAlways;
  SWARM_RETURN_IF_ERROR(ConvertSchedule(service, always));
  const model::Service wanted = model::Of(service.out.spec);
  // As under cron, a failed run waits for its next time.
  if (wanted.IsScheduledJob() && !has_policy)
    task.mutable_restart()->set_condition(pb::RestartPolicy::NONE);
  if (always || ShowsSignsOfServer(service) || wanted.Has(option::kMayComplete))
    return Status::Ok();
  // Labels say this instead of the policy `none`, with which the service would also stay stopped
  // after a drain or a reboot.
  option::kMayComplete.Set(service.labels(), "true");
  if (!has_policy && !wanted.Has(option::kRunOnce)) option::kRunOnce.Set(service.labels(), "true");
  return Status::Ok();
}

// `text` has a form such as "linux/arm64/v8", "linux" or "amd64".
void AddPlatforms(const std::string& text, pb::Placement* out) {
  std::vector<std::string> parts = Split(ToLower(text), '/');
  if (parts.size() == 1 && parts[0] != "linux" && parts[0] != "windows") {
    parts.insert(parts.begin(), "linux");
  }
  parts.resize(2);
  std::vector<std::string> architectures = {parts[1]};
  // Add the kernel's names, which nodes report. The scheduler translates only amd64 and arm64.
  if (parts[1] == "arm") architectures = {"arm", "armv6l", "armv7l"};
  if (parts[1] == "386") architectures = {"386", "i686"};
  for (const std::string& architecture : architectures) {
    pb::Platform* platform = out->add_platforms();
    platform->set_os(parts[0]);
    platform->set_architecture(architecture);
  }
}

void ConvertPlacement(const Fields& service, pb::Placement* out) {
  const Fields given = service["deploy"]["placement"];
  given["constraints"].AppendTo(out->mutable_constraints());
  for (const config::Node& item : given["preferences"].items()) {
    out->add_preferences()->mutable_spread()->set_spread_descriptor(Fields(item)["spread"].text());
  }
  out->set_max_replicas(static_cast<std::uint64_t>(given["max_replicas_per_node"].integer()));
  if (!service["platform"].text().empty()) AddPlatforms(service["platform"].text(), out);
}

Status ConvertAmounts(const Fields& cpus, const Fields& memory, pb::Resources* out) {
  if (memory) out->set_memory_bytes(std::max<std::int64_t>(memory.size(), 0));
  if (cpus.text().empty()) return Status::Ok();
  const auto nanos = ParseNanoCpus(cpus.text());
  if (!nanos.ok()) return cpus.Error(nanos.status().message());
  out->set_nano_cpus(*nanos);
  return Status::Ok();
}

Status ConvertResources(ServiceDraft& service) {
  const Fields& given = service.fields;
  const Fields limits = given["deploy"]["resources"]["limits"];
  const Fields reserved = given["deploy"]["resources"]["reservations"];
  pb::ResourceRequirements& out = *service.task().mutable_resources();
  if (limits || given["cpus"] || given["mem_limit"]) {
    SWARM_RETURN_IF_ERROR(ConvertAmounts(given["cpus"], given["mem_limit"], out.mutable_limits()));
    SWARM_RETURN_IF_ERROR(ConvertAmounts(limits["cpus"], limits["memory"], out.mutable_limits()));
  }
  if (reserved || given["mem_reservation"]) {
    pb::Resources* amounts = out.mutable_reservations();
    SWARM_RETURN_IF_ERROR(ConvertAmounts(Fields(), given["mem_reservation"], amounts));
    SWARM_RETURN_IF_ERROR(ConvertAmounts(reserved["cpus"], reserved["memory"], amounts));
  }
  for (const config::Node& item : reserved["generic_resources"].items()) {
    const Fields discrete = Fields(item)["discrete_resource_spec"];
    if (discrete["kind"].text().empty()) {
      return Fields(item).Error("write it as discrete_resource_spec: {kind: gpu, value: 2}");
    }
    auto* resource = out.mutable_reservations()->add_generic()->mutable_discrete_resource_spec();
    resource->set_kind(discrete["kind"].text());
    resource->set_value(discrete["value"].integer());
  }
  service.container().set_pidslimit(
      limits["pids"].integer(std::max<std::int64_t>(given["pids_limit"].integer(), 0)));
  if (const Fields swappiness = given["mem_swappiness"]) {
    out.mutable_memory_swappiness()->set_value(swappiness.integer());
  }
  // `memswap_limit` counts memory plus swap, but swap_bytes only swap. In both, -1 means no limit.
  const std::int64_t total = given["memswap_limit"].size();
  const std::int64_t memory = out.limits().memory_bytes();
  if (total != 0 && (total > 0 || memory > 0)) {
    out.mutable_swap_bytes()->set_value(total < 0 ? -1 : std::max<std::int64_t>(total - memory, 0));
  }
  return Status::Ok();
}

}  // namespace

Status ConvertDeployment(Conversion& /*all*/, ServiceDraft& service) {
  const Fields deploy = service.fields["deploy"];
  pb::ServiceSpec& spec = service.out.spec;
  SWARM_RETURN_IF_ERROR(ConvertMode(service));
  if (const Fields update = deploy["update_config"]) {
    SWARM_RETURN_IF_ERROR(ConvertUpdate(update, spec.mutable_update()));
  }
  if (const Fields rollback = deploy["rollback_config"]) {
    SWARM_RETURN_IF_ERROR(ConvertUpdate(rollback, spec.mutable_rollback()));
  }
  service.out.has_update_order = !deploy["update_config"]["order"].text().empty();
  service.out.has_rollback_order = !deploy["rollback_config"]["order"].text().empty();
  SWARM_RETURN_IF_ERROR(ConvertRestarts(service));
  auto mode = pb::EndpointSpec::VIP;
  SWARM_RETURN_IF_ERROR(ReadWord(deploy["endpoint_mode"], pb::EndpointSpec::ResolutionMode_Parse,
                                 "vip, dnsrr", &mode));
  spec.mutable_endpoint()->set_mode(mode);
  ConvertPlacement(service.fields, service.task().mutable_placement());
  return ConvertResources(service);
}

void MakeJob(Conversion& all, ServiceDraft& service) {
  pb::ServiceSpec& spec = service.out.spec;
  if (model::Of(spec).IsJob()) return;
  option::kMayComplete.Erase(service.labels());
  option::kRunOnce.Erase(service.labels());
  if (spec.has_global()) {
    spec.mutable_global_job();
  } else {
    SetJobSize(spec.replicated().replicas(), &spec);
  }
  // If there is no restart policy, this creates a policy that never restarts, as in Compose.
  pb::RestartPolicy* restart = service.task().mutable_restart();
  const std::string because = "services." + service.key +
                              " runs as a job, because another service waits for it to complete";
  if (restart->condition() == pb::RestartPolicy::ANY) {
    restart->set_condition(pb::RestartPolicy::ON_FAILURE);
    all.Warn(service.fields, because + "; it is restarted only if it fails");
  }
  if (spec.has_update() || spec.has_rollback()) {
    spec.clear_update();
    spec.clear_rollback();
    all.Warn(service.fields["deploy"],
             because + "; update_config and rollback_config have no effect");
  }
}

}  // namespace swarm::ctl::convert
