// Whether an engine can be a node of the cluster.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::engine_pool {

struct Found {
  std::string id;  // the engine's own, which outlives its address
  std::string name;
  std::string version;
};

inline constexpr const char* kNodeRemoved =
    "its node was removed from the cluster. To have it back, remove the engine and add it again";

// What is wrong with an engine that the cluster knows by another address already.
Status IsTwin(const std::string& of);

// `info`: what the engine says of itself. The error says what it lacks.
Result<Found> Examine(const nlohmann::json& info, WallTime now);

}  // namespace swarm::engine_pool
