// Files of a Linux machine.
#pragma once

#include <memory>

#include "swarm/export.h"
#include "swarm/files.h"

namespace swarm::runtime {

SWARM_EXPORT std::unique_ptr<FileSystem> MakeLinuxFileSystem();

}  // namespace swarm::runtime
