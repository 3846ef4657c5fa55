// The output of a service's tasks, line by line as it comes, for as long as a page shows it.
#pragma once

#include <memory>
#include <string>

#include "http/server.h"
#include "swarm/rpc.h"

namespace swarm::webview {

// Begins with the last lines of each task.
void FollowLogs(Channel& channel, const std::string& service_id,
                const std::shared_ptr<http::Exchange>& exchange);

}  // namespace swarm::webview
