// Parses the short, textual forms of mounts, devices and hosts.
#pragma once

#include "compose/context.h"

namespace swarm::ctl::compose {

// Returns the map for "data:/var/lib/data:ro". Its source is not yet absolute.
Result<Node> ParseShortMount(const Node& text);

// Returns the map for "/dev/sda:/dev/xvda:rw".
Result<Node> ParseShortDevice(const Node& text);

// Returns the list of "name=address" for a map or a list of `extra_hosts`.
Result<Node> ListHosts(const Node& hosts, const std::string& what);

}  // namespace swarm::ctl::compose
