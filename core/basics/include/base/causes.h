// Classifies error causes (swarm::Cause) into groups that callers treat alike.
// Threading: [any]; pure functions.
#pragma once

#include "swarm/status.h"

namespace swarm::base {

// Returns whether the cause describes a file or a connection of this process.
constexpr bool IsLocal(Cause cause) {
  return (cause >= Cause::kUnknownAuthority && cause <= Cause::kDiskFull) ||
         (cause >= Cause::kNotConnected && cause <= Cause::kRootNotYetValid);
}

// Returns whether a call failed because this process could not connect, or lost its connection.
inline bool IsConnectionFailure(const Status& status) {
  return (status.code() == Code::kUnavailable || status.code() == Code::kDeadlineExceeded) &&
         IsLocal(status.cause()) && status.cause() != Cause::kDiskFull;
}

// Returns the cause to send to the remote caller of a failed call.
inline Cause CauseForCaller(const Status& status) {
  if (IsConnectionFailure(status)) return Cause::kPeerUnreachable;
  return IsLocal(status.cause()) ? Cause::kOther : status.cause();
}

// The gRPC trailer that carries the cause's number. Every error has this trailer, so that the
// caller can tell an error without a cause from the error of a peer that never sends causes.
inline constexpr char kCauseTrailer[] = "swarm-cause";

}  // namespace swarm::base
