// The commands `swarmctl admission ...`, and the warnings of admission servers.
#pragma once

#include <google/protobuf/message.h>

#include "cli/command.h"

namespace swarm::ctl {

Command AdmissionCommands();

// `response` is that of a service's creation or update, or of a validation.
void ShowAdmissionWarnings(Invocation& run, const google::protobuf::Message& response);

}  // namespace swarm::ctl
