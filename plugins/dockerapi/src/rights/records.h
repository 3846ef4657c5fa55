// Puts the changes and refusals that no call of the rpc table stands for into the audit log.
// Threading: [any]. `recorder` may be null.
#pragma once

#include "api.h"
#include "kit/caller.h"

namespace swarm::dockerapi {

// Whether the request changes engines or the node's membership, or reaches into an engine's
// container. Those for networks and volumes count once they are forwarded to an engine.
bool BypassesRpcTable(const Request& request);

void RecordRequest(audit::Recorder* recorder, const access::Caller& caller, const Request& request,
                   const Response& response);

// Records a call into one of this node's own tasks, as the rpc table does for other nodes. [loop]
void RecordTaskCall(const Api& api, const pb::Task& task, const std::string& method,
                    const std::string& message, const Status& outcome);

// Records the refusal of `*route`, or changes it so that the status of the engines is recorded.
void RecordRoute(audit::Recorder* recorder, const access::Caller& caller, const Request& head,
                 http::Route* route);

}  // namespace swarm::dockerapi
