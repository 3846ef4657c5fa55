// The stack to which an object belongs. Threading: [any].
#pragma once

#include <string>

#include "model/option.h"

namespace swarm::model {

// Returns null if the label is absent, which checks of rights must tell from an empty label.
const std::string* StackLabelIn(const option::Labels& labels);

// These return "" for an object that is in no stack. The result borrows from the argument.
const std::string& StackOf(const option::Labels& labels);
inline const std::string& StackOf(const pb::Annotations& object) {
  return StackOf(object.labels());
}
inline const std::string& StackOf(const Task& task) { return StackOf(*task.service_annotations); }
inline const std::string& StackOf(const pb::Task& task) {
  return StackOf(task.service_annotations());
}
// For a service, a network, a secret, a config or a volume, or for its specification.
template <class Object>
const std::string& StackOf(const Object& object) {
  if constexpr (requires { object.spec(); }) {
    return StackOf(object.spec().annotations());
  } else {
    return StackOf(object.annotations());
  }
}

void SetStack(const std::string& stack, option::Labels* labels);

}  // namespace swarm::model
