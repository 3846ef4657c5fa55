// Which of the protocol's optional calls a plugin answers.
#pragma once

#include "csi/plugin.h"
#include "swarm/function.h"

namespace swarm::csi {

struct ControllerAbilities {
  bool creates = false;     // CreateVolume, DeleteVolume; else volumes exist under their names
  bool publishes = false;   // ControllerPublishVolume, ControllerUnpublishVolume
  bool has_places = false;  // takes topology requirements
};

// Ask the plugin. `done` runs on any thread; Unavailable while the plugin is still starting.
void AskController(const PluginPtr& plugin, Function<void(Result<ControllerAbilities>)> done);
// Whether volumes are staged before they are published.
void AskNode(const PluginPtr& plugin, Function<void(Result<bool>)> done);

}  // namespace swarm::csi
