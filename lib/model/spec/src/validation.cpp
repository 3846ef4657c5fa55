#include "service/validation.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "base/strings.h"
#include "constraint/constraint.h"

namespace swarm::services {
namespace {

namespace pb = ::docker::swarmkit::v1;

Status Invalid(std::string text) { return {Code::kInvalidArgument, std::move(text)}; }

bool IsAlnum(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

// Whether the name consists of letters and digits. Characters of `inner` may occur inside it.
bool HasValidCharacters(std::string_view name, std::string_view inner) {
  return !name.empty() && IsAlnum(name.front()) && IsAlnum(name.back()) &&
         std::all_of(name.begin(), name.end(),
                     [inner](char c) { return IsAlnum(c) || inner.contains(c); });
}

// As in SwarmKit, the size must be strictly below `limit`.
Status CheckData(std::string_view data, const std::string& word, std::size_t limit) {
  if (!data.empty() && data.size() < limit) return Status::Ok();
  return Invalid(word + " data must be larger than 0 and less than " + std::to_string(limit) +
                 " bytes");
}

constexpr std::array<std::string_view, 6> kBuiltInDrivers = {"overlay", "bridge", "macvlan",
                                                             "ipvlan",  "host",   "cni"};

// Returns the error for a driver that is not built in. Such a driver is a plugin of a Docker
// Engine, and a manager without an engine cannot look it up.
Status UnsupportedPluginError(const std::string& name) {
  return Invalid("plugin " + name + " not supported");
}

Status MissingDriverNameError() {
  return Invalid("driver name: if driver is specified name is required");
}

Status CheckDriver(const pb::NetworkSpec& spec) {
  if (!spec.has_driver_config()) return Status::Ok();
  const std::string& name = spec.driver_config().name();
  if (spec.ingress() && name != "overlay") {
    return {Code::kUnimplemented, "only overlay driver is currently supported for ingress network"};
  }
  if (name.empty()) return MissingDriverNameError();
  const auto* end = kBuiltInDrivers.end();
  return std::find(kBuiltInDrivers.begin(), end, base::ToLower(name)) == end
             ? UnsupportedPluginError(name)
             : Status::Ok();
}

Status CheckIpamDriver(const pb::IPAMOptions& ipam) {
  if (!ipam.has_driver()) return Status::Ok();
  const std::string& name = ipam.driver().name();
  if (name.empty()) return MissingDriverNameError();
  return base::ToLower(name) == "default" ? Status::Ok() : UnsupportedPluginError(name);
}

Status BadIpam(const std::string& what) { return Invalid("ipam configuration: " + what); }

Status NotInside(const pb::IPAMConfig& config, const std::string& what) {
  return BadIpam("subnet " + config.subnet() + " does not contain " + what);
}

// Like SwarmKit, checks only the first address of a range.
Status CheckRange(const pb::IPAMConfig& config, const base::IpPrefix& subnet) {
  if (config.range().empty()) return Status::Ok();
  const auto range = constraint::ParseSubnet(config.range());
  if (!range) return BadIpam("invalid range " + config.range());
  return subnet.Contains(range->address) ? Status::Ok()
                                         : NotInside(config, "range " + config.range());
}

Status CheckGateway(const pb::IPAMConfig& config, const base::IpPrefix& subnet) {
  if (config.gateway().empty()) return Status::Ok();
  const auto gateway = constraint::ParseAddress(config.gateway());
  if (!gateway) return BadIpam("invalid gateway " + config.gateway());
  return subnet.Contains(*gateway) ? Status::Ok()
                                   : NotInside(config, "gateway " + config.gateway());
}

Status CheckIpam(const pb::IPAMOptions& ipam) {
  SWARM_RETURN_IF_ERROR(CheckIpamDriver(ipam));
  for (const pb::IPAMConfig& config : ipam.configs()) {
    const auto subnet = constraint::ParseSubnet(config.subnet());
    if (!subnet) return BadIpam("invalid subnet " + config.subnet());
    SWARM_RETURN_IF_ERROR(CheckRange(config, *subnet));
    SWARM_RETURN_IF_ERROR(CheckGateway(config, *subnet));
  }
  return Status::Ok();
}

}  // namespace

Status CheckName(std::string_view name) {
  constexpr std::size_t kLongest = 63;
  if (name.empty()) return Invalid("meta: name must be provided");
  if (!HasValidCharacters(name, "-_"))
    return Invalid(
        "name must be valid as a DNS name component: letters, digits, \"-\" and \"_\", beginning "
        "and ending with a letter or digit");
  if (name.size() > kLongest) return Invalid("name must be 63 characters or fewer");
  return Status::Ok();
}

Status CheckSecretName(std::string_view name) {
  constexpr std::size_t kLongest = 64;
  if (name.empty()) return Invalid("name must be provided");
  if (name.size() > kLongest || !HasValidCharacters(name, "-_.")) {
    return Invalid(
        "invalid name, only 64 [a-zA-Z0-9-_.] characters allowed, and the start and end character "
        "must be [a-zA-Z0-9]");
  }
  return Status::Ok();
}

Status CheckSecretData(std::string_view data) { return CheckData(data, "secret", 512'000); }

Status CheckConfigData(std::string_view data) { return CheckData(data, "config", 1'024'000); }

Status CheckNetworkSpec(const pb::NetworkSpec& spec) {
  if (spec.attachable() && spec.ingress()) return Invalid("ingress network cannot be attachable");
  SWARM_RETURN_IF_ERROR(CheckName(spec.annotations().name()));
  if (spec.annotations().labels().contains(kPredefinedLabel)) {
    return {Code::kPermissionDenied, std::string("label ") + kPredefinedLabel +
                                         " is for internally created predefined networks and "
                                         "cannot be applied by users"};
  }
  SWARM_RETURN_IF_ERROR(CheckDriver(spec));
  return CheckIpam(spec.ipam());
}

}  // namespace swarm::services
