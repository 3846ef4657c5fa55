// What Compose would call a stack's task, and how it would describe the container. Proxies and
// scripts that were written for Compose depend on this. Threading: [any].
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "model/service.h"

namespace swarm::model {

// Returns "shop-db-1" for the task shop_db.1, or "" if the task belongs to no stack's service.
std::string NameInCompose(const pb::Task& task);
// Whether `name` is that name, or the service's `container_name`.
bool HasNameInCompose(const pb::Task& task, std::string_view name);

// Adds the labels com.docker.compose.* that are missing. Compose takes only containers with the
// label config-hash for its own, so that label is never added.
void AddComposeLabels(const pb::Task& task, std::map<std::string, std::string>* labels);

// A number and a protocol.
using ExposedPort = std::pair<std::uint32_t, pb::PortConfig::Protocol>;
using ExposedPorts = std::set<ExposedPort>;

// Parses a list such as "80,53/udp,9000-9010".
std::optional<ExposedPorts> ParseExposedPorts(std::string_view text);
// Returns the ports of `expose` and the targets of `ports`. Only a node knows those of the image.
ExposedPorts ExposedPortsOf(const pb::Task& task);

}  // namespace swarm::model
