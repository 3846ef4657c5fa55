// Classifies the errors of the image store.
#pragma once

#include "swarm/status.h"

namespace swarm::images {

// Returns whether the disk is full. The status code cannot tell, because a registry's rate limit
// has the same code.
bool IsDiskFull(const Status& status);
// Returns whether a retry may succeed, either by itself or once the disk has more free space.
inline bool IsRetryable(const Status& status) {
  return status.code() == Code::kUnavailable || status.code() == Code::kDeadlineExceeded ||
         status.code() == Code::kResourceExhausted;
}

}  // namespace swarm::images
