// Creates and reads the manager's login token, which gives full access to the web view.
#pragma once

#include <string>

#include "swarm/plugin.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::webview {

// Returns 48 hexadecimal digits that nobody can guess.
std::string NewToken(Random& random);

// Reads the file that the setting `token_file` names. The default file is made if it is missing.
// [blocking]
Result<std::string> ReadToken(InstanceContext& context);

}  // namespace swarm::webview
