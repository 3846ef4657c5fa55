// Decides how a node enters, unlocks and leaves a cluster, whatever the order of requests, failures
// and stops. Pure: membership_actions.cpp carries out the actions.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "swarm/export.h"
#include "swarm/membership.h"
#include "swarmd/v1/membership.pb.h"

namespace swarm::node {

// Clients of the control socket get these errors while the node is outside, locked or stopping.
Status NotInCluster();
Status ManagerLocked();
Status NodeStopping();

// The step function reads only `kind` and `may_redirect`. Each request is answered exactly once.
struct MembershipRequest {
  enum Kind : unsigned char { kInit, kJoin, kForceNewCluster, kUnlock, kStepDown, kLeave };
  Kind kind;
  Function<void(Status)> done = nullptr;
  std::string manager = {};  // the address to join at
  std::string secret = {};   // the join token or the unlock key
  swarmd::v1::InitClusterRequest options = {};
  bool may_redirect = true;  // on a worker, a kJoin names a new address of its cluster
};
using RequestPtr = std::shared_ptr<MembershipRequest>;

struct MembershipState {
  enum Stage : unsigned char { kStarting, kRunning, kStopping };  // of the node's plugins
  Stage stage = kStarting;
  Standing standing = Standing::kEntering;
  std::string why = {};                   // the reason why the node is outside or locked
  bool founds_by_default = false;         // its configuration has no `version: 2`
  std::vector<RequestPtr> deferred = {};  // requests that came while the plugins started
  RequestPtr entering = nullptr;          // the open request, other than these three
  RequestPtr stepping_down = nullptr;
  RequestPtr leaving = nullptr;
  RequestPtr redirecting = nullptr;  // a worker's kJoin, which names a new address of its cluster
  bool restarting = false;           // the manager restarts for kForceNewCluster
  bool has_session = false;          // the agent has had a session since the manager last restarted
  bool recorded = false;             // the cluster has written all that it writes about a new node
  bool departs = false;              // the stop ends with the removal of the cluster's data

  // Whether the open request takes the node into a cluster that is new to it.
  bool enters_new_cluster() const { return entering && entering->kind <= MembershipRequest::kJoin; }
};

struct MembershipEvent {
  enum Kind : unsigned char {
    kRequest,    // `status` is what is wrong with its arguments, if anything
    kNoCluster,  // the state folder says so; this comes before the plugins start
    kPluginsStarted,
    kLocked,         // the certificate's key needs the unlock key, and none was given
    kNoCertificate,  // it could not be loaded, created or requested
    kWorkerCertificate,
    kManagerCertificate,
    kManagerStarted,
    kManagerFailed,  // at its first start or at a restart, and no group has it as a new member
    kSession,
    kRecorded,
    kTimeout,  // the open request waits no longer for the cluster
    kRefused,  // the leader refuses the node's session, for the reason in `status`
    kDemoted,  // or the attempt was given up
    kStop,     // `status` is the error that ends the node, if any
    kDeparted,
    kRedirected,  // `status` says why the new address is not used, if so
  };
  Kind kind;
  Status status = {};
  RequestPtr request = nullptr;
};

struct MembershipAction {
  enum Kind : unsigned char {
    kAnswer,          // `request`, with `status`
    kResubmit,        // `request` comes again as an event
    kWait,            // for a request
    kIdentify,        // ends with kLocked, kNoCertificate or a certificate; `request` may be null
    kDiscard,         // what a failed kInit or kJoin has written
    kRestartManager,  // ends with kManagerStarted or kManagerFailed
    kDemote,          // ends with kDemoted
    kStartTimer,      // ends with kTimeout
    kShutDown,        // with the error `status`; ends with kDeparted if the node departs
    kRedirect,        // to the address of `request`; ends with kRedirected
  };
  Kind kind;
  Status status = {};
  RequestPtr request = nullptr;
};

struct MembershipStep {
  MembershipState state;
  std::vector<MembershipAction> actions;  // in this order
};

SWARM_EXPORT MembershipStep NextMembership(const MembershipState& before,
                                           const MembershipEvent& event);

}  // namespace swarm::node
