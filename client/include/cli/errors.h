// Errors in words that say what to do.
#pragma once

#include <string>
#include <utility>

#include "swarm/status.h"

namespace swarm::ctl {

// Of an argument that cannot be used.
inline Status Bad(std::string text) { return {Code::kInvalidArgument, std::move(text)}; }

// Of a call: what follows "Error: ". `socket`: the path that was dialled.
std::string ErrorText(const Status& status, const std::string& socket);

}  // namespace swarm::ctl
