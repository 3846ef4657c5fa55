// Turns a few small files of a project into secrets of its stack. This serves the nodes that cannot
// mount a copy (project_copy.h), such as Docker Engines.
#pragma once

#include "convert/stack.h"
#include "model/options.h"
#include "stacks/project_files.h"

namespace swarm::ctl {

// Whether a secret holds a file of the project. Users know the file, and not the secret.
inline bool IsProjectFile(const pb::Annotations& secret) {
  return option::kProjectFile.In(secret).has_value();
}

// Mounts the shipment (the files of a bind mount's source) in the container at the target of
// `bind`. The caller removes the bind mount only after all shipments are added, because this
// function uses the container's mounts to skip the files that another mount would hide.
void AddShipment(const Shipment& shipment, const convert::Bind& bind, pb::ContainerSpec* container,
                 convert::Stack* stack);

}  // namespace swarm::ctl
