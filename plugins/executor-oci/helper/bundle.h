// The OCI bundle of a container: a tmpfs in the supervisor's mount namespace. The host sees none of
// the bundle's mounts, and they disappear however the supervisor exits.
//
//   FOLDER/bundle/rootfs     an overlay of the image's layers and the writable FOLDER/layer
//   FOLDER/bundle/mounts/N   the source of the plan's mount N
//   FOLDER/bundle/files/N    the plan's secret or config N
//   FOLDER/bundle/shared/    volumes of type tmpfs, where other supervisors find them
//   FOLDER/bundle/null       a null device for the runtime's standard input
#pragma once

#include <string>

#include "supervisor/plan.h"
#include "supervisor/system.h"

namespace swarm::executor_oci {

// Mounts the bundle and makes it the working directory. Returns an error message, or "".
std::string MountBundle(const supervisor::Plan& plan, const std::string& folder);
// Deletes what the container has written outside of its volumes.
void RemoveWritableLayer(const std::string& folder);

// Opens a path of the mounted image with O_PATH. Links lead where they would in the container.
base::Fd OpenInImage(const std::string& path);

}  // namespace swarm::executor_oci
