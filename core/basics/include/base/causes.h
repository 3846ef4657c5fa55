// Groups of causes that callers treat alike.
// Threading: [any]; pure functions.
#pragma once

#include "swarm/status.h"

namespace swarm::base {

// Whether the cause describes a file or a connection of this process.
constexpr bool IsLocal(Cause cause) {
  return (cause >= Cause::kUnknownAuthority && cause <= Cause::kDiskFull) ||
         (cause >= Cause::kNotConnected && cause <= Cause::kRootNotYetValid);
}

// Whether a call failed because this process could not connect, or has lost its connection.
inline bool IsConnectionFailure(const Status& status) {
  return (status.code() == Code::kUnavailable || status.code() == Code::kDeadlineExceeded) &&
         IsLocal(status.cause()) && status.cause() != Cause::kDiskFull;
}

// The cause that the caller of a failed call gets.
inline Cause CauseForCaller(const Status& status) {
  if (IsConnectionFailure(status)) return Cause::kPeerUnreachable;
  return IsLocal(status.cause()) ? Cause::kOther : status.cause();
}

// The trailer with that cause's number. Every error has it, so that the caller can tell an error
// without a cause from an error of a peer that sends no causes.
inline constexpr char kCauseTrailer[] = "swarm-cause";

}  // namespace swarm::base
