// A grant's credentials as one line of text, for the variable SWARM_GRANT.
#pragma once

#include <string>
#include <string_view>

#include "swarm/network.h"
#include "swarm/status.h"

namespace swarm::ctl {

// The value of --credentials that means "use SWARM_GRANT". Help texts and hints print the flag's
// value, so the flag never holds the credentials themselves.
inline constexpr std::string_view kGrantInVariable = "$SWARM_GRANT";

std::string GrantText(const Credentials& credentials);

// Moves the value of SWARM_GRANT out of the environment, so that no child program inherits it. Call
// it before any thread starts. The functions below use the value that it took.
void TakeGrantFromEnvironment();

// Decodes SWARM_GRANT. An error contains no part of the variable's value.
Result<Credentials> GrantOfVariable();

// Returns SWARM_CREDENTIALS if that is set, else kGrantInVariable if SWARM_GRANT is set, else "".
std::string DefaultCredentials();

// Fails if the user has passed a grant's text where a folder's path belongs. Call it before any
// error message can print `folder`, which would reveal the credentials.
Status CheckIsNoGrantText(std::string_view folder);

}  // namespace swarm::ctl
