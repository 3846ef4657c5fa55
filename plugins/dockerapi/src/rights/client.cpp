#include "rights/client.h"

namespace swarm::dockerapi {

std::shared_ptr<const Client> ViewerTaskClient() {
  auto client = std::make_shared<Client>();
  client->caller = {access::Caller::Kind::kTask, "", "@"};
  return client;
}

Api ApiFor(const Api& shared, const Request& request) {
  const Client* client = ClientOf(request);
  if (client == nullptr) return shared;
  Api api = IsAdmin(client->caller) ? shared : *shared.without_engines;
  api.caller = client->caller;
  // Hide the agent from a non-admin grant. Its calls must go through the RPC table, because only
  // the table knows which stacks the grant may access.
  if (!IsAdmin(api.caller) && api.caller.kind != access::Caller::Kind::kTask) api.own = {};
  api.manager = api.manager.As(api.caller);
  return api;
}

}  // namespace swarm::dockerapi
