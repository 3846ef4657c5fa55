#include "versions.h"

#include <algorithm>
#include <string>

#include "service/image_pins.h"
#include "service/up_to_date.h"
#include "slots/stops.h"
#include "task_counts/verdict.h"

namespace swarm::releases {
namespace {

// Returns whether the record of earlier specifications belongs to the service's current version. A
// leader without this plugin may have updated the service since the record was written.
bool IsRecordCurrent(const std::optional<api::ServiceVersions>& record,
                     const pb::Service& service) {
  return record && record->version() == service.spec_version().index();
}

}  // namespace

bool HasRun(const pb::Service& service, const Reader& reader) {
  using Update = pb::UpdateStatus;
  const pb::ServiceSpec& spec = service.spec();
  const auto state = service.update_status().state();
  if (state == Update::PAUSED || state == Update::ROLLBACK_PAUSED) return false;
  // A completed update shows that the tasks ran, unless its failure_action is `continue`.
  if (state == Update::COMPLETED && spec.update().failure_action() != pb::UpdateConfig::CONTINUE) {
    return true;
  }
  if (spec.has_replicated() && spec.replicated().replicas() == 0) return true;
  // A task that runs between two crashes proves nothing about a new version.
  const bool is_new_version = state == Update::UPDATING || state == Update::COMPLETED;
  bool ran = false;
  (void)reader.FindTasks(By::Service(service.id()), [&](const TaskPtr& task) {
    const bool failed = task_counts::HasFailed(*task);
    const bool works = task->status.state == pb::RUNNING || task->status.state == pb::COMPLETE ||
                       (task->status.container && slots::IsVacated(*task));
    if (failed ? !is_new_version : !works) return true;
    if (!services::IsUpToDate(service, *task, reader.Get<pb::Node>(task->node_id).get())) {
      return true;
    }
    ran = !failed;
    return is_new_version && ran;
  });
  return ran;
}

std::optional<api::ServiceVersions> VersionsAfter(const pb::Service& before, bool before_ran,
                                                  std::optional<api::ServiceVersions> record,
                                                  const pb::Service& after) {
  if (before_ran && after.has_previous_spec() && !SameVersion(before.spec(), after.spec())) {
    return std::nullopt;
  }
  if (!IsRecordCurrent(record, before)) {
    record.emplace();
    if (before.has_previous_spec()) *record->add_specs() = WithoutLogin(before.previous_spec());
  }
  api::ServiceVersions out;
  out.set_version(after.spec_version().index());
  if (before_ran) *out.add_specs() = WithoutLogin(before.spec());
  for (const pb::ServiceSpec& spec : record->specs()) {
    if (out.specs().empty() || (out.specs_size() == 1 && !SameVersion(out.specs(0), spec))) {
      *out.add_specs() = spec;
    }
  }
  return out;
}

bool HasRenewedItsImage(const pb::Service& service, const Reader& reader) {
  const std::string digest = services::PinnedDigestOf(reader, service);
  if (digest.empty() || !service.has_previous_spec() ||
      !SameVersion(service.spec(), service.previous_spec()))
    return false;
  api::ImagePin before = services::PinScopeOf(service);
  before.set_force_update(service.previous_spec().task().force_update());
  const auto pins = services::kImagePins.Get(reader, service.id()).value_or(api::ImagePins());
  return std::ranges::any_of(pins.pins(), [&](const api::ImagePin& pin) {
    return services::SameScope(pin, before) && !pin.digest().empty() && pin.digest() != digest;
  });
}

api::GetRollbackTargetResponse RollbackTarget(const pb::Service& service,
                                              const std::optional<api::ServiceVersions>& record) {
  api::GetRollbackTargetResponse out;
  if (!IsRecordCurrent(record, service)) return out;
  for (const pb::ServiceSpec& spec : record->specs()) {
    if (SameVersion(spec, service.spec())) continue;
    if (service.has_previous_spec() && SameVersion(spec, service.previous_spec())) return out;
    *out.mutable_spec() = spec;
    break;
  }
  out.set_known(true);
  return out;
}

}  // namespace swarm::releases
