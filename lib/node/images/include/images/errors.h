// Errors of the store that callers tell apart.
#pragma once

#include "swarm/status.h"

namespace swarm::images {

// A full disk has the same code as a registry's rate limit.
bool IsDiskFull(const Status& status);
// Whether the same request may succeed later without anybody's help, or on a disk with more room.
inline bool MayPass(const Status& status) {
  return status.code() == Code::kUnavailable || status.code() == Code::kDeadlineExceeded ||
         status.code() == Code::kResourceExhausted;
}

}  // namespace swarm::images
