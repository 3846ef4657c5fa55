// `docker cp` from and to tasks.
#pragma once

#include "api.h"

namespace swarm::dockerapi {

// Answers HEAD and GET /containers/{}/archive.
AsyncResponse GetArchive(Api& api, const Call& call);
// Its route must stream the body.
AsyncResponse PutArchive(Api& api, const Call& call);

}  // namespace swarm::dockerapi
