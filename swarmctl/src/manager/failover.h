// A channel to whichever of several managers answers.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "swarm/rpc.h"
#include "swarm/status.h"

namespace swarm::ctl {

using ConnectTo = std::function<Result<std::shared_ptr<Channel>>(const std::string& address)>;

// Tries the addresses in turn, until one answers for the leader. After a call has failed with
// Unavailable, the next one blocks while it searches again. No call is repeated, because a change
// may have been made.
Result<std::shared_ptr<Channel>> ConnectToAny(std::vector<std::string> addresses,
                                              ConnectTo connect);

}  // namespace swarm::ctl
