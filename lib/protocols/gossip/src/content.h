// What one member tells another about networks, as messages of a size that fits a stream.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "networkdb.pb.h"
#include "tables.h"

namespace swarm::gossip {

// One Gossip.
std::string Wrap(wire::GossipType type, const google::protobuf::MessageLite& message);

struct ContentOptions {
  bool own_only = false;    // this member's records, not those of all
  std::string also = {};    // and those of this one, who may have forgotten them
  std::uint64_t after = 0;  // only records that are newer
  bool only_attachments = false;
  bool to_all = false;  // every member of the network is told
};
// Who is on the networks, and then their records: each message is a Gossip of type COMPOUND. There
// is at least one.
std::vector<std::string> ContentOf(const Tables& tables, const std::string& self,
                                   const std::vector<std::string>& networks, const Clock& clock,
                                   const ContentOptions& options);

// Equal at members that know the same of a network.
std::uint64_t DigestOf(const Tables& tables, const std::string& network);

}  // namespace swarm::gossip
