// The context that the routes of Docker's API work with, and the routing table. The server has one
// Api for the life of the node, and each request gets a copy for its caller (rights/client.h).
// Everything here runs on the loop of `scope`.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "coroutines/async.h"
#include "manager.h"
#include "request.h"
#include "responses.h"
#include "swarm/membership.h"
#include "tasks/own_containers.h"

namespace swarm::audit {
class Recorder;
}
namespace swarm::images {
class LocalImages;
}
namespace swarm::privileges {
class Policy;
}

namespace swarm::dockerapi {

class Attachments;
class Engines;
class Execs;
class Registries;

struct Api {
  AsyncScope& scope;
  const Clock& clock;
  Logger logger;
  Membership& membership;
  Channel& node;    // calls this node as swarmctl does, whatever its role
  Manager manager;  // is active only while the node is a manager
  Engines& engines;
  Registries& registries;
  Attachments& attachments;
  Execs& execs;
  // These are null on a node without their plugins.
  const privileges::Policy* policy;
  audit::Recorder* recorder;
  // Stops accepting connections. Call it before a response after which the node restarts all
  // plugins, so that further requests wait for the new server.
  std::function<void()> stop_accepting = {};
  // The Api for callers that are not admins. It has no engines, and attaches no containers to
  // overlay networks.
  const Api* without_engines = nullptr;
  access::Caller caller = {access::Caller::Kind::kSocket, "", "@", "", access::Role::kAdmin};
  // Whether the request needs its own audit record, because it changes something or is refused
  // without making an RPC that would be recorded.
  bool needs_record = false;
  OwnContainers own = {};
  // Returns a loop for work that may block.
  std::function<Loop&()> aside = {};
  // Null without the `images` plugin. It checks no rights, so routes must first ask
  // ServesStoredImages whether the caller may use it.
  images::LocalImages* images = nullptr;
};

// The arguments of a route's handler. The object outlives the handler's coroutine.
struct Call {
  const Request& request;
  std::shared_ptr<Exchange> exchange;
  std::string object;  // the part of the path that stands for {}
};

// An error becomes an ErrorResponse, and an exception the status 500.
using AsyncResponse = Async<Result<Response>>;

enum class Needs : unsigned char {
  kManager,  // other nodes answer with NotManager
  kAnyNode,
};

struct Route {
  std::string_view method;   // GET also stands for HEAD
  std::string_view pattern;  // "/services/{}/update"; the object may have slashes
  AsyncResponse (*handler)(Api& api, const Call& call);
  Needs needs = Needs::kManager;
  // If set, the route exists only while this function returns true.
  bool (*applies)(const Api& api) = nullptr;
  // If true, the handler reads the body itself, with Exchange::Read.
  bool streams_body = false;
};

// The first matching route answers. An engine request that matches no route is proxied unread.
using Routes = std::span<const Route>;

// The route groups are tried in this order. Each route needs a rule in rights/route_rules.cpp.
Routes ContainerListRoutes();  // tasks/
Routes AttachRoutes();         // attach/
Routes EngineRoutes();         // engines/
Routes ImageRoutes();          // images/
Routes MembershipRoutes();     // swarm/: init, join, leave and unlock
Routes RegistryRoutes();       // swarm/: /distribution and /auth
// The other routes of swarm/.
std::vector<Routes> SwarmRoutes();
// The routes of tasks/ that answer for the containers and exec instances that no engine has.
Routes TaskContainerRoutes();
std::vector<const Route*> AllRoutes();

// Compares the method and the path, and sets `*object` if the pattern has one.
bool RouteFits(const Route& route, const Request& request, std::string* object);
// Returns the first matching route, or null. Ignores TaskContainerRoutes. If `after` is set, the
// search begins with the route that follows it.
const Route* FindRoute(const Api& api, const Request& request, std::string* object,
                       const Route* after = nullptr);

// Returns the response of the first matching route that follows `after`, or else of the engines.
AsyncResponse PassToRouteAfter(Api& api, const Call& call, const Route& after);

// Decides from its head alone whether a handler or an engine gets an engine request. Here and in
// Serve, `shared` is the server's Api, not a caller's copy.
Async<http::Route> RouteByHead(const Api& shared, const Request& head);
// Answers the request by its route.
void Serve(const Api& shared, std::shared_ptr<Exchange> exchange);

// The prefix of the error message when a handler has thrown an exception.
inline constexpr std::string_view kInternalError = "internal error: ";

// Returns the error for a managers-only request on this node, with advice on what to do.
Status NotManager(const Api& api);

}  // namespace swarm::dockerapi
