// The warnings of admission servers.
#pragma once

#include <google/protobuf/message.h>

#include "admission/warnings.h"
#include "cli/command.h"

namespace swarm::ctl {

// `response` is that of a service's creation or update, or of a validation.
inline void ShowAdmissionWarnings(Invocation& run, const google::protobuf::Message& response) {
  for (const std::string& warning : admission::WarningsIn(response)) run.Warn(warning);
}

}  // namespace swarm::ctl
