// Addresses as members of a gossip cluster write them: 4 or 16 bytes.
#pragma once

#include <string>
#include <string_view>

namespace swarm::gossip {

// "10.0.0.1"; empty when the bytes are no address.
std::string AddressText(std::string_view bytes);
// An IPv4 address always has 4 bytes. Empty when the text is no address.
std::string AddressBytes(const std::string& text);

}  // namespace swarm::gossip
