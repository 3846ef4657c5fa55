// The state machine for a node's role. It decides whether the node runs a manager, and how to react
// to a change in the node's certificate, its node object or the consensus group. It has no side
// effects.
#pragma once

#include <vector>

#include "swarm/export.h"
#include "swarm/runtime.h"
#include "swarmkit/v1/types.pb.h"

namespace swarm::node {

namespace pb = ::docker::swarmkit::v1;

enum class RolePhase : unsigned char {
  kWorker,    // no manager runs, and none should
  kStarting,  // the manager is starting
  kRetrying,  // the manager could not start; the node waits before it tries again
  kManaging,
  kStopping,    // the manager is stopping; the certificate decides what follows
  kLeaving,     // the manager is stopping because the group has removed it
  kAwaiting,    // removed from the group; the node waits for a worker's certificate
  kAsking,      // no certificate came, so the node has requested one for its recorded role
  kRestarting,  // the manager stops, keeps its log, and starts again
};

struct RoleState {
  RolePhase phase = RolePhase::kWorker;
  pb::NodeRole certificate = pb::WORKER;
  bool expelled = false;  // the cluster has removed this node
  int failed_starts = 0;  // consecutive failed starts of the manager
  // The roles in the latest node object.
  pb::NodeRole desired = pb::WORKER;
  pb::NodeRole observed = pb::WORKER;
  bool demoted = false;  // `desired` was WORKER at some time since the manager was started
};

struct RoleEvent {
  enum Kind : unsigned char {
    kCertificate,  // the node has a certificate for `role`
    kNode,         // the node object has `role` as the desired and `observed` as the observed role
    kStarted,
    kNotStarted,  // the manager failed to start, and has been cleaned up
    kRemoved,     // the manager was removed from the consensus group
    kStopped,     // the manager has stopped; unless it restarts, its log was moved away
    kTimeout,     // the time of PhaseLimit has passed
    kExpelled,    // the node was removed from the cluster
    kReadmitted,  // the cluster accepts the node again
    kRestart,     // the manager must restart
  };
  Kind kind;
  pb::NodeRole role = pb::WORKER;
  pb::NodeRole observed = pb::WORKER;
};

enum class RoleAction : unsigned char {
  kStart,           // ends with kStarted or kNotStarted
  kStop,            // ends with kStopped
  kStandBy,         // make the control socket answer that no manager runs here
  kRequestDesired,  // request a certificate for the desired role
  kRequestAny,      // request a certificate for whichever role the cluster has recorded
};

struct RoleStep {
  RoleState state;
  std::vector<RoleAction> actions;  // to be carried out in this order
};

SWARM_EXPORT RoleStep NextRole(const RoleState& before, const RoleEvent& event);

// Returns how long the phase may last before kTimeout. Zero means no limit.
SWARM_EXPORT Duration PhaseLimit(const RoleState& state);

}  // namespace swarm::node
