// A grant's credentials as one line of text, for the variable SWARM_GRANT.
#pragma once

#include <string>
#include <string_view>

#include "swarm/network.h"
#include "swarm/status.h"

namespace swarm::ctl {

// The value of --credentials that stands for the variable. Help texts and hints print the flag's
// value, so the flag never holds the text itself.
inline constexpr std::string_view kGrantInVariable = "$SWARM_GRANT";

std::string GrantText(const Credentials& credentials);

// Moves the value of SWARM_GRANT out of the environment, so that no child program inherits it. Call
// it before any thread starts. The functions below use the value that it took.
void TakeGrantFromEnvironment();

// Decodes SWARM_GRANT. An error contains no part of the variable's value.
Result<Credentials> GrantOfVariable();

// Returns SWARM_CREDENTIALS if that is set, else kGrantInVariable if SWARM_GRANT is set, else "".
std::string DefaultCredentials();

// Refuses a grant's text in the place of a folder's path, before an error can print that path.
Status CheckIsNoGrantText(std::string_view folder);

}  // namespace swarm::ctl
