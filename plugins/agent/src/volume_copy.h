// Copies a local volume within one executor. Threading: [loop].
#pragma once

#include <string>

#include "coroutines/async.h"
#include "volumes/store.h"

namespace swarm::agent {

// Creates the volume `to` with the files of the volume `from`. It appears whole, or not at all.
Async<Status> CopyVolume(volumes::VolumeStore& store, std::string from, volumes::NodeVolume to);

}  // namespace swarm::agent
