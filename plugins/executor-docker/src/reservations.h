// Subtracts the resources of containers that are not this node's tasks from the engine's total.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "swarmkit/v1/types.pb.h"

namespace swarm::executor_docker {

struct Reserved {
  std::int64_t nano_cpus = 0;
  std::int64_t memory_bytes = 0;
};

// `list` is a response to GET /containers/json. Returns the IDs of its containers that are not
// tasks of `node_id`. If `node_id` is empty, returns those that are not tasks of any node.
std::vector<std::string> ForeignContainerIds(const nlohmann::json& list,
                                             const std::string& node_id);
// Returns a container's limits, from a response to GET /containers/ID/json. A container without
// limits reserves nothing.
Reserved ReservedBy(const nlohmann::json& container);
// Subtracts `others` from `*resources`. Tasks may reserve `overcommit` percent more than exists.
void Reduce(const Reserved& others, std::int64_t overcommit,
            ::docker::swarmkit::v1::Resources* resources);

}  // namespace swarm::executor_docker
