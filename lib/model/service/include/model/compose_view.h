// What Compose would call a stack's task, and how it would describe the container. Proxies and
// scripts that were written for Compose depend on this. Threading: [any].
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "model/service.h"

namespace swarm::model {

// Returns "db" for the service shop_db and for its one-off jobs, or "".
std::string_view KeyInCompose(const Workload& service);
// Returns the number of the task's replica, which begins at 1.
std::uint64_t NumberInCompose(const pb::Task& task);
// Returns "shop-db-1" for the task shop_db.1, or "" if the task belongs to no stack's service.
std::string NameInCompose(const pb::Task& task);
// Whether `name` is that name, or the service's `container_name`.
bool HasNameInCompose(const pb::Task& task, std::string_view name);

// Adds the labels com.docker.compose.* that are missing. Compose takes only containers with the
// label config-hash for its own, so that label is never added.
void AddComposeLabels(const pb::Task& task, std::map<std::string, std::string>* labels);

// The state of a task's container, in Docker's terms.
enum class ContainerState : std::uint8_t { kCreated, kRunning, kExited, kDead };

// A task that was running when its node went down is dead.
ContainerState ContainerStateOf(const pb::Task& task, bool node_is_down);
// Returns "running" and so on.
const char* WordOf(ContainerState state);
// Returns "starting", "healthy", "unhealthy" or "none".
std::string_view ContainerHealth(const pb::Task& task, ContainerState state, bool has_check);
// Returns a text such as "Up 5 minutes (healthy)". `age` is the time since the task's last status.
std::string ContainerStatusText(const pb::Task& task, ContainerState state, std::string_view health,
                                std::string_view node_name, std::chrono::nanoseconds age);
// Returns a text such as "5 minutes" or "About an hour", as Docker rounds it.
std::string RoughDuration(std::chrono::nanoseconds duration);

// A number and a protocol.
using ExposedPort = std::pair<std::uint32_t, pb::PortConfig::Protocol>;
using ExposedPorts = std::set<ExposedPort>;

// Parses a list such as "80,53/udp,9000-9010".
std::optional<ExposedPorts> ParseExposedPorts(std::string_view text);
// Returns the ports of `expose` and the targets of `ports`. Only a node knows those of the image.
ExposedPorts ExposedPortsOf(const pb::Task& task);

}  // namespace swarm::model
