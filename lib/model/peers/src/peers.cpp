#include "peers/peers.h"

#include "conditions/node_report.h"

namespace swarm::peers {

std::string_view ReleaseOf(const pb::NodeDescription& node) {
  return conditions::ValueOf(node, conditions::NodeFact::kRelease);
}

bool RunsSwarmd(const pb::NodeDescription& node) { return !ReleaseOf(node).empty(); }

bool IsDockerEngine(const pb::NodeDescription& node) {
  return node.has_engine() && !RunsSwarmd(node);
}

}  // namespace swarm::peers
