// Why a registry or its token server has refused a request, in its own words.
#pragma once

#include <string>

#include "kit/http.h"

namespace swarm::registry {

// Returns ` (it says: "...")` for the end of a message, or nothing. A body of plain text is quoted
// only with `plain_text`: a registry can send the client to any server, whose pages are not for the
// authors of services.
std::string QuotedReason(const http::Reply& reply, bool plain_text = false);

}  // namespace swarm::registry
