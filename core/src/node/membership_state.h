// The state machine that decides how a node enters, unlocks and leaves a cluster, for any order of
// requests, failures and stops. It has no side effects: membership_actions.cpp carries out its
// actions.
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

// NextMembership reads only `kind` and `may_redirect`. Each request is answered exactly once.
struct MembershipRequest {
  enum Kind : unsigned char { kInit, kJoin, kForceNewCluster, kUnlock, kStepDown, kLeave };
  Kind kind;
  Function<void(Status)> done = nullptr;
  std::string manager = {};  // the address of the manager to join
  std::string secret = {};   // the join token or the unlock key
  swarmd::v1::InitClusterRequest options = {};
  bool may_redirect = true;  // if true, a kJoin on a worker gives it a new manager address
};
using RequestPtr = std::shared_ptr<MembershipRequest>;

struct MembershipState {
  enum Stage : unsigned char { kStarting, kRunning, kStopping };  // the stage of the node's plugins
  Stage stage = kStarting;
  Standing standing = Standing::kEntering;
  std::string why = {};  // the reason why the node is outside or locked
  // See config::NodeConfig.
  bool creates_cluster_by_default = false;
  std::vector<RequestPtr> deferred = {};  // requests that came while the plugins started
  RequestPtr entering = nullptr;          // a pending kInit, kJoin, kForceNewCluster or kUnlock
  RequestPtr stepping_down = nullptr;
  RequestPtr leaving = nullptr;
  RequestPtr redirecting = nullptr;  // a kJoin that gives a worker a new manager address
  bool restarting = false;           // the manager restarts for kForceNewCluster
  bool has_session = false;          // the agent has had a session since the manager last restarted
  bool recorded = false;             // the managers have finished writing a new node's object
  bool departs = false;              // the node deletes the cluster's data when it has stopped

  // Returns whether the pending request creates a cluster or joins a new cluster.
  bool enters_new_cluster() const { return entering && entering->kind <= MembershipRequest::kJoin; }
};

struct MembershipEvent {
  enum Kind : unsigned char {
    kRequest,    // `status` is the error in the request's arguments, if any
    kNoCluster,  // the state folder has no cluster; comes before the plugins start
    kPluginsStarted,
    kLocked,         // the certificate's key needs the unlock key, and none was given
    kNoCertificate,  // the certificate could not be loaded, created or requested
    kWorkerCertificate,
    kManagerCertificate,
    kManagerStarted,
    kManagerFailed,  // the manager failed to start or restart before it joined a group
    kSession,
    kRecorded,
    kTimeout,  // the pending request stops waiting for the cluster
    kRefused,  // the leader refuses the node's session, for the reason in `status`
    kDemoted,  // the node was demoted, or the attempt was given up
    kStop,     // `status` is the error that stops the node, if any
    kDeparted,
    kRedirected,  // if the new address is refused, `status` says why
  };
  Kind kind;
  Status status = {};
  RequestPtr request = nullptr;
};

struct MembershipAction {
  enum Kind : unsigned char {
    kAnswer,    // answer `request` with `status`
    kResubmit,  // submit `request` again as an event
    kWait,      // wait for a request
    // Get a certificate; ends with kLocked, kNoCertificate or a certificate event. `request` may be
    // null.
    kIdentify,
    kDiscard,         // delete the files that a failed kInit or kJoin has written
    kRestartManager,  // ends with kManagerStarted or kManagerFailed
    kDemote,          // ends with kDemoted
    kStartTimer,      // ends with kTimeout
    kShutDown,        // stop with the error `status`; ends with kDeparted if the node departs
    kRedirect,        // switch to the address in `request`; ends with kRedirected
  };
  Kind kind;
  Status status = {};
  RequestPtr request = nullptr;
};

struct MembershipStep {
  MembershipState state;
  std::vector<MembershipAction> actions;  // to be carried out in this order
};

SWARM_EXPORT MembershipStep NextMembership(const MembershipState& before,
                                           const MembershipEvent& event);

}  // namespace swarm::node
