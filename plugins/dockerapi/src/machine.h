// What every node tells Docker's clients of itself, in a cluster or not.
#pragma once

#include <string_view>

#include "json_message.h"
#include "request.h"

namespace swarm::dockerapi {

// The version that clients are told. They use it or, if they are older, their own.
inline constexpr std::string_view kApiVersion = "1.50";

// With the headers that each answer has.
Answer Complete(Answer answer);
// To /_ping. `swarm`: "active/manager", "inactive" ...
Answer Pong(std::string_view swarm);
// To /version.
Answer VersionAnswer();
// The fields of /info that are about this machine. `engine`: the same answer of its Docker Engine;
// null if there is none.
void WriteMachine(const Json& engine, ObjectWriter* out);

}  // namespace swarm::dockerapi
