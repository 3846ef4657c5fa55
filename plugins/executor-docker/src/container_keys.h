// Translates the keys of privileges/container_keys.h into the engine's JSON.
#pragma once

#include <nlohmann/json.hpp>

#include "create_body.h"

namespace swarm::executor_docker {

// Changes a complete body. Fails for a key that the engine is too old for, and would ignore.
Status AddContainerKeys(const pb::Task& task, engine::ApiVersion api, nlohmann::json* body);

// Reports the runtimes and the optional keys of the engine. `info` is the answer to GET /info.
void DescribeOffers(const nlohmann::json& info, engine::ApiVersion api, pb::NodeDescription* out);

}  // namespace swarm::executor_docker
