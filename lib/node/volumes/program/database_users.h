// Asks the kernel which processes of this machine use the files of a database.
#pragma once

#include <filesystem>
#include <vector>

#include "volumes/helper_protocol.h"

namespace swarm::volumes::program {

struct DatabaseUsers {
  // True if a database's folder is a process's working directory, or has a file that is open for
  // writing.
  bool is_served = false;
  // Such processes, and those that have the files mounted writable.
  // The processes that swarmd has started are left out, and a container appears once.
  std::vector<helper::ForeignWriter> foreign;
};

// `databases` are `root` itself, or folders below it.
DatabaseUsers FindDatabaseUsers(const std::filesystem::path& root,
                                const std::vector<std::filesystem::path>& databases);

}  // namespace swarm::volumes::program
