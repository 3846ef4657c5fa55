// Plans what a release will do to the services of a stack.
// Threading: [any]; pure functions.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "rollout/diff.h"
#include "rollout/objects.h"
#include "swarmd/v1/releases.pb.h"

namespace swarm::rollout {

namespace api = ::swarmd::v1;
using Services = google::protobuf::RepeatedPtrField<pb::Service>;

// In the order of api::ReleasePlan::Action.
enum class Action : unsigned char {
  kNone,
  kCreate,
  kUpdate,
  kReplace,  // the service is removed and recreated, because its mode cannot be updated
  kRerun,    // the service is unchanged, but a slot has stopped restarting and runs again
  kRepeat,   // an unchanged migration runs again, because the files that it mounts may be new
};

struct ServiceStep {
  struct Need {
    std::size_t step;
    bool waits;  // wait until that service is healthy or complete, not just stored
    bool required;
  };

  std::string key;
  std::string where;  // the prefix of the step's messages: "compose.yaml:3:5: services.web"
  Action action = Action::kNone;
  pb::ServiceSpec spec;
  const pb::Service* stored = nullptr;
  std::vector<FieldChange> changes;
  // Describes the changes in the terms of the Compose file.
  std::vector<std::string> description;
  // Whether the tasks get new content under the same image name. Set it before ChooseAction.
  bool renews_image = false;
  bool replaces_tasks = false;
  std::vector<Need> needs;
  // The published ports that this step takes over from other services of the stack.
  std::set<std::uint32_t> taken_ports;
  // Pruned services that must be removed first, because they hold a port that this step needs.
  std::set<const pb::Service*> displaces;
  // Pruned services that must stop first, because this step's service takes over their data.
  std::set<const pb::Service*> predecessors;

  const std::string& name() const { return spec.annotations().name(); }
};

// A plan holds pointers to the stored services from which it was made.
struct ServicePlan {
  std::vector<ServiceStep> services;  // in the order of the stack's services
  // The stack's services that the release does not have: it removes the orphans, and keeps the
  // bystanders.
  std::vector<const pb::Service*> orphans;
  std::vector<const pb::Service*> bystanders;
  // The services that a rollback leaves unchanged: maps each name to the reason.
  std::map<std::string, std::string> spared;
  std::vector<std::string> warnings;
  std::vector<std::string> errors;  // a plan with errors must not be applied
};

// Compares the step's specification with that of the stored service, and sets the step's action and
// changes. `network_names` maps IDs to names.
void ChooseAction(const std::string& stack, const std::map<std::string, std::string>& network_names,
                  ServiceStep* step, ServicePlan* plan);

// Finds conflicts of published ports with `all` services, and orders the steps so that a service
// gives up a port or domain before another service takes it.
void PlanPorts(const Services& all, ServicePlan* plan);

// Returns the steps with each step after its dependencies. That can differ from the plan's order,
// because a step may take over the port of a later step. The plan must have no cycles.
std::vector<const ServiceStep*> InOrderOfNeeds(const std::vector<ServiceStep>& steps);
std::vector<std::string> SparedLines(const ServicePlan& plan);

// Converts the plan to its message. The caller adds the timeout and what to wait for.
api::ReleasePlan MessageOf(const ServicePlan& plan);
// Returns false if the step writes nothing, or only restarts failed tasks.
bool ChangesService(const api::ReleasePlan::Step& step);
// Lists in `request` the services that the plan writes, removes and ignores. The leader uses the
// lists to attribute later writes to this release.
void ListPlannedWrites(const api::ReleasePlan& plan, api::BeginReleaseRequest* request);

}  // namespace swarm::rollout
