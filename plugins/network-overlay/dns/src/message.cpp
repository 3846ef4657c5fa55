#include "dns/message.h"

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <netinet/in.h>
#include <resolv.h>
#include <strings.h>

#include <algorithm>
#include <array>
#include <cctype>

namespace swarm::dns {
namespace {

constexpr std::size_t kHeadSize = 12;
// The fixed part of a record, without its name.
constexpr std::size_t kRecordSize = 10;
// The size of an OPT record, whose name is the root.
constexpr std::size_t kOptionsSize = 1 + kRecordSize;
// The largest message that this server accepts over UDP.
constexpr unsigned kOwnUdpLimit = 4096;
// A compression pointer to the name in the question.
constexpr unsigned kPointerToQuestionName = 0xC000 | kHeadSize;

const unsigned char* At(std::string_view message, std::size_t at) {
  return reinterpret_cast<const unsigned char*>(message.data()) + at;
}

std::uint16_t WordAt(std::string_view message, std::size_t at) {
  const unsigned char* bytes = At(message, at);
  return static_cast<std::uint16_t>(bytes[0] << 8 | bytes[1]);
}

void SetWord(std::string* message, std::size_t at, std::size_t word) {
  (*message)[at] = static_cast<char>(word >> 8 & 0xFF);
  (*message)[at + 1] = static_cast<char>(word & 0xFF);
}

void AddWord(std::string* message, std::size_t word) {
  message->append(2, '\0');
  SetWord(message, message->size() - 2, word);
}

// Returns nothing if the name is too long, or has an empty label.
std::optional<std::string> EncodeName(const std::string& name) {
  std::array<unsigned char, NS_MAXCDNAME> bytes{};
  const int size = dn_comp(name.c_str(), bytes.data(), bytes.size(), nullptr, nullptr);
  if (size < 0) return std::nullopt;
  return std::string(reinterpret_cast<const char*>(bytes.data()), static_cast<std::size_t>(size));
}

// Advances `at` past the question.
std::optional<Question> ReadQuestion(std::string_view message, std::size_t* at) {
  std::array<char, NS_MAXDNAME> name{};
  const int size = dn_expand(At(message, 0), At(message, message.size()), At(message, *at),
                             name.data(), name.size());
  if (size < 0 || message.size() - *at < static_cast<std::size_t>(size) + 4) return std::nullopt;
  *at += static_cast<std::size_t>(size) + 4;
  return Question{name.data(), Type{WordAt(message, *at - 4)}, WordAt(message, *at - 2)};
}

// `at` is the offset at which the records begin.
std::optional<std::size_t> FindUdpLimit(std::string_view message, std::size_t at) {
  const int records = WordAt(message, 6) + WordAt(message, 8) + WordAt(message, 10);
  for (int i = 0; i < records && at < message.size(); ++i) {
    const int name = dn_skipname(At(message, at), At(message, message.size()));
    if (name < 0) return std::nullopt;
    at += static_cast<std::size_t>(name);
    if (message.size() - at < kRecordSize) return std::nullopt;
    if (Type{WordAt(message, at)} == Type::kOptions) {
      return std::max<std::size_t>(WordAt(message, at + 2), kSmallestUdpLimit);
    }
    at += kRecordSize + WordAt(message, at + 8);
  }
  return std::nullopt;
}

void AddRecord(std::string* message, const Record& record) {
  AddWord(message, kPointerToQuestionName);
  AddWord(message, static_cast<std::size_t>(record.type));
  AddWord(message, kInternet);
  AddWord(message, record.seconds >> 16);
  AddWord(message, record.seconds & 0xFFFF);
  AddWord(message, record.data.size());
  *message += record.data;
}

// The name has 32 hexadecimal digits in reverse order, each followed by a dot.
std::optional<std::string> Ipv6InPointer(const std::string& name) {
  constexpr std::size_t kDigits = 32;
  if (name.size() < 2 * kDigits || strcasecmp(name.c_str() + 2 * kDigits, "ip6.arpa") != 0) {
    return std::nullopt;
  }
  std::string written;
  for (std::size_t i = kDigits; i-- > 0;) {
    if (std::isxdigit(static_cast<unsigned char>(name[2 * i])) == 0 || name[2 * i + 1] != '.') {
      return std::nullopt;
    }
    written += name[2 * i];
    if (i % 4 == 0 && i != 0) written += ':';
  }
  in6_addr address{};
  inet_pton(AF_INET6, written.c_str(), &address);
  std::array<char, INET6_ADDRSTRLEN> text{};
  return inet_ntop(AF_INET6, &address, text.data(), text.size());
}

}  // namespace

bool Same(const Question& a, const Question& b) {
  return a.type == b.type && a.family == b.family &&
         strcasecmp(a.name.c_str(), b.name.c_str()) == 0;
}

std::optional<Head> ReadHead(std::string_view message) {
  if (message.size() < kHeadSize) return std::nullopt;
  const unsigned flags = WordAt(message, 2);
  Head head;
  head.id = WordAt(message, 0);
  head.is_answer = (flags & 0x8000) != 0;
  head.operation = static_cast<int>(flags >> 11 & 0xF);
  head.truncated = (flags & 0x0200) != 0;
  head.wants_recursion = (flags & 0x0100) != 0;
  head.outcome = Outcome{static_cast<std::uint8_t>(flags & 0xF)};
  if (WordAt(message, 4) != 1) return head;
  std::size_t at = kHeadSize;
  head.question = ReadQuestion(message, &at);
  if (head.question && !head.is_answer) head.udp_limit = FindUdpLimit(message, at);
  return head;
}

std::optional<Record> AddressRecord(const std::string& address, std::uint32_t seconds) {
  const bool ipv6 = address.contains(':');
  std::string data(ipv6 ? 16 : 4, '\0');
  if (inet_pton(ipv6 ? AF_INET6 : AF_INET, address.c_str(), data.data()) != 1) return std::nullopt;
  return Record{ipv6 ? Type::kAddress6 : Type::kAddress, seconds, std::move(data)};
}

std::optional<Record> PointerRecord(const std::string& name, std::uint32_t seconds) {
  auto data = EncodeName(name);
  if (!data) return std::nullopt;
  return Record{Type::kPointer, seconds, std::move(*data)};
}

std::optional<std::string> AddressInPointer(const std::string& name) {
  if (auto ipv6 = Ipv6InPointer(name)) return ipv6;
  constexpr std::string_view kZone = ".in-addr.arpa";
  if (name.size() <= kZone.size()) return std::nullopt;
  const std::size_t size = name.size() - kZone.size();
  if (strcasecmp(name.c_str() + size, kZone.data()) != 0) return std::nullopt;
  std::array<unsigned char, 4> bytes{};
  if (inet_pton(AF_INET, name.substr(0, size).c_str(), bytes.data()) != 1) return std::nullopt;
  std::reverse(bytes.begin(), bytes.end());
  std::array<char, INET_ADDRSTRLEN> text{};
  return inet_ntop(AF_INET, bytes.data(), text.data(), text.size());
}

std::string Write(const Head& query, const Reply& reply, std::size_t limit) {
  std::string out(kHeadSize, '\0');
  SetId(&out, query.id);
  unsigned flags = 0x8080U | static_cast<unsigned>(query.operation) << 11 |
                   static_cast<unsigned>(reply.outcome) | (reply.truncated ? 0x0200U : 0U) |
                   (query.wants_recursion ? 0x0100U : 0U);
  const auto name = query.question ? EncodeName(query.question->name) : std::nullopt;
  if (name) {
    SetWord(&out, 4, 1);
    out += *name;
    AddWord(&out, static_cast<std::size_t>(query.question->type));
    AddWord(&out, query.question->family);
  }
  const std::size_t options = query.udp_limit ? kOptionsSize : 0;
  std::size_t count = 0;
  for (const Record& record : reply.records) {
    if (out.size() + 2 + kRecordSize + record.data.size() + options > limit) {
      flags |= 0x0200U;
      break;
    }
    AddRecord(&out, record);
    ++count;
  }
  SetWord(&out, 2, flags);
  SetWord(&out, 6, count);
  if (query.udp_limit) {
    SetWord(&out, 10, 1);
    out += '\0';
    AddWord(&out, static_cast<std::size_t>(Type::kOptions));
    AddWord(&out, kOwnUdpLimit);
    out.append(6, '\0');
  }
  return out;
}

void SetId(std::string* message, std::uint16_t id) { SetWord(message, 0, id); }

}  // namespace swarm::dns
