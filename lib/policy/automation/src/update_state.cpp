#include "automation/update_state.h"

#include <chrono>

#include "base/task_times.h"

namespace swarm::automation {
namespace {

constexpr Duration kUpdateStartDelay = std::chrono::seconds(5);

}  // namespace

UpdateState UpdateStateOf(const pb::Service& service, WallTime now) {
  using Status = pb::UpdateStatus;
  switch (service.update_status().state()) {
    case Status::UPDATING:
    case Status::ROLLBACK_STARTED:
      return UpdateState::kUnderWay;
    case Status::PAUSED:
    case Status::ROLLBACK_PAUSED:
      return UpdateState::kPaused;
    default:
      break;
  }
  // A change of the service clears its update status, and the orchestrator writes a new status when
  // it begins the update. So only a service without a status can have an update pending.
  if (service.has_update_status()) return UpdateState::kNone;
  const Duration age = now - base::BoundedTime(service.meta().updated_at());
  const bool fresh = age >= Duration::zero() && age < kUpdateStartDelay;
  return fresh ? UpdateState::kUnderWay : UpdateState::kNone;
}

}  // namespace swarm::automation
