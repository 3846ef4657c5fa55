// A node's conditions in the store. They are engine labels, which every manager keeps.
// Threading: [any]; pure functions.
#pragma once

#include <functional>
#include <iterator>
#include <map>
#include <string>
#include <string_view>

#include "conditions/names.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::conditions {

// The condition's name follows, and the label's value is the message.
inline constexpr std::string_view kLabelPrefix = "swarm.condition.";
// The name of a module follows, and the value is a fault that it keeps logging: see swarm/log.h.
inline constexpr std::string_view kLoggedPrefix = "swarm.logged.";

using Messages = std::map<std::string, std::string, std::less<>>;  // by the condition's name

// An empty message clears. A description without an engine stays as it is, because the scheduler
// would take an empty engine for one without plugins.
inline void SetLabel(std::string_view name, std::string_view message,
                     docker::swarmkit::v1::NodeDescription* node) {
  if (!node->has_engine()) return;
  auto& labels = *node->mutable_engine()->mutable_labels();
  const std::string key = std::string(kLabelPrefix).append(name);
  if (message.empty()) {
    labels.erase(key);
  } else {
    labels[key] = std::string(message);
  }
}

// Removes the labels of conditions and of logged faults.
inline void ClearLabels(docker::swarmkit::v1::NodeDescription* node) {
  for (const std::string_view name : kNames) SetLabel(name, "", node);
  if (!node->has_engine()) return;
  auto& labels = *node->mutable_engine()->mutable_labels();
  for (auto next = labels.begin(); next != labels.end();)
    next = next->first.starts_with(kLoggedPrefix) ? labels.erase(next) : std::next(next);
}

// Empty unless the node is ready, because its last report may not hold any more.
inline Messages Of(const docker::swarmkit::v1::Node& node) {
  Messages out;
  if (node.status().state() != docker::swarmkit::v1::NodeStatus::READY) return out;
  for (const auto& [key, message] : node.description().engine().labels()) {
    if (key.starts_with(kLabelPrefix)) out[key.substr(kLabelPrefix.size())] = message;
  }
  return out;
}

}  // namespace swarm::conditions
