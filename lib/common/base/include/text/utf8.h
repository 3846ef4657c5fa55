// Checks and repairs UTF-8. Strings of the protocol may hold any bytes, but user input and JSON
// output must be UTF-8.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <string_view>

#include "swarm/status.h"

namespace google::protobuf {
class Message;
}

namespace swarm::text {

// Returns the text with each run of invalid bytes replaced by one U+FFFD.
std::string Repaired(std::string_view text);

// InvalidArgument naming the first string of the message that is not UTF-8:
// `spec.task.container.env[2] is not UTF-8 text: "A=caf\xe9"; write it as UTF-8`.
Status CheckUtf8(const google::protobuf::Message& message);
// Applies Repaired to every string of the message.
void Repair(google::protobuf::Message& message);

}  // namespace swarm::text
