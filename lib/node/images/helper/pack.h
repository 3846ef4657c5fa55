// Writes an archive for `docker load`.
#pragma once

#include <cstdint>
#include <span>
#include <string>

namespace swarm::images::helper {

// The command `pack` of helper_protocol.h. `files` has a name and a path for each.
void Pack(std::uint64_t reserve, const std::string& manifest, std::span<const std::string> files);

}  // namespace swarm::images::helper
