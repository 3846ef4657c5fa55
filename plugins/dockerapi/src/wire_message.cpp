#include "wire_message.h"

#include <cstddef>

namespace swarm::dockerapi {
namespace {

enum WireType : unsigned char { kVarint = 0, kFixed64 = 1, kDelimited = 2, kFixed32 = 5 };

inline bool TakeVarint(const char*& at, const char* end, std::uint64_t* out) {
  *out = 0;
  for (int shift = 0; at != end && shift < 64; shift += 7) {
    const auto byte = static_cast<std::uint8_t>(*at++);
    *out |= std::uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80) return true;
  }
  return false;
}

}  // namespace

WireMessage::WireMessage(std::string_view bytes) {
  const char* at = bytes.data();
  const char* const end = at + bytes.size();
  for (std::uint64_t tag = 0; TakeVarint(at, end, &tag);) {
    const std::uint64_t type = tag & 7;
    std::uint64_t value = 0;
    std::uint64_t size = type == kFixed32 ? 4 : 8;
    if (type == kVarint) {
      size = 0;
      if (!TakeVarint(at, end, &value)) return;
    } else if (type == kDelimited) {
      if (!TakeVarint(at, end, &size)) return;
    } else if (type != kFixed32 && type != kFixed64) {
      return;
    }
    if (size > static_cast<std::uint64_t>(end - at)) return;
    if (type != kDelimited) {
      for (std::size_t i = size; i > 0; --i)
        value = value << 8 | static_cast<std::uint8_t>(at[i - 1]);
    }
    entries_.push_back({static_cast<int>(tag >> 3), value, {at, type == kDelimited ? size : 0}});
    at += size;
  }
}

}  // namespace swarm::dockerapi
