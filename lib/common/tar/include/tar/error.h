// Why files could not be packed or extracted.
#pragma once

#include <expected>
#include <string>

#include "swarm/status.h"

namespace swarm::tar {

struct Error {
  Code code = Code::kUnknown;
  std::string message{};
  // If a system call has failed, these describe it instead, and each program words the message.
  int number = 0;           // errno
  const char* action = "";  // such as "read"
  std::string path{};
};

using Outcome = std::expected<void, Error>;

}  // namespace swarm::tar
