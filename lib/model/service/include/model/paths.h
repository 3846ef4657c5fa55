// What the path of a mount means. Threading: [any]; pure functions.
#pragma once

#include <string>
#include <string_view>

namespace swarm::model {

// Normalises a path: "data", "/data/" and "/a/../data" all become "/data".
std::string CleanPath(std::string_view path);

// The other functions take clean paths.
bool IsWithin(std::string_view path, std::string_view folder);
// Whether the path belongs to the system, as a socket does, and so holds no task's data.
bool IsSystemPath(std::string_view path);
// Whether a folder of a machine at this path counts as data. /run does not, because a boot empties
// it.
bool MayHoldData(std::string_view path);
// Whether an image's VOLUME at this path is for temporary files. A VOLUME below such a path may
// hold data.
bool IsScratchTarget(std::string_view target);
// Whether a bind mount of this path is meant to get Docker's API.
bool IsDockerSocket(std::string_view path);

}  // namespace swarm::model
