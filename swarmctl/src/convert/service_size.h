// Refuses a service that no manager would accept for its size, before it is sent.
#pragma once

#include "convert/stack.h"

namespace swarm::ctl::convert {

// The error names the largest part of the service.
Status CheckServiceSize(const std::string& key, const StackService& service);

}  // namespace swarm::ctl::convert
