// The CSI plugins that this manager can ask for storage.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "csi/abilities.h"
#include "swarm/component.h"

namespace swarm::volumes {

using Plugins = std::map<std::string, csi::PluginPtr, std::less<>>;

// `sockets`: their paths, by the plugins' names. Connects to nobody yet.
Plugins Dial(InstanceContext& host, const std::map<std::string, std::string>& sockets,
             Duration timeout);

struct Controller {
  csi::PluginPtr plugin;
  csi::ControllerAbilities abilities;
};

// Threading: [loop].
class Controllers {
 public:
  Controllers(ComponentContext& context, const Plugins& plugins);

  bool Has(const std::string& name) const { return known_.contains(name); }
  // Whether it attaches volumes to nodes, or has not yet said.
  bool MayAttach(const std::string& name) const;
  // The plugin, once it has said what it can do. `done` runs on the loop. FailedPrecondition if the
  // settings do not name it.
  void Find(const std::string& name, Function<void(Result<Controller>)> done);

 private:
  struct Known {
    csi::PluginPtr plugin;
    std::optional<csi::ControllerAbilities> abilities;
  };
  ComponentContext& context_;
  std::map<std::string, Known, std::less<>> known_;
};

}  // namespace swarm::volumes
