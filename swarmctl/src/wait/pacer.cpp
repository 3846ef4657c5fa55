#include "wait/pacer.h"

#include <algorithm>

namespace swarm::ctl {

Status Pacer::Rest(Duration least, Duration poll_duration) {
  // Polling many tasks is expensive for the manager, so pause in proportion to the poll's duration.
  constexpr int kPauseToPollRatio = 4;
  Duration rest = std::max(least, poll_duration * kPauseToPollRatio);
  if (const auto left = run_.client.TimeLeft()) rest = std::min(rest, *left);
  return Pause(rest);
}

Status Pacer::Tolerate(const Status& error) {
  // The managers may be electing a leader, or one may be restarting.
  constexpr Duration kMaxUnreachableTime = std::chrono::minutes(1);
  SWARM_RETURN_IF_ERROR(CheckTimeout());
  // A manager that lacks a majority answers with the code kUnknown, as in SwarmKit.
  if (error.code() != Code::kUnavailable && error.cause() != Cause::kNoLeader) return error;
  const SteadyTime now = run_.environment.steady();
  if (!unreachable_since_) unreachable_since_ = now;
  return now - *unreachable_since_ > kMaxUnreachableTime ? error : Status::Ok();
}

Status Pacer::Pause(Duration duration) {
  if (run_.environment.pause(duration)) return CheckTimeout();
  return {Code::kCancelled, "no longer waiting for " + subject_ +
                                ", which continues in the background: " + progress_};
}

Status Pacer::CheckTimeout() const {
  const auto left = run_.client.TimeLeft();
  if (!left || *left > Duration::zero()) return Status::Ok();
  return {Code::kDeadlineExceeded,
          subject_ + " is not ready yet" + (progress_.empty() ? "" : ": " + progress_)};
}

}  // namespace swarm::ctl
