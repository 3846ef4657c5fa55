#include "peers/peers.h"

#include <string>

namespace swarm::peers {

std::string_view ReleaseOf(const pb::NodeDescription& node) {
  const auto& labels = node.engine().labels();
  const auto found = labels.find(std::string(kAgentVersionLabel));
  return found != labels.end() ? std::string_view(found->second) : std::string_view();
}

bool RunsSwarmd(const pb::NodeDescription& node) { return !ReleaseOf(node).empty(); }

bool IsDockerEngine(const pb::NodeDescription& node) {
  return node.has_engine() && !RunsSwarmd(node);
}

}  // namespace swarm::peers
