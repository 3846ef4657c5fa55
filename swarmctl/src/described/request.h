// Builds the request of a command that a .proto file describes (see commands.h) from the user's
// arguments and flags.
#pragma once

#include <google/protobuf/message.h>

#include <string>
#include <vector>

#include "cli/command.h"

namespace swarm::ctl::described {

// Sets the command's usage line and flags. An error says what is wrong with the description.
Status DescribeInput(const google::protobuf::MethodDescriptor& method, Command* command);
// Requires a method that DescribeInput has accepted. Reads a file only if the user gives --file.
Status FillRequest(Invocation& run, const google::protobuf::MethodDescriptor& method,
                   std::vector<std::string> arguments, google::protobuf::Message* request);

}  // namespace swarm::ctl::described
