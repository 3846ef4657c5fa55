// Writes a task as Docker's JSON of a container.
#pragma once

#include <string>
#include <vector>

#include "tasks/task_container.h"

namespace swarm::dockerapi {

// Appends the container's entry in GET /containers/json.
void AppendListedContainer(const TaskContainer& container, WallTime now, std::string& json);
// Returns the answer to GET /containers/{}/json.
std::string InspectedContainer(const TaskContainer& container);

// Returns the container's published and exposed ports. Only host-mode ports have a published port
// here, because the routing mesh does not lead to one particular container.
std::vector<pb::PortConfig> PortsOf(const TaskContainer& container);
// These return the JSON of those ports, as a list of containers and an inspection have them.
std::string ListedPorts(const TaskContainer& container);
std::string InspectedPorts(const TaskContainer& container);
// Returns "tcp", "udp" or "sctp".
std::string ProtocolOf(const pb::PortConfig& port);

// Returns the time in quotes, or Go's zero time if it is not set.
std::string QuotedTime(const google::protobuf::Timestamp& time);

}  // namespace swarm::dockerapi
