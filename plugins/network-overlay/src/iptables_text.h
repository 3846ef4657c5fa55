// The rules of iptables-legacy, which nftables does not show. Pure, and free of the core.
#pragma once

#include <string>
#include <vector>

#include "links/ruleset.h"

namespace swarm::network_overlay {

// From what `iptables -S` prints. A rule's handle is its number in its chain.
std::vector<links::FilterChain> ParseIptablesRules(const std::string& text);

}  // namespace swarm::network_overlay
