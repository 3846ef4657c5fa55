// New containers, networks and volumes of engines: on which one, and how they get there.
#pragma once

#include <string>

#include "api.h"

namespace swarm::dockerapi {

// POST /containers/create. Fetches the image if the engine lacks it. [blocking]
Result<Answer> CreateContainer(Api& api, const Request& request, const std::string&);

// A local network or volume; `body` is that of the request. Those of one Compose project come to
// the same engine. [blocking]
Result<Answer> CreateNetworkSomewhere(Api& api, const Request& request, Json body);
Result<Answer> CreateVolumeSomewhere(Api& api, const Request& request, Json body);

Status NameIsTaken(const std::string& name, const std::string& container);

}  // namespace swarm::dockerapi
