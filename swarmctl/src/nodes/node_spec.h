// Changes the specification of a node.
#pragma once

#include "manager/client.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {

// Fails with Cause::kSequenceConflict if the node has changed since it was read.
inline Status WriteNodeSpec(Client& client, const pb::Node& read, const pb::NodeSpec& spec) {
  pb::UpdateNodeRequest request;
  request.set_node_id(read.id());
  *request.mutable_node_version() = read.meta().version();
  *request.mutable_spec() = spec;
  return client.Call(pb::Control::kUpdateNode, request).status();
}

}  // namespace swarm::ctl
