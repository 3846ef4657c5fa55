// Rules about nodes that several components share.
#pragma once

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <string>
#include <string_view>

#include "swarmkit/v1/objects.pb.h"

namespace swarm::constraint {

// Whether both are alike in what decides which tasks a node may have: its specification, what it
// says of itself, its role and its address.
inline bool SamePlace(const docker::swarmkit::v1::Node& a, const docker::swarmkit::v1::Node& b) {
  using google::protobuf::util::MessageDifferencer;
  return a.role() == b.role() && a.status().addr() == b.status().addr() &&
         MessageDifferencer::Equals(a.spec(), b.spec()) &&
         MessageDifferencer::Equals(a.description(), b.description());
}

// Whether the node's engine has the plugin. `type`: "Network", "Volume", "Log".
inline bool HasPlugin(const docker::swarmkit::v1::Node& node, std::string_view type,
                      const std::string& name) {
  const auto& plugins = node.description().engine().plugins();
  return std::any_of(plugins.begin(), plugins.end(), [&](const auto& plugin) {
    return plugin.type() == type && (plugin.name() == name || plugin.name() == name + ":latest");
  });
}

}  // namespace swarm::constraint
