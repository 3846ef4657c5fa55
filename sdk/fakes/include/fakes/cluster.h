// A World (fakes/world.h) for testing a whole feature. The plugin can serve calls, call its node,
// and run on several nodes.
//
//   fakes::FakeCluster cluster(swarm_plugin_my_feature);
//   cluster.StartLeader();
//   cluster.StartNode("w1", pb::WORKER);
//   auto pins = cluster.Call(example::Pins::kListPins, {});
//
// Of the control API, the cluster serves only RemoveService, RemoveSecret, RemoveConfig and
// RemoveNetwork, without their checks. Use Serve to add or replace a method.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "fakes/gateway.h"
#include "fakes/world.h"
#include "swarm/rpc_typed.h"

namespace swarm::fakes {

// Threading: everything on the simulation's thread.
class FakeCluster final : public World {
 public:
  // `settings` lists the settings that differ from their defaults, as texts like those in the YAML
  // file.
  explicit FakeCluster(const PluginDescriptor& plugin, const SettingReader::Texts& settings = {});
  ~FakeCluster();

  // Starts the plugin's units of the scope kLeader. Calling it again simulates a change of leader.
  void StartLeader();
  // Adds a node with its own simulated machine, and starts the plugin's units for that role.
  // Calling it again restarts the node, or changes its role. Returns the machine's runtime, which
  // has its clock and files.
  Runtime& StartNode(const std::string& id, pb::NodeRole role);
  void StopNode(const std::string& id);

  // Answers a method with `serve(request, reply)`.
  template <class Request, class Response, class Fn>
  void Serve(UnaryMethod<Request, Response> method, Fn serve) {
    Serve<Request>(method.path, std::move(serve));
  }
  template <class Request, class Fn>
  void Serve(const std::string& method, Fn serve) {
    served_.erase(method);
    const auto handle = [serve = std::move(serve)](const CallContextPtr&, const auto& request,
                                                   UnaryReply reply) mutable {
      serve(*request, std::move(reply));
    };
    served_[method] = router_.Register(method, MakeUnaryHandler<Request>(handle)).value();
  }

  // Calls a method as a client of the control socket does, and waits for the answer.
  template <class Request, class Response>
  Result<Response> Call(UnaryMethod<Request, Response> method,
                        const std::type_identity_t<Request>& request) {
    return Call<Response>(method.path, request);
  }
  template <class Response, class Request>
  Result<Response> Call(const std::string& method, const Request& request) {
    SWARM_ASSIGN_OR_RETURN(const Payload answer, CallWith(method, Payload::Of(request)));
    SWARM_ASSIGN_OR_RETURN(const auto response, answer.As<Response>());
    return *response;
  }

 private:
  struct Unit {
    std::unique_ptr<GatewayContext> context;
    std::unique_ptr<Instance> instance;
  };

  Unit StartUnit(const UnitDescriptor& descriptor, const FakeContext& context);
  void StopUnits(std::vector<Unit>& units);
  Result<Payload> CallWith(const std::string& method, Payload request);
  template <class Object, class Request>
  void ServeRemoval(const std::string& method, const std::string& (Request::*id)() const);

  const PluginDescriptor& plugin_;
  MemoryRouter router_;
  std::map<std::string, std::unique_ptr<Registration>> served_;
  std::vector<Unit> leader_;
  std::map<std::string, Runtime*> machines_;
  std::map<std::string, std::vector<Unit>> nodes_;
};

}  // namespace swarm::fakes
