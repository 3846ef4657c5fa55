// The fields of ServiceSpec that neither flags nor Compose files set, each with the reason.
#pragma once

#include <map>
#include <string>

namespace swarm::ctl {

inline const std::map<std::string, std::string> kFieldsNoClientWrites = {
    {"annotations.indices", "only extensions of the store use them"},
    {"networks", "task.networks has replaced it"},
    {"task.attachment", "managers make such tasks for plain containers"},
    {"task.generic", "it is for the plugins of a Docker Engine"},
    {"task.networks.addresses", "replicas cannot share an address"},
    {"task.resource_references", "only extensions of the store use them"},
    {"task.resources.limits.generic", "generic resources can only be reserved"},
    {"task.resources.reservations.generic.named_resource_spec", "the scheduler chooses the names"},
};

}  // namespace swarm::ctl
