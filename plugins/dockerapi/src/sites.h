// What is on the engines now, as far as it matters for the place of something new.
#pragma once

#include <string>
#include <vector>

#include "api.h"
#include "placing.h"

namespace swarm::dockerapi {

struct Sites {
  std::vector<EnginePtr> engines;  // that answer
  std::vector<Site> all;           // one for each
  SteadyTime since;                // what came later may be missing
  std::string silence;             // " (db8 does not answer)"
};

// What a container may take up, from its HostConfig.
void ReadHostConfig(const Json& host, Resident* out);

// [blocking]
Sites LookAround(Api& api, const Needs& needs);

}  // namespace swarm::dockerapi
