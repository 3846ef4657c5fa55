// Encodes the gossip state of networks (their members and records) for another member, in messages
// small enough for a stream.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "networkdb.pb.h"
#include "tables.h"

namespace swarm::gossip {

// Returns the message wrapped in a serialized wire::Gossip.
std::string Wrap(wire::GossipType type, const google::protobuf::MessageLite& message);

struct ContentOptions {
  bool own_only = false;    // include only this member's records
  std::string also = {};    // with own_only, include this other member's records too
  std::uint64_t after = 0;  // include only records newer than this Lamport time
  // If true, only the joins and leaves of members are included, and no records.
  bool only_attachments = false;
  bool to_all = false;  // the sender sends this to all members, so nobody passes it on
};
// Returns the networks' members and then their records, as one or more Gossip messages of the type
// COMPOUND.
std::vector<std::string> ContentOf(const Tables& tables, const std::string& self,
                                   const std::vector<std::string>& networks, const Clock& clock,
                                   const ContentOptions& options);

// Returns a digest that is equal on members that have the same state of the network.
std::uint64_t DigestOf(const Tables& tables, const std::string& network);

}  // namespace swarm::gossip
