// The OCI bundle of a container: a tmpfs in a mount namespace of the supervisor. The machine sees
// none of its mounts, and they end with the supervisor, however that ends.
//
//   FOLDER/bundle/rootfs     the image's layers below FOLDER/layer, which the container writes to
//   FOLDER/bundle/mounts/N   the source of the plan's mount N
//   FOLDER/bundle/files/N    the plan's secret or config N
//   FOLDER/bundle/shared/    volumes of type tmpfs, where other supervisors find them
//   FOLDER/bundle/null       a null device for the runtime's standard input
#pragma once

#include <string>

#include "supervisor/plan.h"
#include "supervisor/system.h"

namespace swarm::executor_oci {

// Makes the bundle the working directory. Returns what went wrong, or nothing.
std::string MountBundle(const supervisor::Plan& plan, const std::string& folder);
// Deletes what the container has written outside of its volumes.
void RemoveWritableLayer(const std::string& folder);

// Opens a path of the mounted image with O_PATH. Links lead where they would in the container.
base::Fd OpenInImage(const std::string& path);

}  // namespace swarm::executor_oci
