#include "service_spec.h"

#include <cmath>
#include <string>
#include <utility>

#include "durations.h"
#include "errors.h"
#include "model/hooks.h"
#include "model/lenders.h"
#include "model/option_check.h"
#include "privileges/publish_addresses.h"
#include "service/validation.h"

namespace swarm::controlapi {
namespace {

constexpr std::uint64_t kSignBit = std::uint64_t{1} << 63;

// Counts are unsigned on the wire, and a client's negative number has its top bit set.
bool IsNegative(std::uint64_t count) { return (count & kSignBit) != 0; }

Status CheckMode(const pb::ServiceSpec& spec) {
  switch (spec.mode_case()) {
    case pb::ServiceSpec::kReplicated:
      if (IsNegative(spec.replicated().replicas())) {
        return Invalid("Number of replicas must be non-negative");
      }
      return Status::Ok();
    case pb::ServiceSpec::kReplicatedJob:
      if (IsNegative(spec.replicated_job().max_concurrent())) {
        return Invalid("Maximum concurrent jobs must not be negative");
      }
      if (IsNegative(spec.replicated_job().total_completions())) {
        return Invalid("Total completed jobs must not be negative");
      }
      return Status::Ok();
    case pb::ServiceSpec::kGlobal:
    case pb::ServiceSpec::kGlobalJob:
      return Status::Ok();
    case pb::ServiceSpec::MODE_NOT_SET:
      break;
  }
  return Invalid("Unrecognized service mode");
}

Status CheckUpdateConfig(const pb::UpdateConfig& config) {
  SWARM_ASSIGN_OR_RETURN(const Duration delay, ToDuration(config.delay()));
  if (delay < Duration::zero()) return Invalid("TaskSpec: update-delay cannot be negative");
  SWARM_ASSIGN_OR_RETURN(const Duration monitor, ToDuration(config.monitor()));
  if (monitor < Duration::zero()) return Invalid("TaskSpec: update-monitor cannot be negative");
  if (const float ratio = config.max_failure_ratio(); std::isnan(ratio) || ratio < 0 || ratio > 1) {
    return Invalid("TaskSpec: update-maxfailureratio cannot be less than 0 or bigger than 1");
  }
  return Status::Ok();
}

Status CheckUpdate(const pb::ServiceSpec& spec) {
  if (!spec.has_update()) return Status::Ok();
  if (model::Of(spec).IsJob()) return Invalid("Jobs may not have an update config");
  return CheckUpdateConfig(spec.update());
}

Status CheckEndpoint(const pb::ServiceSpec& spec) {
  const pb::EndpointSpec& endpoint = spec.endpoint();
  for (const pb::PortConfig& port : endpoint.ports()) {
    if (endpoint.mode() == pb::EndpointSpec::DNSRR &&
        port.publish_mode() == pb::PortConfig::INGRESS) {
      return Invalid(
          "EndpointSpec: port published with ingress mode can't be used with dnsrr mode");
    }
  }
  if (privileges::HasDuplicatePort(spec))
    return Invalid("EndpointSpec: duplicate published ports provided");
  return Status::Ok();
}

Status CheckOwnOptions(const pb::ServiceSpec& spec) {
  SWARM_RETURN_IF_ERROR(model::OptionCheck(model::Of(spec), "").Finish());
  for (const auto time : {model::HookTime::kPostStart, model::HookTime::kPreStop})
    SWARM_RETURN_IF_ERROR(model::HooksOf(time, spec.task().container()).status());
  return model::LendersOf(model::Of(spec)).status();
}

// Checks the options that need no plugin. A wrong value that another manager has stored must not
// block a change, so only new values count.
Status CheckOptions(const pb::ServiceSpec& spec, const pb::ServiceSpec* stored) {
  Status all = CheckOwnOptions(spec);
  if (all.ok() || stored == nullptr) return all;
  pb::ServiceSpec changed = spec;
  for (const option::Declaration* one : option::All()) {
    const std::string* before = model::Of(*stored).TextOf(*one);
    const std::string* after = model::Of(spec).TextOf(*one);
    if (before == nullptr || after == nullptr || *before != *after) continue;
    one->Erase(changed.mutable_annotations()->mutable_labels());
    one->Erase(changed.mutable_task()->mutable_container()->mutable_labels());
  }
  return CheckOwnOptions(changed);
}

}  // namespace

Status CheckServiceSpec(const pb::ServiceSpec& spec, const pb::ServiceSpec* stored) {
  SWARM_RETURN_IF_ERROR(services::CheckName(spec.annotations().name()));
  SWARM_RETURN_IF_ERROR(CheckTaskSpec(spec.task(), stored ? &stored->task() : nullptr));
  SWARM_RETURN_IF_ERROR(CheckMode(spec));
  SWARM_RETURN_IF_ERROR(CheckUpdate(spec));
  SWARM_RETURN_IF_ERROR(CheckEndpoint(spec));
  return CheckOptions(spec, stored);
}

}  // namespace swarm::controlapi
