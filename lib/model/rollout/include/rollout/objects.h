// Helpers that tell which stack an object belongs to, and that classify the errors of writes.
#pragma once

#include <string>

#include "model/service.h"
#include "swarm/store.h"
#include "swarm/store_errors.h"

namespace swarm::rollout {

inline constexpr const char* kImageLabel = "com.docker.stack.image";

inline bool IsVersionConflict(const Status& status) {
  return status.cause() == Cause::kSequenceConflict;
}

// Whether the error says nothing about the request, because no manager answered in time.
inline bool IsUnanswered(const Status& status) {
  return status.code() == Code::kUnavailable || status.code() == Code::kDeadlineExceeded ||
         status.code() == Code::kCancelled || store_errors::Is(status, store_errors::kLostLeader) ||
         store_errors::Is(status, store_errors::kStopped);
}

template <class Object>
const std::string& NameOf(const Object& object) {
  return object.spec().annotations().name();
}

// A job of `swarmctl run` does not count as a service of the stack. It has the stack's label only
// for access control.
inline bool IsServiceOf(const std::string& stack, const pb::Service& service) {
  return model::Of(service).deployed_stack() == stack;
}

template <class Object>
std::string OwnerText(const Object& object) {
  const std::string& stack = model::StackOf(object);
  return stack.empty() ? "no stack" : "the stack " + stack;
}

}  // namespace swarm::rollout
