// The functions of swarm-copy, the helper program that copies files into and out of a task.
#pragma once

#include <optional>
#include <string>

#include "swarm/status.h"
#include "tar/error.h"

namespace swarm::supervisor::copy {

struct Owner {
  unsigned uid = 0;
  unsigned gid = 0;
};

// Prints the reason and exits with the code.
[[noreturn]] void Fail(Code code, const std::string& why);
// Prints that `action` on `path` failed with the errno value `error`, and exits.
[[noreturn]] void Fail(int error, const char* action, const std::string& path);
inline void Check(const tar::Outcome& outcome) {
  if (outcome) return;
  const tar::Error& error = outcome.error();
  if (error.number != 0) Fail(error.number, error.action, error.path);
  Fail(error.code, error.message);
}

// Writes an archive of `path` to standard output. `own_files` is the folder /proc/self/fd.
void Pack(const std::string& path, int own_files);
// Unpacks standard input into `folder`. If `set_owners` is true, files get `owner`, or the owners
// in the archive if `owner` is empty.
void Unpack(const std::string& folder, bool set_owners, std::optional<Owner> owner);

}  // namespace swarm::supervisor::copy
