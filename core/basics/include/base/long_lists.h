// Constants and errors that redirect a call of Control.ListTasks to TaskLists.ListTasksInParts. The
// caller says in its metadata that it can read a list in parts. If the list is long, the leader
// answers with ReferralToParts. So a short list takes one call, and managers without this feature
// answer as usual.
#pragma once

#include <string_view>

#include "swarm/status.h"

namespace swarm::base {

// The caller's metadata key. Followers forward it to the leader, as they do every key that begins
// with "swarm-caller-". In a call of ListTasksInParts, the key asks for a first part that is as
// large as the other parts.
inline constexpr char kReadsPartsKey[] = "swarm-caller-reads-parts";

inline Status ReferralToParts() {
  return {Code::kOutOfRange, "the list may be too long for one message: call ListTasksInParts",
          Cause::kListTooLong};
}

inline bool IsReferralToParts(const Status& status) {
  return status.cause() == Cause::kListTooLong;
}

}  // namespace swarm::base
