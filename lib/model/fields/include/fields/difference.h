// The fields in which two messages differ, for people to read.
// Threading: [any]; pure functions.
#pragma once

#include <google/protobuf/message.h>

#include <string>
#include <string_view>
#include <vector>

namespace swarm::fields {

inline constexpr std::string_view kHiddenValue = "(hidden)";

struct Difference {
  std::string field;  // "task.container.env.MODE"
  // Empty if the field is not set. A secret value is kHiddenValue.
  std::string before;
  std::string after;
};

enum class Detail {
  // An element of a list is gone or new as a whole, and a message without fields counts. The audit
  // log has promised this form to programs.
  kWholeElements,
  // Elements are paired by their target or their position, as in "mounts[/data].readonly", and a
  // message without fields counts only if it is a choice, such as the mode `global`.
  kFieldsOfElements,
};

// Both are of one type. `before` is null for an object that is new.
std::vector<Difference> Compare(const google::protobuf::Message* before,
                                const google::protobuf::Message& after, Detail detail);

}  // namespace swarm::fields
