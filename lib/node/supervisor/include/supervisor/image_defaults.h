// What an image adds to a task. Pure.
#pragma once

#include "images/images.h"
#include "swarm/executor.h"

namespace swarm::supervisor {

// The task with the image's values where it has none, by the rules of a Docker Engine.
pb::Task WithImageDefaults(pb::Task task, const images::ImageConfig& image);

}  // namespace swarm::supervisor
