// The label that gives a service its domains. It is a label of the service or of its containers:
//
//   swarm.domain=shop.example.com:8000,www.shop.example.com:8000,shop.example.com:9000/api
//
// Threading: [any]; pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/status.h"
#include "swarmkit/v1/specs.pb.h"

namespace swarm::domains {

namespace pb = ::docker::swarmkit::v1;

inline constexpr std::size_t kMostRoutes = 100;  // per service

struct Route {
  std::string host;  // in lower case, without a dot at its end
  std::string path;  // a prefix such as "/api", without a trailing slash; empty matches all paths
  std::uint16_t port = 0;  // the port on which the tasks listen

  friend bool operator==(const Route&, const Route&) = default;
};

// Whether `host` and `path` are as Parse returns them. They then have only letters, digits and
// the characters - . _ ~ /, but a host may begin with "*."
bool IsHost(std::string_view host);
bool IsPath(std::string_view path);

// No two routes of the result have the same host and path.
Result<std::vector<Route>> Parse(std::string_view value);
// Returns the value of swarm.domain, or null if the service has no such label.
const std::string* LabelOf(const pb::ServiceSpec& spec);
// Returns no routes if the label is absent or invalid (a Docker Engine accepts any value), if the
// service is a job, or if its containers have no network (the label swarm.network-mode).
std::vector<Route> RoutesOf(const pb::ServiceSpec& spec);

// Returns the task ports to which the service's domains lead. Each of them gets a port of the
// routing mesh: see mesh/ports.h.
std::set<std::uint16_t> TargetsOf(const pb::ServiceSpec& spec);

// Returns 80 or 443 if the service publishes that TCP port on every node, and so conflicts with the
// gateway's proxy. Otherwise returns 0. A port that `before` already publishes in this way is
// ignored.
std::uint16_t ProxyPortOf(const pb::ServiceSpec& spec, const pb::ServiceSpec* before = nullptr);

// Returns a URL such as "https://shop.example.com/api".
std::string UrlOf(const Route& route);

}  // namespace swarm::domains
