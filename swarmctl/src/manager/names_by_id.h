// The names of networks and nodes, for texts that would otherwise show their IDs.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <utility>

#include "manager/client.h"
#include "swarmd/v1/audit.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {

// Histories must be readable without a leader. So this class ignores failures, waits only briefly
// for each answer, and stops asking the audit log after its first timeout.
class NamesById {
 public:
  explicit NamesById(Client& client) : client_(client) {
    const auto networks = Ask(pb::Control::kListNetworks, pb::ListNetworksRequest());
    for (const pb::Network& network : networks.networks())
      names_[network.id()] = network.spec().annotations().name();
    const auto nodes = Ask(pb::Control::kListNodes, pb::ListNodesRequest());
    for (const pb::Node& node : nodes.nodes()) names_[node.id()] = node.description().hostname();
  }

  // Looks up a removed network or node in the audit log. Returns "" if the name is unknown.
  std::string Find(const std::string& id) {
    const auto [name, is_new] = names_.try_emplace(id);
    if (!is_new || timed_out_) return name->second;
    swarmd::v1::ListRecordsRequest request;
    request.set_object(id);
    request.set_changes(true);
    request.set_limit(1);
    const auto found = Ask(swarmd::v1::Audit::kListRecords, std::move(request));
    if (!found.records().empty()) name->second = found.records(0).name();
    return name->second;
  }

  // The existing networks and nodes, and the IDs that were passed to Find.
  const std::map<std::string, std::string>& all() const { return names_; }

 private:
  template <class Request, class Response>
  Response Ask(UnaryMethod<Request, Response> method, Request request) {
    const auto answer = client_.Begin(method, std::move(request));
    if (!answer.ok()) return {};
    if (!(*answer)->Wait(std::chrono::seconds(2))) {
      timed_out_ = true;
      return {};
    }
    const auto response = (*answer)->Take();
    return response.ok() ? **response : Response();
  }

  Client& client_;
  std::map<std::string, std::string> names_;
  bool timed_out_ = false;
};

}  // namespace swarm::ctl
