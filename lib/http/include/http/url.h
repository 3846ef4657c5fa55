// URLs that users give. They may be secret, so no error quotes a part of one.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <string_view>

#include "base/host_port.h"
#include "swarm/status.h"

namespace swarm::http {

base::HostPort ServerIn(std::string_view url);
// `subject` names the URL in the error: "the receiver's URL".
Status CheckUrl(std::string_view url, const std::string& subject);

}  // namespace swarm::http
