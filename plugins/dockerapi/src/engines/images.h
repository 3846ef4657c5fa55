// The requests about images that concern several engines of a pool.
#pragma once

#include "api.h"

namespace swarm::dockerapi {

// Lists each image once, with the tags that it has on any engine.
AsyncResponse ListPoolImages(Api& api, const Call& call);
// Tags or removes an image on every engine that has it.
AsyncResponse ChangePoolImage(Api& api, const Call& call);

}  // namespace swarm::dockerapi
