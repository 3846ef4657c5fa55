#include "rights/route_rules.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "engines/engines.h"
#include "rights/client.h"

namespace swarm::dockerapi {
namespace {

using access::Role;

constexpr std::string_view kForViewers[] = {"GET /_ping",
                                            "GET /version",
                                            "GET /info",
                                            "GET /events",
                                            "GET /swarm",
                                            "GET /nodes",
                                            "GET /nodes/{}",
                                            "GET /services",
                                            "GET /services/{}",
                                            "GET /services/{}/logs",
                                            "GET /tasks",
                                            "GET /tasks/{}",
                                            "GET /tasks/{}/logs",
                                            "GET /secrets",
                                            "GET /secrets/{}",
                                            "GET /configs",
                                            "GET /configs/{}",
                                            "GET /networks",
                                            "GET /networks/{}",
                                            "GET /volumes",
                                            "GET /volumes/{}",
                                            "GET /containers/json",
                                            "GET /containers/{}/json",
                                            "GET /containers/{}/logs",
                                            "GET /containers/{}/stats"};

constexpr std::string_view kForDeployers[] = {
    "POST /auth", "GET /distribution/{}/json", "POST /services/create", "POST /services/{}/update",
    "DELETE /services/{}", "POST /secrets/create", "POST /secrets/{}/update", "DELETE /secrets/{}",
    "POST /configs/create", "POST /configs/{}/update", "DELETE /configs/{}",
    "POST /networks/create", "POST /networks/prune", "DELETE /networks/{}", "POST /volumes/create",
    "DELETE /volumes/{}", "POST /containers/{}/exec", "POST /exec/{}/start", "POST /exec/{}/resize",
    "GET /exec/{}/json", "GET /containers/{}/archive", "PUT /containers/{}/archive",
    // A deployer cannot reach any engine. The routes below only return an error that explains what
    // to use instead.
    "DELETE /containers/{}", "POST /containers/{}/start", "POST /containers/{}/stop",
    "POST /containers/{}/restart", "POST /containers/{}/kill", "POST /containers/{}/pause",
    "POST /containers/{}/unpause", "POST /containers/{}/rename", "POST /containers/{}/update",
    "POST /containers/{}/attach", "POST /containers/{}/resize", "POST /containers/{}/wait",
    "GET /containers/{}/attach/ws", "GET /containers/{}/top", "GET /containers/{}/changes",
    "GET /containers/{}/export"};

constexpr std::string_view kForAdmins[] = {"POST /swarm/init",
                                           "POST /swarm/join",
                                           "POST /swarm/leave",
                                           "POST /swarm/unlock",
                                           "POST /swarm/update",
                                           "GET /swarm/unlockkey",
                                           "POST /nodes/{}/update",
                                           "DELETE /nodes/{}",
                                           "POST /containers/create",
                                           "POST /containers/prune",
                                           "POST /commit",
                                           "POST /networks/{}/connect",
                                           "POST /networks/{}/disconnect",
                                           "PUT /volumes/{}",
                                           "POST /volumes/prune",
                                           "GET /images/json",
                                           "GET /images/{}/json",
                                           "GET /images/{}/history",
                                           "GET /images/get",
                                           "GET /images/{}/get",
                                           "POST /images/create",
                                           "POST /images/load",
                                           "POST /images/prune",
                                           "POST /images/{}/tag",
                                           "DELETE /images/{}",
                                           "POST /build/prune",
                                           "GET /plugins",
                                           "GET /system/df"};

std::string DescribeCaller(const access::Caller& caller) {
  if (caller.kind == access::Caller::Kind::kTask) {
    return "the socket of a task with the label swarm.docker-socket=viewer has the role viewer";
  }
  return "grant " + caller.name + " has the role " + std::string(access::RoleName(caller.role));
}

}  // namespace

std::optional<Role> LeastRoleFor(const Route& route) {
  const std::string key = std::string(route.method).append(" ").append(route.pattern);
  if (std::ranges::count(kForViewers, key) > 0) return Role::kViewer;
  if (std::ranges::count(kForDeployers, key) > 0) return Role::kDeployer;
  if (std::ranges::count(kForAdmins, key) > 0) return Role::kAdmin;
  return std::nullopt;
}

Status CheckRight(const access::Caller& caller, const Request& request, const Route* route) {
  if (IsAdmin(caller)) return Status::Ok();
  const Role least = route != nullptr ? LeastRoleFor(*route).value_or(Role::kAdmin) : Role::kAdmin;
  if (caller.role >= least) return Status::Ok();
  const std::string& path = request.path;
  std::string text = request.method + " " + path + " needs the role " +
                     std::string(access::RoleName(least)) + ", and " + DescribeCaller(caller);
  if (least == Role::kAdmin && IsForEngines(request)) {
    text += ". Whoever uses a Docker Engine directly is root on its machine; use services instead";
  }
  // `docker inspect` tries the next kind of object only after NotFound.
  const bool inspects = route == nullptr && request.method == "GET" && path.ends_with("/json") &&
                        IsForEngines(request);
  return {inspects ? Code::kNotFound : Code::kPermissionDenied, text};
}

}  // namespace swarm::dockerapi
