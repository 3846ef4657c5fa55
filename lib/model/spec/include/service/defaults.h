// What a service does where its specification says nothing.
#pragma once

#include "swarmkit/v1/specs.pb.h"

namespace swarm::services {

// Both fill in what is absent.
void InsertTaskDefaults(::docker::swarmkit::v1::TaskSpec* spec);
void InsertServiceDefaults(::docker::swarmkit::v1::ServiceSpec* spec);

}  // namespace swarm::services
