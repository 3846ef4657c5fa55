// Reads and writes a node's conditions (faults such as a full disk) in the store. They are stored
// as engine labels, which managers of every release keep.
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

// This prefix is followed by the condition's name. The label's value is the message.
inline constexpr std::string_view kLabelPrefix = "swarm.condition.";
// This prefix is followed by a module's name. The label's value is a fault that the module keeps
// logging: see swarm/log.h.
inline constexpr std::string_view kLoggedPrefix = "swarm.logged.";

using Messages = std::map<std::string, std::string, std::less<>>;  // by the condition's name

// Sets the condition's label, or removes it if `message` is empty. A description without the field
// `engine` is left unchanged. Setting a label would create that field, and the scheduler would then
// assume that the node has an engine without plugins.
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

// Returns the node's conditions. A node that is not ready has none, because its last report may be
// out of date.
inline Messages Of(const docker::swarmkit::v1::Node& node) {
  Messages out;
  if (node.status().state() != docker::swarmkit::v1::NodeStatus::READY) return out;
  for (const auto& [key, message] : node.description().engine().labels()) {
    if (key.starts_with(kLabelPrefix)) out[key.substr(kLabelPrefix.size())] = message;
  }
  return out;
}

}  // namespace swarm::conditions
