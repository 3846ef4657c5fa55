#include "domains/label.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/strings.h"
#include "model/service.h"

namespace swarm::domains {
namespace {

// RFC 1035, 2.3.4.
constexpr std::size_t kLongestHost = 253;
constexpr std::size_t kLongestHostPart = 63;
constexpr std::size_t kLongestPath = 200;

bool IsDigit(char c) { return c >= '0' && c <= '9'; }
bool IsHostCharacter(char c) { return (c >= 'a' && c <= 'z') || IsDigit(c) || c == '-'; }

bool IsHostPart(const std::string& part) {
  return !part.empty() && part.size() <= kLongestHostPart && part.front() != '-' &&
         part.back() != '-' && std::ranges::all_of(part, IsHostCharacter);
}

bool IsPathPart(const std::string& part) {
  return !part.empty() && part != "." && part != ".." && std::ranges::all_of(part, [](char c) {
    return IsHostCharacter(c) || (c >= 'A' && c <= 'Z') || c == '.' || c == '_' || c == '~';
  });
}

Status LabelError(std::string_view item, const std::string& why) {
  constexpr std::size_t kShown = 100;
  return {Code::kInvalidArgument, "label " + std::string(option::kDomain.key) + ": \"" +
                                      std::string(item.substr(0, kShown)) +
                                      (item.size() > kShown ? "..." : "") + "\" " + why};
}

std::string HostErrorText(std::string_view host) {
  if (host.contains('*'))
    return "has an invalid wildcard: * must be the whole first part, as in *.example.com";
  if (std::ranges::any_of(host, [](char c) { return static_cast<unsigned char>(c) > 127; })) {
    return "has non-ASCII letters: write the domain in the form that begins with xn--";
  }
  if (host.contains('_'))
    return "has an underscore, which a domain cannot contain: write a hyphen instead";
  return "has no valid domain: write a name such as shop.example.com, not an IP address";
}

Result<Route> ParseOne(std::string_view item) {
  std::string_view rest = item;
  if (base::ToLower(rest.substr(0, 8)) == "https://") rest.remove_prefix(8);
  if (rest.contains("://")) {
    return LabelError(item, "names a protocol: write only DOMAIN:PORT");
  }
  const std::size_t colon = rest.find(':');
  if (colon == std::string_view::npos) {
    return LabelError(
        item,
        "has no port: add the port on which the containers listen, as in shop.example.com:8000");
  }
  // The path may follow the port, as in a URL, or precede it.
  const std::size_t slash = std::min(rest.find('/'), rest.size());
  const std::string_view port =
      rest.substr(colon + 1, slash > colon ? slash - colon - 1 : rest.size());
  Route route{base::ToLower(rest.substr(0, std::min(colon, slash))),
              std::string(rest.substr(slash, slash < colon ? colon - slash : rest.size()))};
  if (route.host.ends_with('.')) route.host.pop_back();
  if (route.path.ends_with('/')) route.path.pop_back();
  if (!IsHost(route.host)) return LabelError(item, HostErrorText(route.host));
  const auto [end, error] = std::from_chars(port.data(), port.data() + port.size(), route.port);
  if (error != std::errc() || end != port.data() + port.size() || route.port == 0) {
    return LabelError(item, "has no valid port: write a number from 1 to 65535 after the colon");
  }
  if (!IsPath(route.path)) {
    return LabelError(item,
                      "has no valid path: write a prefix such as /api, of up to 200 letters, "
                      "digits and the characters - . _ ~ /");
  }
  return route;
}

bool PublishesEverywhere(const pb::ServiceSpec& spec, std::uint16_t number) {
  return std::ranges::any_of(spec.endpoint().ports(), [number](const pb::PortConfig& port) {
    return port.published_port() == number && port.protocol() == pb::PortConfig::TCP &&
           port.publish_mode() == pb::PortConfig::INGRESS;
  });
}

}  // namespace

bool IsHost(std::string_view host) {
  if (host.size() > kLongestHost) return false;
  if (host.starts_with("*.") && host.find('.', 2) != std::string_view::npos) host.remove_prefix(2);
  const auto parts = base::Split(host, '.');
  return std::ranges::all_of(parts, IsHostPart) && !std::ranges::all_of(parts.back(), IsDigit);
}

bool IsPath(std::string_view path) {
  return path.empty() || (path.size() <= kLongestPath && path.front() == '/' &&
                          std::ranges::all_of(base::Split(path.substr(1), '/'), IsPathPart));
}

Result<std::vector<Route>> Parse(std::string_view value) {
  const auto items = base::SplitNonEmpty(value, ", \t\r\n");
  if (items.size() > kMostRoutes) {
    return LabelError(value, "has more than 100 domains: divide them among several services");
  }
  std::vector<Route> routes;
  for (const std::string& item : items) {
    SWARM_ASSIGN_OR_RETURN(Route route, ParseOne(item));
    const auto same = std::ranges::find_if(routes, [&route](const Route& earlier) {
      return earlier.host == route.host && earlier.path == route.path;
    });
    if (same == routes.end()) {
      routes.push_back(std::move(route));
    } else if (same->port != route.port) {
      return LabelError(item, "gives " + UrlOf(route) + " a second port: keep one of them");
    }
  }
  return routes;
}

const std::string* LabelOf(const pb::ServiceSpec& spec) {
  return model::Of(spec).TextOf(option::kDomain);
}

std::vector<Route> RoutesOf(const pb::ServiceSpec& spec) {
  const model::Service service = model::Of(spec);
  const auto label = service.Get(option::kDomain);
  if (!label || service.IsJob() || service.HasNoNetwork()) return {};
  auto routes = Parse(*label);
  return routes.ok() ? *std::move(routes) : std::vector<Route>();
}

std::set<std::uint16_t> TargetsOf(const pb::ServiceSpec& spec) {
  std::set<std::uint16_t> out;
  for (const Route& route : RoutesOf(spec)) out.insert(route.port);
  return out;
}

std::uint16_t ProxyPortOf(const pb::ServiceSpec& spec, const pb::ServiceSpec* before) {
  for (const std::uint16_t port : {std::uint16_t{80}, std::uint16_t{443}}) {
    if (PublishesEverywhere(spec, port) && !(before && PublishesEverywhere(*before, port))) {
      return port;
    }
  }
  return 0;
}

std::string UrlOf(const Route& route) { return "https://" + route.host + route.path; }

}  // namespace swarm::domains
