// Finds out which optional calls of the Container Storage Interface (CSI) a CSI plugin supports.
#pragma once

#include "csi/plugin.h"
#include "swarm/function.h"

namespace swarm::csi {

struct ControllerAbilities {
  // Whether the plugin supports CreateVolume and DeleteVolume. If not, volumes must already exist.
  bool creates = false;
  // Whether the plugin supports ControllerPublishVolume and ControllerUnpublishVolume.
  bool publishes = false;
  bool has_places = false;  // accepts topology requirements
};

// Asks the plugin for its abilities. `done` runs on any thread, and gets Unavailable while the
// plugin is still starting.
void AskController(const PluginPtr& plugin, Function<void(Result<ControllerAbilities>)> done);
// Asks the plugin whether volumes must be staged before they are published.
void AskNode(const PluginPtr& plugin, Function<void(Result<bool>)> done);

}  // namespace swarm::csi
