// The plugin `access` drops a network alias of a deployer's service, such as "db", if the alias
// could take the traffic of another stack on a shared network.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "swarmkit/v1/specs.pb.h"

namespace swarm::access {

// Returns a warning for each alias that a client has sent and the manager has not stored.
inline std::vector<std::string> LeftOutAliases(const ::docker::swarmkit::v1::ServiceSpec& sent,
                                               const ::docker::swarmkit::v1::ServiceSpec& stored) {
  std::vector<std::string> out;
  const std::string& name = sent.annotations().name();
  const int count = std::min(sent.task().networks_size(), stored.task().networks_size());
  for (int i = 0; i < count; ++i) {
    for (const std::string& alias : sent.task().networks(i).aliases()) {
      if (std::ranges::count(stored.task().networks(i).aliases(), alias) > 0) continue;
      std::string& text = out.emplace_back("service " + name);
      text += ": the alias " + alias + " is left out on a network that it shares with other ";
      text += "stacks, where it could get their traffic; reach it there as " + name;
    }
  }
  return out;
}

}  // namespace swarm::access
