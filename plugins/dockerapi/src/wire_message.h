// The fields of a message in protobuf's wire format. Lists of tasks arrive encoded, and parsing
// them into messages would take longer than writing their JSON.
#pragma once

#include <absl/container/inlined_vector.h>

#include <cstdint>
#include <string_view>

namespace swarm::dockerapi {

// A view of the encoded bytes, which must outlive it.
class WireMessage {
 public:
  struct Entry {
    int number = 0;
    std::uint64_t value = 0;  // an integer's value, or the bits of a float or double
    std::string_view bytes;   // the content of a string or message
  };
  using Entries = absl::InlinedVector<Entry, 20>;

  // Ignores everything from the first malformed field on.
  explicit WireMessage(std::string_view bytes);

  const Entries& entries() const { return entries_; }
  // Returns the field's last entry, or null.
  const Entry* Find(int number) const {
    for (auto entry = entries_.rbegin(); entry != entries_.rend(); ++entry) {
      if (entry->number == number) return &*entry;
    }
    return nullptr;
  }
  // Returns the field's last entry, or a default entry if the field is missing.
  Entry Get(int number) const {
    const Entry* entry = Find(number);
    return entry != nullptr ? *entry : Entry();
  }
  WireMessage Part(int number) const { return WireMessage(Get(number).bytes); }

 private:
  Entries entries_;
};

}  // namespace swarm::dockerapi
