// Extreme values for every field of a message. The fields are found by reflection, so a new field
// of the protocol is tested without a change here.
#pragma once

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <cstdint>
#include <string>
#include <vector>

#include "swarm/runtime.h"

namespace swarm::test {

struct Extreme {
  enum class Kind : unsigned char {
    kValue,   // of a number, an enum or a flag
    kLength,  // of a text
    kCount,   // of the entries of a list or a map
  };
  // The path from the message to the field. In a list, it follows the first entry.
  std::vector<const google::protobuf::FieldDescriptor*> path;
  Kind kind = Kind::kValue;
  std::int64_t amount = 0;

  // For example "task.container.env: count 70000".
  std::string Describe() const;
  void ApplyTo(google::protobuf::Message& message) const;
};

// Returns several extremes for each field below `type`. The longest texts have `longest` bytes.
std::vector<Extreme> ExtremesOf(const google::protobuf::Descriptor& type, std::int64_t longest);

// Returns `count` of the extremes, chosen at random.
std::vector<Extreme> Choose(const std::vector<Extreme>& all, int count, Random& random);

std::string Describe(const std::vector<Extreme>& extremes);

// The seed from SWARM_SEED, or 1.
std::uint64_t ExtremesSeed();

}  // namespace swarm::test
