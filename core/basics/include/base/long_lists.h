// How a call of Control.ListTasks turns into one of TaskLists.ListTasksInParts. The caller says in
// its metadata that it can read parts, and a leader refers it to them if the list is long. So short
// lists take one call, and managers that know nothing of this answer as ever.
#pragma once

#include <string_view>

#include "swarm/status.h"

namespace swarm::base {

inline constexpr char kListTasks[] = "/docker.swarmkit.v1.Control/ListTasks";
inline constexpr char kListTasksInParts[] = "/swarmd.v1.TaskLists/ListTasksInParts";

// Followers forward keys that begin like this. With ListTasksInParts, it asks for a first part that
// has the size of the others.
inline constexpr char kReadsPartsKey[] = "swarm-caller-reads-parts";

inline Status ReferralToParts() {
  return {Code::kOutOfRange, "the list may be too long for one message: call ListTasksInParts",
          Cause::kListTooLong};
}

inline bool IsReferralToParts(const Status& status) {
  return status.cause() == Cause::kListTooLong;
}

}  // namespace swarm::base
