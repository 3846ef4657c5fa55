// Checks whether an engine can be a node of the cluster.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::engine_pool {

struct EngineInfo {
  std::string id;  // the engine's own ID, independent of its address
  std::string name;
  std::string version;
};

inline constexpr const char* kNodeRemoved =
    "its node was removed from the cluster. To add it back, remove the engine and add it again";

// Returns the error for an engine that the cluster already knows by the address `of`.
Status DuplicateEngine(const std::string& of);

// Checks the engine by `info`, its answer to GET /info. An error says why the engine cannot be a
// node.
Result<EngineInfo> Preflight(const nlohmann::json& info, WallTime now);

}  // namespace swarm::engine_pool
