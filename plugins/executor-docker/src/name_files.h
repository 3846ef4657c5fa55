// Writes a container's /etc/hosts and /etc/resolv.conf.
#pragma once

#include "inspect.h"
#include "swarm/status.h"
#include "swarm/task_networks.h"

namespace swarm::executor_docker {

// Adds the container's addresses to /etc/hosts, as engines do for their own networks, and sets
// /etc/resolv.conf. It writes the engine's copies on this machine, so it works even if the
// container is already running, or its user may not write these files. Contents that are already
// correct are not touched.
Status WriteNames(const ContainerView& container, const ConnectedTask& connected);

}  // namespace swarm::executor_docker
