#include "controllers.h"

#include <utility>

namespace swarm::volumes {

Plugins Dial(InstanceContext& host, const std::map<std::string, std::string>& sockets,
             Duration timeout) {
  Plugins out;
  for (const auto& [name, socket] : sockets) {
    if (auto plugin = csi::Plugin::At(host.network(), socket, timeout); plugin.ok()) {
      out[name] = *std::move(plugin);
    } else {
      host.logger().Error("A CSI plugin cannot be reached",
                          {{"plugin", name}, {"error", plugin.status().ToString()}});
    }
  }
  return out;
}

Controllers::Controllers(ComponentContext& context, const Plugins& plugins) : context_(context) {
  for (const auto& [name, plugin] : plugins) known_[name].plugin = plugin;
}

bool Controllers::MayAttach(const std::string& name) const {
  const auto found = known_.find(name);
  return found != known_.end() && (!found->second.abilities || found->second.abilities->publishes);
}

void Controllers::Find(const std::string& name, Function<void(Result<Controller>)> done) {
  const auto found = known_.find(name);
  if (found == known_.end()) {
    return done(Status(Code::kFailedPrecondition,
                       "this manager has no CSI plugin \"" + name +
                           "\"; name it under csi_plugins of the component volumes"));
  }
  const Known& known = found->second;
  if (known.abilities) return done(Controller{known.plugin, *known.abilities});
  csi::AskController(known.plugin,
                     context_.Bind([this, name, done = std::move(done)](
                                       const Result<csi::ControllerAbilities>& abilities) mutable {
                       if (!abilities.ok()) return done(abilities.status());
                       Known& known = known_.at(name);
                       known.abilities = *abilities;
                       done(Controller{known.plugin, *known.abilities});
                     }));
}

}  // namespace swarm::volumes
