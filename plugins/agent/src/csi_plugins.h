// The CSI plugins of this node: what each says of the node, for the managers.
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
  // The folder that it shares with this node, as each of them sees it. Empty: it sees all of the
  // node's folders at their own paths.
  std::string node_folder = {};
  std::string plugin_folder = {};
};

class CsiPlugins : public std::enable_shared_from_this<CsiPlugins> {
 public:
  using ByName = std::map<std::string, CsiPlugin, std::less<>>;

  // The plugins that the agent's settings name. Connects to nobody yet.
  static Result<ByName> Dial(InstanceContext& context);

  // `changed`: a plugin has said something new.
  CsiPlugins(std::weak_ptr<Loop> weak_loop, Logger log, ByName plugins, Function<void()> changed)
      : weak_loop_(std::move(weak_loop)),
        log_(std::move(log)),
        plugins_(std::move(plugins)),
        changed_(std::move(changed)) {}

  // Asks every plugin who this node is.
  void Refresh();
  // Adds what they have said. Of one that does not answer, what it said last.
  void Describe(pb::NodeDescription* out) const;
  // Null if this node has none of that name.
  const CsiPlugin* Find(std::string_view name) const;

 private:
  void OnInfo(const std::string& name, const Result<csi::wire::NodeGetInfoResponse>& response);

  const std::weak_ptr<Loop> weak_loop_;
  const Logger log_;
  const ByName plugins_;
  Function<void()> changed_;
  std::map<std::string, pb::NodeCSIInfo> known_;  // by the plugin's name
  std::map<std::string, RaisedFault> silent_;     // those that did not answer last time
};

}  // namespace swarm::agent
