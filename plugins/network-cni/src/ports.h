// Published ports: the plugin portmap, or another one with its capability, makes them.
#pragma once

#include <vector>

#include "attachment.h"

namespace swarm::network_cni {

// Gives the task's ports in mode `host` to the first network that can publish some. Chooses a free
// one where the service names none.
Status PlanPorts(const pb::Task& task, std::vector<Attachment>* attachments);
// As they were planned.
pb::PortStatus PortsOf(const pb::Task& task, const std::vector<Attachment>& attachments);

}  // namespace swarm::network_cni
