// The plugins of a node, as its agent reports them in an engine label, which every manager keeps.
// Threading: [any]; pure functions.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/node_plugins.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::plugin_list {

// A node's conditions::NodeFact::kPlugins looks like "agent,house-rules@1.2,raft;executor-oci". The
// plugins after the semicolon are executors and network plugins, which depend on the machine. To
// save space, a version is omitted if it equals swarmd's version.

struct Plugin {
  std::string version;  // if empty, the version is that of swarmd
  // True for an executor or a network plugin. Managers need not have the same plugins of these
  // kinds.
  bool of_machine = false;

  friend bool operator==(const Plugin&, const Plugin&) = default;
};

struct List {
  std::string release;  // the version of swarmd
  std::map<std::string, Plugin> plugins;
};

std::string LabelOf(const base::NodePlugins& node, std::string_view release);
// Returns nothing for a Docker Engine, and for a node without an agent.
std::optional<List> Of(const docker::swarmkit::v1::Node& node);

// Returns texts such as "agent" and "house-rules 1.2".
std::vector<std::string> Names(const List& list);
// Returns the node's hostname, or else its ID.
const std::string& NameOf(const docker::swarmkit::v1::Node& node);

// Returns one sentence for each way in which the managers among `nodes` differ, such as
// "house-rules: m1 has 1.2; m2 and m3 lack it". Managers without a list are left out. The order of
// `nodes` has no effect.
std::vector<std::string> DifferencesOfManagers(
    const std::vector<const docker::swarmkit::v1::Node*>& nodes);
// The advice that accompanies these differences.
inline constexpr char kEqualPluginsAdvice[] =
    "Any manager can lead, so give all of them the same version of swarmd and the same `plugins`, "
    "apart from executors and networks";

}  // namespace swarm::plugin_list
