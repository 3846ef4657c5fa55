// What the routes of Docker's API work with, and the table that leads to them. There is one Api for
// the life of the node. All of it belongs to the loop of `scope`.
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

namespace swarm::dockerapi {

class Attachments;
class Engines;
class Registries;

struct Api {
  AsyncScope& scope;
  const Clock& clock;
  Logger logger;
  Membership& membership;
  Channel& node;     // calls this node as swarmctl does, whatever its role
  Manager& manager;  // is active only while the node is a manager
  Engines& engines;
  Registries& registries;
  Attachments& attachments;
  // Call it before a response after which the node makes all plugins anew. Further requests then
  // wait for the new server.
  std::function<void()> stop_accepting = {};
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
};

// The first route that fits answers. A request for engines that no route fits goes to them unread.
using Routes = std::span<const Route>;

// They are tried in this order.
Routes AttachRoutes();      // attach/
Routes EngineRoutes();      // engines/
Routes MembershipRoutes();  // swarm/: init, join, leave and unlock
Routes RegistryRoutes();    // swarm/: /distribution and /auth
// The other routes of swarm/.
std::vector<Routes> SwarmRoutes();

// Compares the method and the path, and sets `*object` if the pattern has one.
bool RouteFits(const Route& route, const Request& request, std::string* object);
// Returns null if no route fits. `after` skips all routes up to that one.
const Route* FindRoute(const Api& api, const Request& request, std::string* object,
                       const Route* after = nullptr);

// Answers the request by its route.
void Serve(Api& api, std::shared_ptr<Exchange> exchange);

// The message of the response to an exception begins so.
inline constexpr std::string_view kInternalError = "internal error: ";

// Says why this node cannot do what only managers can, and what to do.
Status NotManager(const Api& api);

}  // namespace swarm::dockerapi
