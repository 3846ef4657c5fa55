// Volumes as Docker's driver `local` has them.
#pragma once

#include <string>

#include "supervisor/mount_calls.h"

namespace swarm::executor_oci {

// The runtime trusts what it finds in /proc and /dev. An image must not replace that by declaring a
// volume there, or at a link that leads there. `target` is resolved.
bool CoversKernelFiles(const std::string& target);
inline constexpr const char* kMisplacedVolume = "a volume cannot be at /, /dev or in /proc";

// In the bundle, once the image is mounted: mounts the volume's device, fills it from the image if
// it is empty or has only the files of another image, and sets the place's tree to the volume or
// its subpath. Returns what went wrong, or nothing.
std::string PrepareVolume(const supervisor::Plan& plan, const std::string& task_folder,
                          supervisor::Place* place);
// Call it when the container has ended. The slot's next task may then renew its volumes.
void ReleaseVolumes(const supervisor::Plan& plan);

}  // namespace swarm::executor_oci
