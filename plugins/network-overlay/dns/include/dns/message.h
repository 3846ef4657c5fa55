// DNS messages, as far as a server needs them that knows some names and asks others for the rest.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace swarm::dns {

// Other types are passed on as they are.
enum class Type : std::uint16_t {
  kAddress = 1,
  kPointer = 12,
  kMail = 15,
  kAddress6 = 28,
  kService = 33,
  kOptions = 41,
};

enum class Outcome : std::uint8_t {
  kOk = 0,
  kMalformed = 1,
  kFailed = 2,
  kNoSuchName = 3,
  kNotImplemented = 4,
  kRefused = 5,
};

constexpr std::uint16_t kInternet = 1;
// What every client takes by UDP.
constexpr std::size_t kSmallestUdpLimit = 512;
constexpr std::size_t kLargestMessage = 65535;

struct Question {
  std::string name;  // without a dot at its end; a dot within a label is written "\."
  Type type = Type::kAddress;
  std::uint16_t family = kInternet;  // the protocol's "class"
};

// Whether both ask for the same. Case does not matter.
bool Same(const Question& a, const Question& b);

struct Head {
  std::uint16_t id = 0;
  bool is_answer = false;
  int operation = 0;  // 0: a question
  bool truncated = false;
  bool wants_recursion = true;
  Outcome outcome = Outcome::kOk;
  std::optional<Question> question;  // if there is exactly one, and it is well-formed
  // The longest answer that the sender takes by UDP, if it says so (EDNS). Read from questions
  // only.
  std::optional<std::size_t> udp_limit;
};

// Nothing: too short for a message. What follows the question is not checked, because answers that
// were cut off are useful, too.
std::optional<Head> ReadHead(std::string_view message);

// A record for the name that was asked for.
struct Record {
  Type type = Type::kAddress;
  std::uint32_t seconds = 0;  // clients may keep it for so long
  std::string data;
};

// Nothing: `address` is no IP address, or `name` is too long.
std::optional<Record> AddressRecord(const std::string& address, std::uint32_t seconds);
std::optional<Record> PointerRecord(const std::string& name, std::uint32_t seconds);
// "7.1.0.10.in-addr.arpa" asks for the name of 10.0.1.7; the same for IPv6 under "ip6.arpa".
std::optional<std::string> AddressInPointer(const std::string& name);

struct Reply {
  Outcome outcome = Outcome::kOk;
  std::vector<Record> records;
  bool truncated = false;
};

// The answer to `query`, with as many records as `limit` bytes hold. If some are missing, it is
// marked as truncated, and the client asks again by TCP.
std::string Write(const Head& query, const Reply& reply, std::size_t limit = kLargestMessage);
void SetId(std::string* message, std::uint16_t id);

}  // namespace swarm::dns
