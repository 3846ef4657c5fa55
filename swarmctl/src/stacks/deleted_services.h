// Tells a service that was deleted from the Compose files from a service that these files never
// had. Several files may deploy into one stack, and so may other clients.
#pragma once

#include "convert/stack.h"
#include "rollout/plan.h"

namespace swarm::ctl {

// Whether the files define a service that the deployment leaves out.
bool IsInFiles(const convert::Stack& stack, const pb::Service& orphan);

// Returns the marks of the project that has last changed the service, or "".
std::string MarksOfService(const pb::ServiceSpec& spec);

// Gives each service option::kDefinedIn.
void LabelDefiningFiles(convert::Stack* stack);

// Turns each orphan into a bystander, unless it was deleted from the file that deployed it, in the
// same project, or Stack::removal says otherwise. Adds an error if the files seem to be those of
// another project.
void KeepServicesOfOtherFiles(const convert::Stack& stack, rollout::ServicePlan* plan);

// Updates the otherwise unchanged services that have left a file which is still in use. That file's
// next deployment would remove them. Call it once the plan's bystanders are known.
void RelabelMovedServices(const convert::Stack& stack, rollout::ServicePlan* plan);

}  // namespace swarm::ctl
