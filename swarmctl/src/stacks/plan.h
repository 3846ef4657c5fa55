// What a deployment will do. Planning is a pure function of the stack and the cluster's state.
#pragma once

#include <absl/strings/str_cat.h>

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "convert/stack.h"
#include "stacks/cluster_state.h"
#include "stacks/diff.h"
#include "swarm/runtime.h"
#include "swarmd/v1/local_volumes.pb.h"
#include "validation/writes.h"

namespace swarm::ctl {

enum class Action : unsigned char {
  kNone,
  kCreate,
  kUpdate,
  kReplace,  // a service is removed and created, because its mode cannot be updated
  kRerun,    // it is unchanged, but a slot was given up
};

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
  // Versions that a newer one has replaced, and that no service will use or can roll back to.
  std::vector<const Object*> obsolete;
};

struct NetworkStep {
  std::string where;
  pb::NetworkSpec spec;
};

struct ServiceStep {
  struct Need {
    std::size_t step;
    bool waits;  // until that service is healthy or complete, and not just until it is stored
    bool required;
  };

  std::string key;
  std::string where;  // "compose.yaml:3:5: services.web", with which its messages begin
  Action action = Action::kNone;
  pb::ServiceSpec spec;
  const pb::Service* stored = nullptr;
  std::vector<FieldChange> changes;
  bool replaces_tasks = false;
  std::vector<Need> needs;
  // Published ports that other services of the stack have now and give up.
  std::set<std::uint32_t> taken_ports;
  // Pruned services that must be removed first, because they have such a port.
  std::set<const pb::Service*> displaces;
  // Pruned services that must end first, because it takes their data over.
  std::set<const pb::Service*> predecessors;

  const std::string& name() const { return spec.annotations().name(); }
};

struct Plan {
  std::vector<NetworkStep> networks;  // those to create
  PayloadPlan<pb::Secret, pb::SecretSpec> secrets;
  PayloadPlan<pb::Config, pb::ConfigSpec> configs;
  std::vector<ServiceStep> services;  // in the order of the stack's
  // The stack's services that the files do not have.
  std::vector<const pb::Service*> orphans;
  bool prune = false;  // whether they are removed
  std::vector<std::string> warnings;
  std::vector<swarmd::v1::VolumeNotice> data;  // what it means for data, as the leader says
  std::vector<std::string> errors;             // a plan that has some must not be applied
  // Why no node would run a service. These are errors unless the user says that a node will come.
  std::vector<std::string> obstacles;
  std::string unchecked;  // what the managers could not check, and why; empty if nothing
};

// The result points into `state`. `now` dates new versions of secrets and configs.
Plan MakePlan(const convert::Stack& stack, const ClusterState& state, bool prune, WallTime now);

// The same for specs that have the IDs of their networks, secrets and configs already. It removes
// the stack's other services, except those that `spared` names, and no other object.
Plan MakeRollbackPlan(const convert::Stack& stack, const ClusterState& state,
                      const std::set<std::string>& spared);

// The part of MakePlan that finds conflicts of published ports, and orders the services so that
// one gives up a port or domain before another takes it.
void PlanPorts(const ClusterState& state, Plan* plan);

}  // namespace swarm::ctl
