// The writes that a deployment will make. Planning is a pure function of the stack and the
// cluster's state.
#pragma once

#include <absl/strings/str_cat.h>

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "convert/stack.h"
#include "rollout/plan.h"
#include "stacks/cluster_state.h"
#include "swarm/runtime.h"
#include "swarmd/v1/local_volumes.pb.h"
#include "validation/writes.h"

namespace swarm::ctl {

using rollout::Action;
using rollout::ChangesText;
using rollout::DiffMessages;
using rollout::FieldChange;
using rollout::ServiceStep;

// Services refer to an object that does not exist yet by a placeholder instead of an ID.
inline std::string PlaceholderId(const std::string& kind, const std::string& name) {
  return absl::StrCat(std::string(validation::kPlannedIdPrefix), kind, " ", name);
}

// The secrets or the configs of a stack.
template <class Object, class Spec>
struct PayloadPlan {
  struct Write {
    std::string where;
    const Object* stored;  // null if it is to be created; otherwise only its labels change
    Spec spec;
  };
  std::vector<Write> writes;
  // Objects with superseded content, which no service will use or can roll back to.
  std::vector<const Object*> obsolete;
};

struct NetworkStep {
  std::string where;
  pb::NetworkSpec spec;
};

struct Plan : rollout::ServicePlan {
  std::vector<NetworkStep> networks;  // the networks to create
  // Spare versions of networks, which no service will use or can roll back to.
  std::vector<const pb::Network*> obsolete_networks;
  PayloadPlan<pb::Secret, pb::SecretSpec> secrets;
  PayloadPlan<pb::Config, pb::ConfigSpec> configs;
  std::vector<std::string> notes;              // information for the user, not warnings
  std::vector<swarmd::v1::VolumeNotice> data;  // the leader's notices on how data is affected
  bool as_compose = false;
  std::vector<std::string> left_out;  // deployed services of the files that are spared
  // Why no node would run a service. These are errors, but only warnings with --no-validate.
  std::vector<std::string> obstacles;
  std::string unchecked;  // a warning about checks that could not be made; may be empty
};

// The result points into `state`. `now` dates new versions of secrets and configs.
Plan MakePlan(const convert::Stack& stack, const ClusterState& state, bool prune, WallTime now);

// Completes the plan of a rollback with the facts that come from the tasks and the nodes.
Plan CompleteRollbackPlan(rollout::ServicePlan services, const ClusterState& state);

}  // namespace swarm::ctl
