// Prepares volumes with the behaviour of Docker's `local` driver.
#pragma once

#include <string>

#include "supervisor/mount_calls.h"

namespace swarm::executor_oci {

// Returns whether a volume at the resolved `target` would cover /proc or /dev. The runtime trusts
// their contents, so an image must not declare a volume there, or at a link that leads there.
bool CoversKernelFiles(const std::string& target);
inline constexpr const char* kMisplacedVolume = "a volume cannot be at /, /dev or in /proc";

// Mounts the volume's device, fills the volume from the image if the volume is empty or holds only
// files that were copied from another image, and opens the volume or its subpath as `place->tree`.
// Call it in the bundle, once the image is mounted. Returns an error message, or "".
std::string PrepareVolume(const supervisor::Plan& plan, const std::string& task_folder,
                          supervisor::Place* place);
// Call it when the container has exited. The slot's next task may then refill the volumes from its
// image.
void ReleaseVolumes(const supervisor::Plan& plan);

}  // namespace swarm::executor_oci
