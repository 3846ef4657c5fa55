// Checks the .proto files that a plugin brings, and adds their methods to the rpc table.
#pragma once

#include <google/protobuf/descriptor.pb.h>

#include "swarm/export.h"
#include "swarm/status.h"

namespace swarm::host {

// Checks the files' names and access rules. Call it before the plugin is loaded, because protobuf
// aborts the process if a name is registered twice.
SWARM_EXPORT Status CheckProtocol(const google::protobuf::FileDescriptorSet& files);
// Adds the methods. Call it after the plugin is loaded.
Status AddProtocol(const google::protobuf::FileDescriptorSet& files);

}  // namespace swarm::host
