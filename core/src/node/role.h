// The role of a node in its cluster: whether it runs a manager, and what to do when its
// certificate, its node object or the group of managers says something new. Pure.
#pragma once

#include <vector>

#include "swarm/export.h"
#include "swarm/runtime.h"
#include "swarmkit/v1/types.pb.h"

namespace swarm::node {

namespace pb = ::docker::swarmkit::v1;

enum class RolePhase : unsigned char {
  kWorker,    // no manager runs, and none should
  kStarting,  // the manager starts
  kRetrying,  // the manager could not start; the node waits before it tries again
  kManaging,
  kStopping,    // the manager stops; the certificate decides what follows
  kLeaving,     // the manager stops because the group has removed it
  kAwaiting,    // the group has removed it: the node waits for a worker's certificate
  kAsking,      // no such certificate has come: the node has asked the cluster for its role
  kRestarting,  // the manager stops, keeps its log, and starts again
};

struct RoleState {
  RolePhase phase = RolePhase::kWorker;
  pb::NodeRole certificate = pb::WORKER;
  bool expelled = false;  // the cluster has removed this node
  int failed_starts = 0;  // of the manager, in a row
  // What the node object has said last.
  pb::NodeRole desired = pb::WORKER;
  pb::NodeRole observed = pb::WORKER;
  bool demoted = false;  // `desired` was WORKER at some time since the manager was started
};

struct RoleEvent {
  enum Kind : unsigned char {
    kCertificate,  // the node has a certificate, of `role`
    kNode,         // the node object has `role` as the desired and `observed` as the observed role
    kStarted,
    kNotStarted,  // nothing is left of the manager
    kRemoved,     // from the group of managers
    kStopped,     // the manager has stopped and its log is set aside, unless it restarts
    kTimeout,     // PhaseLimit is over
    kExpelled,    // from the cluster
    kReadmitted,  // the cluster talks to the node again
    kRestart,     // the manager is to start again
  };
  Kind kind;
  pb::NodeRole role = pb::WORKER;
  pb::NodeRole observed = pb::WORKER;
};

enum class RoleAction : unsigned char {
  kStart,           // ends with kStarted or kNotStarted
  kStop,            // ends with kStopped
  kStandBy,         // the control socket says that no manager runs here
  kRequestDesired,  // a certificate of the desired role
  kRequestAny,      // a certificate of the role that the cluster takes this node for
};

struct RoleStep {
  RoleState state;
  std::vector<RoleAction> actions;  // in this order
};

SWARM_EXPORT RoleStep NextRole(const RoleState& before, const RoleEvent& event);

// How long a phase lasts before kTimeout ends it; zero: it has no limit.
SWARM_EXPORT Duration PhaseLimit(const RoleState& state);

}  // namespace swarm::node
