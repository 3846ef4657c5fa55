// The names of networks and nodes, for texts that would otherwise show their IDs.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <utility>

#include "manager/client.h"
#include "swarmd/v1/audit.pb.h"

namespace swarm::ctl {

// Waits only briefly for the answer and ignores failures, because histories must be readable
// without a leader. `method` is as for Client::CallService.
template <class Response, class Request>
Response AskBriefly(Client& client, const std::string& method, Request request) {
  const auto answer = client.Begin(method, Payload::Of(std::move(request)));
  if (!answer.ok() || !(*answer)->Wait(std::chrono::seconds(2))) return {};
  const Result<Payload> reply = (*answer)->Take();
  if (!reply.ok()) return {};
  const auto response = reply->As<Response>();
  return response.ok() ? **response : Response();
}

inline std::map<std::string, std::string> NamesById(Client& client) {
  std::map<std::string, std::string> out;
  const auto networks = AskBriefly<pb::ListNetworksResponse>(client, "Control/ListNetworks",
                                                             pb::ListNetworksRequest());
  for (const pb::Network& network : networks.networks())
    out[network.id()] = network.spec().annotations().name();
  const auto nodes =
      AskBriefly<pb::ListNodesResponse>(client, "Control/ListNodes", pb::ListNodesRequest());
  for (const pb::Node& node : nodes.nodes()) out[node.id()] = node.description().hostname();
  return out;
}

// Returns the name of a network or node that has been removed, or "" if the audit log lacks it.
inline std::string NameInAuditLog(Client& client, const std::string& id) {
  swarmd::v1::ListRecordsRequest request;
  request.set_object(id);
  request.set_changes(true);
  request.set_limit(1);
  const auto found = AskBriefly<swarmd::v1::ListRecordsResponse>(
      client, "/swarmd.v1.Audit/ListRecords", std::move(request));
  return found.records().empty() ? "" : found.records(0).name();
}

}  // namespace swarm::ctl
