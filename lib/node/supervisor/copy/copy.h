// The parts of swarm-copy.
#pragma once

#include <optional>
#include <string>

#include "swarm/status.h"

namespace swarm::supervisor::copy {

struct Owner {
  unsigned uid = 0;
  unsigned gid = 0;
};

// Prints the reason and exits with the code.
[[noreturn]] void Fail(Code code, const std::string& why);
// The same for an action on a path that has failed with the number `error`.
[[noreturn]] void Fail(int error, const char* action, const std::string& path);

// Writes an archive of `path` to standard output. `own_files` is the folder /proc/self/fd.
void Pack(const std::string& path, int own_files);
// Unpacks standard input into `folder`. With `set_owners`, files get `owner`, or else the archive's
// owners.
void Unpack(const std::string& folder, bool set_owners, std::optional<Owner> owner);

}  // namespace swarm::supervisor::copy
