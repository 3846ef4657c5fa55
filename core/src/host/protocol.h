// Checks the .proto files that a plugin brings, and adds their methods to the rpc table.
#pragma once

#include <google/protobuf/descriptor.pb.h>

#include "swarm/export.h"
#include "swarm/status.h"

namespace swarm::host {

// Call it before the plugin is loaded: protobuf ends a process that gets a name twice.
SWARM_EXPORT Status CheckProtocol(const google::protobuf::FileDescriptorSet& files);
// Call it afterwards.
Status AddProtocol(const google::protobuf::FileDescriptorSet& files);

}  // namespace swarm::host
