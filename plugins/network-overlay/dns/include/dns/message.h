// Reads and writes DNS messages, as far as needed by a server that answers some names itself and
// forwards the rest.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace swarm::dns {

// The record types A, PTR, MX, AAAA, SRV and OPT.
enum class Type : std::uint16_t {
  kAddress = 1,
  kPointer = 12,
  kMail = 15,
  kAddress6 = 28,
  kService = 33,
  kOptions = 41,
};

// The response code (RCODE).
enum class Outcome : std::uint8_t {
  kOk = 0,
  kMalformed = 1,
  kFailed = 2,
  kNoSuchName = 3,
  kNotImplemented = 4,
  kRefused = 5,
};

// The class IN.
constexpr std::uint16_t kInternet = 1;
// The message size that every client accepts over UDP.
constexpr std::size_t kSmallestUdpLimit = 512;
constexpr std::size_t kLargestMessage = 65535;

struct Question {
  std::string name;  // without a dot at its end; a dot within a label is written "\."
  Type type = Type::kAddress;
  std::uint16_t family = kInternet;  // the protocol's "class"
};

// Whether both questions are equal, ignoring case.
bool Same(const Question& a, const Question& b);

// A message's header and question.
struct Head {
  std::uint16_t id = 0;
  bool is_answer = false;
  int operation = 0;  // the opcode; 0 is a standard query
  bool truncated = false;
  bool wants_recursion = true;
  Outcome outcome = Outcome::kOk;
  std::optional<Question> question;  // set if there is exactly one, and it is well-formed
  // The longest answer that the sender accepts over UDP, if it says so (EDNS). Set for queries
  // only.
  std::optional<std::size_t> udp_limit;
};

// Returns nothing if the message is too short. The part after the question is not checked, because
// truncated answers are useful too.
std::optional<Head> ReadHead(std::string_view message);

// A record for the name that was asked for.
struct Record {
  Type type = Type::kAddress;
  std::uint32_t seconds = 0;  // the TTL
  std::string data;
};

// These two return nothing if `address` is not an IP address, or if `name` is too long.
std::optional<Record> AddressRecord(const std::string& address, std::uint32_t seconds);
std::optional<Record> PointerRecord(const std::string& name, std::uint32_t seconds);
// Returns the address of a reverse lookup: 10.0.1.7 for "7.1.0.10.in-addr.arpa". Also understands
// IPv6 under "ip6.arpa".
std::optional<std::string> AddressInPointer(const std::string& name);

struct Reply {
  Outcome outcome = Outcome::kOk;
  std::vector<Record> records;
  bool truncated = false;
};

// Encodes the answer to `query`, with as many records as fit into `limit` bytes. If some do not
// fit, the answer is marked as truncated, and the client asks again over TCP.
std::string Write(const Head& query, const Reply& reply, std::size_t limit = kLargestMessage);
void SetId(std::string* message, std::uint16_t id);

}  // namespace swarm::dns
