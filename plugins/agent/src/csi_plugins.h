// The CSI plugins of this node, and the node information that each reports for the managers.
// Threading: [loop].
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "csi/plugin.h"
#include "swarm/bind.h"
#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/plugin.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::agent {

namespace pb = ::docker::swarmkit::v1;

struct CsiPlugin {
  csi::PluginPtr client;
  // The folder that the plugin shares with this node, by its path on each side. If empty, the
  // plugin sees all folders of the node at their usual paths.
  std::string node_folder = {};
  std::string plugin_folder = {};
};

class CsiPlugins : public std::enable_shared_from_this<CsiPlugins> {
 public:
  using ByName = std::map<std::string, CsiPlugin, std::less<>>;

  // Returns the plugins that the agent's settings name. Does not connect to them yet.
  static Result<ByName> Dial(InstanceContext& context);

  // `changed` is called when a plugin reports new information.
  CsiPlugins(std::weak_ptr<Loop> weak_loop, Logger log, ByName plugins, Function<void()> changed)
      : weak_loop_(std::move(weak_loop)),
        log_(std::move(log)),
        plugins_(std::move(plugins)),
        changed_(std::move(changed)) {}

  // Asks every plugin for its information about this node.
  void Refresh();
  // Adds the plugins' information to `out`. For an unreachable plugin, uses its last answer.
  void Describe(pb::NodeDescription* out) const;
  // Returns null if this node has no plugin of that name.
  const CsiPlugin* Find(std::string_view name) const;

 private:
  void OnInfo(const std::string& name, const Result<csi::wire::NodeGetInfoResponse>& response);

  const std::weak_ptr<Loop> weak_loop_;
  const Logger log_;
  const ByName plugins_;
  Function<void()> changed_;
  std::map<std::string, pb::NodeCSIInfo> known_;    // by the plugin's name
  std::map<std::string, RaisedFault> unreachable_;  // the plugins whose last call failed
};

}  // namespace swarm::agent
