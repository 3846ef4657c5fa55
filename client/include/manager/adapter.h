// Serves commands if the leader is a Docker Engine, or a manager lacks a plugin. Client passes each
// failed call through here, so a command gets either a substitute answer or an error that names the
// reason. peers/abilities.h has the sentences.
#pragma once

#include <string_view>
#include <vector>

#include "manager/client.h"
#include "peers/abilities.h"

namespace swarm::ctl {

// Whether a call has failed because a manager lacks the ability. A command asks this only if it can
// do the job with SwarmKit's calls, or can do without it.
inline bool IsLacking(const Status& error) { return error.code() == Code::kUnimplemented; }

// Returns the substitute for the answer to `method`, or else the result of ExplainLack.
Result<Payload> Adapt(Client& client, std::string_view method, const Status& error);

// Rewords the error of an unknown method, and leaves other errors as they are. IsLacking still
// holds for the result. These functions may call the manager, to learn who leads.
Status ExplainLack(Client& client, std::string_view method, const Status& error);
Status ExplainLack(Client& client, const peers::Ability& ability, const Status& error);
// The same for an ability that does not need the leader. It makes no call.
Status ExplainLack(const peers::Ability& ability, const Status& error);

// Asks whether the leader has an ability, for commands that must know beforehand. Fails with the
// ability's sentence, or with the error of the call. A leader that has not described itself passes.
Status CheckLeaderHas(Client& client, const peers::Ability& ability);

// Every grant may make this call.
Result<std::vector<pb::Node>> ListManagerNodes(Client& client);
// Returns the leader if it is a Docker Engine, and otherwise null.
const pb::Node* LeadingEngineAmong(const std::vector<pb::Node>& managers);

}  // namespace swarm::ctl
