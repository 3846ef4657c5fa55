// Declarations that the source files of the helper swarm-backup share.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "program_protocol.h"

namespace swarm::backup::program {

using Words = std::vector<std::string>;

// The two folders of a restic snapshot: the list of the volume's files with their attributes, and
// the files themselves. restic's tar archives lack hard links, holes, pipes and exact times, so a
// restore takes everything but the contents from the list.
inline constexpr const char* kListFolder = "attributes";
inline constexpr const char* kDataFolder = "data";

// Stops this process's restic children, and then exits.
[[noreturn]] void Fail(Failure failure);
[[noreturn]] void Fail(const std::string& why);
// Starts restic in `folder`, with its standard output at the descriptor `output`. restic dies with
// this process. An empty `folder` means the current directory.
pid_t StartRestic(const Words& command, const std::string& folder, int output);
// Returns restic's exit code.
int AwaitRestic(pid_t restic);

// Mounts the volume's files with FUSE, and runs `command` in MOUNT_POINT/NAME. A draft is a
// preliminary backup, made without pausing the tasks. With `is_draft`, restic may skip files that
// have changed since they were listed.
int RunInView(const std::string& mount_point, const std::string& name, bool is_draft,
              const Words& command);
// Prints the snapshot's volume, or only the path `part` in it, as a tar archive. With
// `unwraps_file`, a regular file is printed as its content.
int WriteArchive(const std::string& snapshot, const std::string& part, bool unwraps_file,
                 const Words& restic);

}  // namespace swarm::backup::program
