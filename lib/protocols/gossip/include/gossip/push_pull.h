// The message in which gossip members exchange the list of members and their networks.
// Protocol: memberlist's push/pull, with the state of Docker's NetworkDB inside.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/status.h"

namespace swarm::gossip {

enum class MemberState : std::uint8_t { kAlive = 0, kSuspect = 1, kDead = 2, kLeft = 3 };

// One member, as the sender sees it.
struct Member {
  std::string name;
  std::string address;  // a binary IP address of 4 or 16 bytes
  std::uint32_t port = 0;
  std::string meta;
  std::uint32_t incarnation = 0;
  MemberState state = MemberState::kAlive;
  std::string versions;  // the protocol versions that the member supports ("Vsn" on the wire)

  friend bool operator==(const Member&, const Member&) = default;
};

// An entry which says that a node has joined or left a network. The bytes are kept as received,
// because only the node itself may change them.
struct Attachment {
  std::string node_name;
  std::string bytes;

  friend bool operator==(const Attachment&, const Attachment&) = default;
};

struct PushPull {
  // True if the sender is joining. A Docker Engine then also announces its attachments again.
  bool join = false;
  std::vector<Member> members;
  std::string node_name;  // the sender's name; empty if the sender is not a member
  std::uint64_t time = 0;
  std::vector<Attachment> attachments;

  friend bool operator==(const PushPull&, const PushPull&) = default;
};

// Returns the unencrypted message. The networks' state is omitted if there is nothing to report.
std::string Encode(const PushPull& message);
Result<PushPull> Decode(std::string_view message);

}  // namespace swarm::gossip
