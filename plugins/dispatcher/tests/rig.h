// This dispatcher in the rig of the conformance suite.
#pragma once

#include "conformance/dispatcher_suite.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_dispatcher;

namespace swarm::dispatcher {

using namespace std::chrono_literals;

using conformance::Changes;
using conformance::DefaultCluster;
using conformance::MakeTask;
using conformance::SpecWith;
using fakes::Received;

// Without delays and chance unless `changes` says so.
inline fakes::PluginUnderTest CalmDispatcher(fakes::SettingReader::Texts changes) {
  changes.insert({{"flush_interval", "0s"},
                  {"assignment_interval", "0s"},
                  {"heartbeat_epsilon", "0s"},
                  {"manager_poll", "1s"},
                  {"docker_plugins", "/nonexistent"}});
  return {.descriptor = &swarm_plugin_dispatcher, .settings = std::move(changes)};
}

class Rig : public conformance::DispatcherRig {
 public:
  using Texts = fakes::SettingReader::Texts;
  explicit Rig(const Texts& changes = {}) : DispatcherRig(CalmDispatcher(changes)) {}
};

}  // namespace swarm::dispatcher
