// What the arguments of `swarmctl cp` mean. The rules are those of `docker cp`.
#pragma once

#include <cstdint>
#include <string>

#include "swarm/status.h"

namespace swarm::ctl {

// "web:/etc/hosts", or a local path. An argument that begins with "/" or "." is always local.
struct CopyArgument {
  std::string task;  // empty for a path on this machine
  std::string path;
};
CopyArgument ParseCopyArgument(const std::string& text);

// Whether a source stands for the contents of its folder, as "dir/." does.
bool MeansContents(const std::string& path);

enum class PathKind : std::uint8_t { kAbsent, kFile, kFolder, kOther };

struct CopyPlan {
  std::string folder;  // at the destination; it must exist
  std::string name;    // the copy's name in that folder; if empty, the source's contents go there
};
// Decides in which folder the copy goes, and under which name. `destination` must not be a link.
Result<CopyPlan> PlanCopy(const std::string& source, bool source_is_folder,
                          const std::string& destination, PathKind destination_kind);

}  // namespace swarm::ctl
