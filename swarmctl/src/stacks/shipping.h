// Turns the files of a project into secrets of its stack. Secrets have versions, reach only the
// nodes that need them, and are shown to nobody.
#pragma once

#include "convert/stack.h"
#include "stacks/project_files.h"

namespace swarm::ctl {

// The label of such a secret. Its value is the file's path in the project.
inline constexpr const char* kProjectFileLabel = "swarm.project-file";

// Gives the container the shipment at the target of `bind`. The caller removes the bind mount once
// all shipments are added, because until then it hides the files of others.
void AddShipment(const Shipment& shipment, const convert::Bind& bind, pb::ContainerSpec* container,
                 convert::Stack* stack);

}  // namespace swarm::ctl
