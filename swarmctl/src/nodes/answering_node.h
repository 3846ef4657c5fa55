// Tells which manager answers the calls of a command.
#pragma once

#include "cli/command.h"
#include "swarmd/v1/membership.calls.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::ctl {

inline bool IsAnsweringNode(Invocation& run, const ::docker::swarmkit::v1::Node& node) {
  const auto there =
      run.client.Call(swarmd::v1::Membership::kGetMembership, swarmd::v1::GetMembershipRequest());
  // Only a control socket answers GetMembership. For a TCP connection, compare the addresses.
  return there.ok() ? there->node_id() == node.id()
                    : run.flags.String("socket") == "tcp://" + node.manager_status().addr();
}

}  // namespace swarm::ctl
