// Parses URLs that users give. A URL may be secret, so no error quotes any part of it.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <string_view>

#include "base/host_port.h"
#include "kit/http.h"

namespace swarm::http {

// Returns the URL's host and port.
base::HostPort ServerIn(std::string_view url);

}  // namespace swarm::http
