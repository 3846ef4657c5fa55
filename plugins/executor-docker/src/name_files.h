// The files in which a container's programs look for names.
#pragma once

#include "inspect.h"
#include "swarm/status.h"
#include "swarm/task_networks.h"

namespace swarm::executor_docker {

// Names the container's addresses in /etc/hosts, as engines do it for networks of their own, and
// sets /etc/resolv.conf. Writes the engine's files on this machine, so the program may run already
// and may not be allowed to change them. What is right stays untouched.
Status WriteNames(const ContainerView& container, const ConnectedTask& connected);

}  // namespace swarm::executor_docker
