#include "attach/container_json.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "attachment/start_gate.h"
#include "base/encoding.h"
#include "base/ip_address.h"
#include "base/strings.h"
#include "conditions/volume_notes.h"

namespace swarm::dockerapi {
namespace {

using conditions::EngineNote;

using attachment::kGatePipe;
using attachment::kGateProgram;

// Finds or adds a field. Engines ignore the case of names, so never send two spellings of a name.
Json& MutableField(Json& object, std::string_view name) {
  if (!object.is_object()) object = Json::object();
  for (auto field = object.begin(); field != object.end(); ++field) {
    if (base::EqualsIgnoreCase(field.key(), name)) return *field;
  }
  return object[std::string(name)];
}

// Returns a command as a list. Docker also accepts a single string.
Json CommandWords(const Json& words) {
  if (words.is_array()) return words;
  return words.is_null() ? Json::array() : Json::array({words});
}

// Removes the gate program and its argument from the front. Returns whether they were there.
bool RemoveGateWords(Json& words) {
  if (!words.is_array() || words.size() < 2 || words[0] != kGateProgram) return false;
  words.erase(words.begin(), words.begin() + 2);
  return true;
}

void RemoveGateMounts(Json& mounts, std::string_view target_field) {
  if (!mounts.is_array()) return;
  std::erase_if(mounts.get_ref<Json::array_t&>(), [target_field](const Json& mount) {
    const std::string target = TextIn(mount, target_field);
    return target == kGateProgram || target == kGatePipe;
  });
}

bool HideStartGate(Json& container) {
  const std::string prefix = std::string(kGateProgram) + " " + kGatePipe + " ";
  if (const std::string command = TextIn(container, "Command"); command.starts_with(prefix)) {
    container["Command"] = command.substr(prefix.size());
  } else if (TextIn(container, "Path") == kGateProgram) {
    Json words = CommandWords(FieldAt(container, "Args"));
    words.insert(words.begin(), kGateProgram);
    if (!RemoveGateWords(words) || words.empty()) return false;
    container["Path"] = words[0];
    container["Args"] = Json::array_t(words.begin() + 1, words.end());
    Json& entrypoint = MutableField(container["Config"], "Entrypoint");
    if (RemoveGateWords(entrypoint) && entrypoint.empty()) entrypoint = nullptr;
    RemoveGateMounts(MutableField(container["HostConfig"], "Mounts"), "Target");
  } else {
    return false;
  }
  RemoveGateMounts(container["Mounts"], "Destination");
  return true;
}

void ShowAddress(const std::string& network_id, const TaskAddress* place, Json& endpoint) {
  const auto prefix = place ? base::IpPrefix::Parse(place->address()) : std::nullopt;
  // As on Docker Engines, the MAC address follows from the IP address.
  std::string mac = prefix ? "02:42" : "";
  for (int shift = 24; prefix && shift >= 0; shift -= 8) {
    mac += ":" + base::FormatHex((prefix->address.number() >> shift) & 255U, 2);
  }
  MutableField(endpoint, "NetworkID") = network_id;
  endpoint["EndpointID"] = place ? place->task_id : "";
  endpoint["IPAddress"] = prefix ? prefix->address.ToString() : "";
  endpoint["IPPrefixLen"] = prefix ? prefix->bits : 0;
  endpoint["MacAddress"] = mac;
  endpoint["GlobalIPv6PrefixLen"] = 0;
  for (const char* none : {"Gateway", "IPv6Gateway", "GlobalIPv6Address"}) endpoint[none] = "";
  // Add these fields as null if they are missing.
  for (const char* kept : {"IPAMConfig", "Links", "Aliases", "DriverOpts"}) endpoint[kept];
}

bool IsPredefinedNetworkMode(const std::string& mode) {
  return mode.empty() || mode == "default" || mode == "bridge" || mode == "host" ||
         mode == "none" || mode.starts_with("container:");
}

Status CheckChosenAddress(const pb::Network& network, const std::string& text) {
  const auto address = base::IpAddress::Parse(text);
  const auto has_it = [&address](const pb::IPAMConfig& config) {
    const auto subnet = base::IpPrefix::Parse(config.subnet());
    return subnet && subnet->Contains(*address);
  };
  const auto& configs = network.ipam().configs();
  if (address && !address->ipv6() && (configs.empty() || std::ranges::any_of(configs, has_it))) {
    return {};
  }
  return {Code::kInvalidArgument, "invalid address " + text +
                                      ": it does not belong to any IPv4 subnet of network " +
                                      network.spec().annotations().name()};
}

}  // namespace

const Json& FieldAt(const Json& object, std::string_view outer, std::string_view inner) {
  static const Json kNull;
  const Json* found = FindField(object, outer);
  if (found != nullptr && !inner.empty()) found = FindField(*found, inner);
  return found != nullptr ? *found : kNull;
}

bool IsStandIn(const Json& network) {
  return TextIn(network, "Scope") == "local" &&
         !FieldAt(network, "Labels", KeyOf(EngineNote::kOverlay)).is_null();
}

std::string MountedGate(const Json& container) {
  for (const Json& mount : FieldAt(container, "Mounts")) {
    if (TextIn(mount, "Destination") != kGatePipe) continue;
    return std::filesystem::path(TextIn(mount, "Source")).parent_path().filename();
  }
  return "";
}

StandaloneContainer ReadStandaloneContainer(const Json& inspected) {
  StandaloneContainer out;
  out.id = TextIn(inspected, "Id");
  out.name = TextIn(inspected, "Name");
  if (out.name.starts_with('/')) out.name.erase(0, 1);
  out.hostname = TextIn(FieldAt(inspected, "Config"), "Hostname");
  out.started_at = TextIn(FieldAt(inspected, "State"), "StartedAt");
  out.hosts_path = TextIn(inspected, "HostsPath");
  if (TextIn(inspected, "Path") == kGateProgram) out.gate = MountedGate(inspected);
  out.pid = NumberIn(FieldAt(inspected, "State"), "Pid");
  out.auto_remove = FieldAt(inspected, "HostConfig", "AutoRemove") == true;
  out.of_task = !TextIn(FieldAt(inspected, "Config", "Labels"), kTaskIdLabel).empty();
  for (const auto& endpoint : FieldAt(inspected, "NetworkSettings", "Networks").items()) {
    const Json& options = FieldAt(endpoint.value(), "DriverOpts");
    OverlayEndpoint overlay{endpoint.key(), TextIn(options, KeyOf(EngineNote::kOverlay))};
    if (overlay.network_id.empty()) continue;
    overlay.address = TextIn(options, KeyOf(EngineNote::kOverlayAddress));
    overlay.stand_in_address = TextIn(endpoint.value(), "IPAddress");
    for (const Json& alias : FieldAt(endpoint.value(), "Aliases")) {
      if (alias.is_string()) overlay.aliases.push_back(alias.get<std::string>());
    }
    out.overlays.push_back(std::move(overlay));
  }
  return out;
}

std::vector<std::string> NamedNetworks(const Json& body) {
  std::vector<std::string> out = {TextIn(FieldAt(body, "HostConfig"), "NetworkMode")};
  const Json& endpoints = FieldAt(body, "NetworkingConfig", "EndpointsConfig");
  if (!endpoints.is_null() && !endpoints.is_object()) return {};  // the engine refuses that
  for (const auto& endpoint : endpoints.items()) {
    if (endpoint.key() != out.front()) out.push_back(endpoint.key());
  }
  std::erase_if(out, IsPredefinedNetworkMode);
  return out;
}

Result<Json> StandInEndpoint(const pb::Network& network, Json endpoint) {
  const std::string address = TextIn(FieldAt(endpoint, "IPAMConfig"), "IPv4Address");
  if (!address.empty()) SWARM_RETURN_IF_ERROR(CheckChosenAddress(network, address));
  if (!TextIn(FieldAt(endpoint, "IPAMConfig"), "IPv6Address").empty()) {
    return Status(
        Code::kInvalidArgument,
        "on the overlay network " + network.spec().annotations().name() +
            " an IPv6 address follows from the IPv4 address; choose the IPv4 address with --ip");
  }
  MutableField(endpoint, "IPAMConfig") = nullptr;
  // Clients that copy a container send back the overlay network's values. Clear them.
  for (const char* shown : {"NetworkID", "EndpointID", "IPAddress"}) {
    MutableField(endpoint, shown) = "";
  }
  Json& options = MutableField(endpoint, "DriverOpts");
  MutableField(options, KeyOf(EngineNote::kOverlay)) = network.id();
  MutableField(options, KeyOf(EngineNote::kOverlayAddress)) = address;
  return endpoint;
}

Result<Json> UseStandIns(const std::map<std::string, pb::Network>& overlays, Json* body) {
  std::string mode = TextIn(FieldAt(*body, "HostConfig"), "NetworkMode");
  Json endpoints = Json::object();
  for (const auto& given : FieldAt(*body, "NetworkingConfig", "EndpointsConfig").items()) {
    const auto overlay = overlays.find(given.key());
    if (overlay == overlays.end()) {
      endpoints[given.key()] = given.value();
      continue;
    }
    SWARM_ASSIGN_OR_RETURN(endpoints[overlay->second.spec().annotations().name()],
                           StandInEndpoint(overlay->second, given.value()));
  }
  if (const auto overlay = overlays.find(mode); overlay != overlays.end()) {
    mode = overlay->second.spec().annotations().name();
    if (!endpoints.contains(mode)) endpoints[mode] = *StandInEndpoint(overlay->second, Json());
  }
  const std::string first = endpoints.contains(mode) ? mode : endpoints.begin().key();
  MutableField(MutableField(*body, "HostConfig"), "NetworkMode") = mode;
  Json& sent = MutableField(MutableField(*body, "NetworkingConfig"), "EndpointsConfig");
  sent = Json::object();
  sent[first] = endpoints[first];
  endpoints.erase(first);
  return endpoints;
}

void AddStartGate(const Json& image, const std::string& program, const std::string& pipe,
                  Json* body) {
  // Follow the engine's rules: a container with its own entrypoint inherits neither entrypoint nor
  // command from its image, and [""] means no entrypoint.
  Json entrypoint = CommandWords(FieldAt(*body, "Entrypoint"));
  Json command = CommandWords(FieldAt(*body, "Cmd"));
  RemoveGateWords(entrypoint);
  if (entrypoint.empty() && command.empty())
    command = CommandWords(FieldAt(image, "Config", "Cmd"));
  if (FieldAt(*body, "Entrypoint").is_null()) {
    entrypoint = CommandWords(FieldAt(image, "Config", "Entrypoint"));
  }
  if (entrypoint.size() == 1 && entrypoint[0] == "") entrypoint.clear();
  // Leave a container without a command for the engine to refuse with its own message.
  if (entrypoint.empty() && command.empty()) return;
  entrypoint.insert(entrypoint.begin(), kGatePipe);
  entrypoint.insert(entrypoint.begin(), kGateProgram);
  MutableField(*body, "Entrypoint") = std::move(entrypoint);
  MutableField(*body, "Cmd") = std::move(command);
  Json& mounts = MutableField(MutableField(*body, "HostConfig"), "Mounts");
  if (mounts.is_null()) mounts = Json::array();
  if (!mounts.is_array()) return;  // the engine refuses that
  RemoveGateMounts(mounts, "Target");
  for (const auto& [source, target] :
       {std::pair(program, kGateProgram), std::pair(pipe, kGatePipe)}) {
    mounts.push_back(
        {{"Type", "bind"}, {"Source", source}, {"Target", target}, {"ReadOnly", true}});
  }
}

bool ShowOverlays(const TaskAddresses& addresses, Json* container) {
  bool changed = HideStartGate(*container);
  if (!FieldAt(*container, "NetworkSettings", "Networks").is_object()) return changed;
  Json& networks = MutableField(MutableField(*container, "NetworkSettings"), "Networks");
  for (Json& endpoint : networks) {
    const std::string network_id =
        TextIn(FieldAt(endpoint, "DriverOpts"), KeyOf(EngineNote::kOverlay));
    if (network_id.empty()) continue;
    Json& options = MutableField(endpoint, "DriverOpts");
    if (const std::string chosen = TextIn(options, KeyOf(EngineNote::kOverlayAddress));
        !chosen.empty()) {
      endpoint["IPAMConfig"] = Json::object({{"IPv4Address", chosen}});
    }
    options.erase(KeyOf(EngineNote::kOverlay));
    options.erase(KeyOf(EngineNote::kOverlayAddress));
    if (options.empty()) options = nullptr;
    ShowAddress(network_id, nullptr, endpoint);
    changed = true;
  }
  if (addresses.empty()) return changed;
  if (networks.erase("none") > 0)
    MutableField((*container)["HostConfig"], "NetworkMode") = "default";
  for (const TaskAddress& place : addresses) {
    // A task has no interface on the ingress network.
    if (place.network().spec().ingress()) continue;
    const bool of_task = !networks.contains(place.network_name());
    Json& endpoint = networks[place.network_name()];
    ShowAddress(place.network().id(), &place, endpoint);
    if (of_task) endpoint["IPAMConfig"] = Json::object({{"IPv4Address", endpoint["IPAddress"]}});
  }
  return true;
}

std::string ReplaceHostAddresses(const std::string& hosts,
                                 const std::map<std::string, std::string>& replacements) {
  std::vector<std::string> lines;
  for (std::string& line : base::Split(hosts, '\n')) {
    const std::size_t tab = line.find('\t');
    const auto found =
        tab == line.npos ? replacements.end() : replacements.find(line.substr(0, tab));
    if (found != replacements.end()) {
      if (found->second.empty()) continue;
      line.replace(0, tab, found->second);
    }
    lines.push_back(std::move(line));
  }
  return base::Join(lines, "\n");
}

}  // namespace swarm::dockerapi
