// What members tell each other about members: the messages of memberlist. Each begins with its
// type.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "gossip/push_pull.h"
#include "gossip/transport.h"

namespace swarm::gossip {

enum class MessageType : std::uint8_t {
  kPing = 0,
  kIndirectPing = 1,
  kAck = 2,
  kSuspect = 3,
  kAlive = 4,
  kDead = 5,
  kPushPull = 6,
  kCompound = 7,
  kUser = 8,
  kNack = 11,
  kError = 13,
};
constexpr char CodeOf(MessageType type) { return static_cast<char>(type); }

struct Ping {
  std::uint32_t number = 0;
  std::string node;  // the intended member; if empty, any member
  // Where the answer goes. If the address is empty, the answer goes to the sender of the ping.
  Endpoint source;
  std::string source_node;
};
// Asks a third member to ping the target.
struct IndirectPing {
  std::uint32_t number = 0;
  Endpoint target;
  std::string node;
  bool nack = false;  // requests an answer even if the target does not respond
  Endpoint source;
  std::string source_node;
};
// A claim that a member is suspect or dead.
struct Accusation {
  std::uint32_t incarnation = 0;
  std::string node;
  std::string from;
};

std::string Encode(const Ping& ping);
std::string Encode(const IndirectPing& ping);
// `type` is kAck or kNack.
std::string EncodeAnswer(MessageType type, std::uint32_t number);
// `type` is kSuspect or kDead.
std::string Encode(MessageType type, const Accusation& accusation);
std::string EncodeAlive(const Member& member);
// These wrap `gossip` in a kUser message, for a packet or for a stream.
std::string EncodePacket(std::string_view gossip);
std::string EncodeStream(std::string_view gossip);

// Each function decodes the bytes after the type, and returns false if they are malformed.
bool Decode(std::string_view body, Ping* out);
bool Decode(std::string_view body, IndirectPing* out);
bool Decode(std::string_view body, Accusation* out);
bool DecodeAnswer(std::string_view body, std::uint32_t* number);
bool DecodeAlive(std::string_view body, Member* out);
bool DecodeStream(std::string_view body, std::string_view* gossip);

// Joins at most 255 messages into a compound message.
std::string Join(const std::vector<std::string>& messages);
// The overhead of a compound message: kJoinBytes for each part, and kJoinedBytes once.
inline constexpr std::size_t kJoinBytes = 2;
inline constexpr std::size_t kJoinedBytes = 2;
// Calls `use` with each message of a packet. Messages that are cut short are left out.
void Split(std::string_view packet, const std::function<void(std::string_view message)>& use);

}  // namespace swarm::gossip
