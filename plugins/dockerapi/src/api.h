// What the routes of Docker's API work with, and the table that leads to them. The server has one
// Api for the life of the node, and each request gets a copy for its caller (rights/client.h). All
// of it belongs to the loop of `scope`.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "async.h"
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
  // Call it before a response after which the node makes all plugins anew. Further requests then
  // wait for the new server.
  std::function<void()> stop_accepting = {};
  // The same node without engines and attachments, for callers that are no admins.
  const Api* without_engines = nullptr;
  access::Caller caller = {access::Caller::Kind::kSocket, "", "@", "", access::Role::kAdmin};
  // The request changes something, or is refused, without a call that the rpc table records.
  bool needs_record = false;
  OwnContainers own = {};
  // Returns a loop for work that may block.
  std::function<Loop&()> aside = {};
  // Null without the plugin images. It checks no rights: see ServesStoredImages.
  images::LocalImages* images = nullptr;
};

// One request on its route. It outlives the route's coroutine.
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
  // The route exists only while this returns true. Null: always.
  bool (*applies)(const Api& api) = nullptr;
  // The handler reads the body itself, with Exchange::Read.
  bool streams_body = false;
};

// The first route that fits answers. A request for engines that no route fits goes to them unread.
using Routes = std::span<const Route>;

// They are tried in this order. Each needs a rule in rights/route_rules.cpp.
Routes ContainerListRoutes();  // tasks/
Routes AttachRoutes();         // attach/
Routes EngineRoutes();         // engines/
Routes ImageRoutes();          // images/
Routes MembershipRoutes();     // swarm/: init, join, leave and unlock
Routes RegistryRoutes();       // swarm/: /distribution and /auth
// The other routes of swarm/.
std::vector<Routes> SwarmRoutes();
// tasks/: these answer for the containers and exec instances that no engine has.
Routes TaskContainerRoutes();
std::vector<const Route*> AllRoutes();

// Compares the method and the path, and sets `*object` if the pattern has one.
bool RouteFits(const Route& route, const Request& request, std::string* object);
// Returns null if no route but one of TaskContainerRoutes fits. `after` skips all routes up to that
// one.
const Route* FindRoute(const Api& api, const Request& request, std::string* object,
                       const Route* after = nullptr);

// Returns the response of the next route behind `after` that fits, or else that of the engines.
AsyncResponse PassToRouteAfter(Api& api, const Call& call, const Route& after);

// These two take the server's Api. The first says who gets a request for engines, before its body
// has come.
Async<http::Route> RouteByHead(const Api& shared, const Request& head);
// Answers the request by its route.
void Serve(const Api& shared, std::shared_ptr<Exchange> exchange);

// The message of the response to an exception begins so.
inline constexpr std::string_view kInternalError = "internal error: ";

// Says why this node cannot do what only managers can, and what to do.
Status NotManager(const Api& api);

}  // namespace swarm::dockerapi
