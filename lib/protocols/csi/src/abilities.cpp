#include "csi/abilities.h"

#include <algorithm>
#include <utility>

namespace swarm::csi {
namespace {

bool HasServiceCapability(const wire::GetPluginCapabilitiesResponse& response,
                          wire::PluginCapability::Service::Type type) {
  const auto& all = response.capabilities();
  return std::any_of(all.begin(), all.end(),
                     [type](const auto& one) { return one.service().type() == type; });
}

// Returns whether a CSI service lists this call among its capabilities.
template <class Response, class Type>
bool SupportsCall(const Response& response, Type type) {
  const auto& all = response.capabilities();
  return std::any_of(all.begin(), all.end(),
                     [type](const auto& one) { return one.rpc().type() == type; });
}

// The error for a request whose plugin was released meanwhile. Pending requests hold only a weak
// pointer, so that they do not keep the plugin alive.
Status PluginReleased() { return {Code::kCancelled, "the CSI plugin is no longer needed"}; }

void AskForCalls(const PluginPtr& plugin, ControllerAbilities known,
                 Function<void(Result<ControllerAbilities>)> done) {
  plugin->Call(wire::ControllerGetCapabilitiesRequest(),
               [known, done = std::move(done)](
                   const Result<wire::ControllerGetCapabilitiesResponse>& response) mutable {
                 if (!response.ok()) return done(response.status());
                 using Rpc = wire::ControllerServiceCapability::RPC;
                 known.creates = SupportsCall(*response, Rpc::CREATE_DELETE_VOLUME);
                 known.publishes = SupportsCall(*response, Rpc::PUBLISH_UNPUBLISH_VOLUME);
                 done(known);
               });
}

void AskForServices(const PluginPtr& plugin, Function<void(Result<ControllerAbilities>)> done) {
  plugin->Call(wire::GetPluginCapabilitiesRequest(),
               [weak = std::weak_ptr(plugin), done = std::move(done)](
                   const Result<wire::GetPluginCapabilitiesResponse>& response) mutable {
                 if (!response.ok()) return done(response.status());
                 const PluginPtr plugin = weak.lock();
                 if (!plugin) return done(PluginReleased());
                 using Service = wire::PluginCapability::Service;
                 ControllerAbilities known;
                 known.has_places =
                     HasServiceCapability(*response, Service::VOLUME_ACCESSIBILITY_CONSTRAINTS);
                 if (!HasServiceCapability(*response, Service::CONTROLLER_SERVICE))
                   return done(known);
                 AskForCalls(plugin, known, std::move(done));
               });
}

}  // namespace

void AskController(const PluginPtr& plugin, Function<void(Result<ControllerAbilities>)> done) {
  plugin->Call(wire::ProbeRequest(), [weak = std::weak_ptr(plugin), done = std::move(done)](
                                         const Result<wire::ProbeResponse>& response) mutable {
    if (!response.ok()) return done(response.status());
    const PluginPtr plugin = weak.lock();
    if (!plugin) return done(PluginReleased());
    if (response->has_ready() && !response->ready().value()) {
      return done(Status(Code::kUnavailable, "the CSI plugin is still starting"));
    }
    AskForServices(plugin, std::move(done));
  });
}

void AskNode(const PluginPtr& plugin, Function<void(Result<bool>)> done) {
  plugin->Call(
      wire::NodeGetCapabilitiesRequest(),
      [done = std::move(done)](const Result<wire::NodeGetCapabilitiesResponse>& response) mutable {
        if (!response.ok()) return done(response.status());
        done(SupportsCall(*response, wire::NodeServiceCapability::RPC::STAGE_UNSTAGE_VOLUME));
      });
}

}  // namespace swarm::csi
