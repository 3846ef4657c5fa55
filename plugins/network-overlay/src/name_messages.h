// Encodes the DNS names that a node serves as messages, so that swarmd can pass them to its name
// server process. Pure functions.
#pragma once

#include <map>
#include <string>

#include "name_server.h"
#include "records.pb.h"

namespace swarm::network_overlay {

// `id` is the endpoint's ID, or the gateway address of the Asker, a local task that sends queries.
NameMessage NameMessageOf(NameMessage::Kind kind, const std::string& network = "",
                          const std::string& id = "");
NameMessage NameMessageOf(const Endpoint& endpoint);
NameMessage NameMessageOf(const std::string& gateway_address, const Asker& asker);

// Ignores messages of the kinds that do not change names.
void ApplyNameMessage(const NameMessage& message, NameServer& server);

// The messages that bring a new name server up to date, by NameKey.
using NameTable = std::map<std::string, NameMessage>;

std::string NameKey(const NameMessage& message);
// Removing a network also removes its endpoints.
void UpdateNameTable(NameTable& table, const NameMessage& message);

}  // namespace swarm::network_overlay
