// Prints the answer of a command that a .proto file describes (see commands.h).
#pragma once

#include <google/protobuf/message.h>

#include <string>
#include <vector>

#include "cli/command.h"

namespace swarm::ctl::described {

// Adds the flags that choose a format. An error says what is wrong with the description.
Status DescribeOutput(const google::protobuf::MethodDescriptor& method, Command* command);
// ShowAnswer and FirstColumn require a method that DescribeOutput has accepted.
Status ShowAnswer(Invocation& run, const google::protobuf::MethodDescriptor& method,
                  const google::protobuf::Message& answer);
std::vector<std::string> FirstColumn(const google::protobuf::MethodDescriptor& method,
                                     const google::protobuf::Message& answer, WallTime now);

}  // namespace swarm::ctl::described
