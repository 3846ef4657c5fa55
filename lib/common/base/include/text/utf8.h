// Strings of the protocol may hold any bytes. What people write must be UTF-8, and so must what is
// shown as JSON.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <string_view>

#include "swarm/status.h"

namespace google::protobuf {
class Message;
}

namespace swarm::text {

bool IsUtf8(std::string_view text);
// Each run of bytes that are no UTF-8 becomes one U+FFFD.
std::string Repaired(std::string_view text);

// InvalidArgument naming the first string of the message that is not UTF-8:
// `spec.task.container.env[2] is not UTF-8 text: "A=caf\xe9"; write it as UTF-8`.
Status CheckUtf8(const google::protobuf::Message& message);
// Every string of the message as Repaired.
void Repair(google::protobuf::Message& message);

}  // namespace swarm::text
