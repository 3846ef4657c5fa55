// What containers that are no tasks of this node leave of the engine's resources.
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

// IDs in an answer to GET /containers/json of containers that are not tasks of `node_id`; as long
// as that is empty, of no node.
std::vector<std::string> OthersIn(const nlohmann::json& list, const std::string& node_id);
// What a container may use at most, of an answer to GET /containers/ID/json. One without a limit
// reserves nothing.
Reserved ReservedBy(const nlohmann::json& container);
// `overcommit`: by how many percent tasks may reserve more than there is.
void Reduce(const Reserved& others, std::int64_t overcommit,
            ::docker::swarmkit::v1::Resources* resources);

}  // namespace swarm::executor_docker
