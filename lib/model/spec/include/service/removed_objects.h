// Whether the objects that an earlier specification refers to still exist.
#pragma once

#include <string>

#include "swarm/store.h"

namespace swarm::services {

// Names the first network, secret or config of `spec` that no longer exists, such as
// "secret db_password". Returns "" if all exist.
std::string FirstRemovedObject(const pb::ServiceSpec& spec, const Reader& store);

}  // namespace swarm::services
