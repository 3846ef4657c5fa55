// Adds the notices of the plugin local-volumes to the verdicts on services. Only that plugin knows
// where a slot's data is, so the clients that show verdicts fetch its notices themselves.
// Threading: [any]; pure functions.
#pragma once

#include "model/service.h"
#include "swarmd/v1/local_volumes.pb.h"
#include "task_counts/verdict.h"

namespace swarm::volumes {

// A task that waits for its data makes the service failing, and a task that runs without its data
// makes it degraded. A verdict that is as bad already stays unchanged.
inline void AddNotice(const swarmd::v1::VolumeNotice& notice, task_counts::Verdict* verdict) {
  using task_counts::State;
  const bool waits = notice.kind() == swarmd::v1::VolumeNotice::WAITING;
  if (!waits && notice.kind() != swarmd::v1::VolumeNotice::LEFT_BEHIND) return;
  if (verdict->service && model::Of(*verdict->service).IsOneOff()) return;
  const State state = waits ? State::kFailing : State::kDegraded;
  if (state >= verdict->state) return;
  verdict->state = state;
  verdict->reason = notice.text();
  verdict->task = nullptr;
}

}  // namespace swarm::volumes
