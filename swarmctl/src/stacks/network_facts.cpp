#include "stacks/network_facts.h"

#include <algorithm>

#include "manager/adapter.h"
#include "model/networking.h"
#include "output/words.h"
#include "stacks/cluster_state.h"
#include "swarmd/v1/images.calls.h"

namespace swarm::ctl {
namespace {

Status ReadAddressHolders(Client& client, const convert::Stack& stack, const ClusterState& state,
                          NetworkFacts* out) {
  const auto add = [out](const std::string& network, const std::string& address,
                         const std::string& service) {
    out->holders.emplace(std::pair(network, address.substr(0, address.find('/'))), service);
  };
  const auto add_all = [&add](const auto& attachments, const std::string& service) {
    for (const pb::NetworkAttachment& one : attachments) {
      for (const std::string& address : one.addresses()) add(one.network().id(), address, service);
    }
  };
  pb::ListTasksRequest::Filters of_stack;
  for (const pb::Service& service : state.services.services()) {
    for (const auto& vip : service.endpoint().virtual_ips()) add(vip.network_id(), vip.addr(), "");
    for (const auto& use : service.spec().task().networks()) {
      for (const std::string& address : use.addresses())
        add(use.target(), address, NameOf(service));
    }
    if (model::StackOf(service) == stack.name) of_stack.add_service_ids(service.id());
  }
  for (const pb::Node& node : state.facts.nodes) add_all(node.attachments(), "");
  if (of_stack.service_ids().empty()) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(const auto tasks, ListTasks(client, of_stack));
  for (const pb::Task& task : tasks) {
    if (task.desired_state() <= pb::RUNNING && !IsTerminal(task.status().state()))
      add_all(task.networks(), task.service_annotations().name());
  }
  return Status::Ok();
}

Status ReadEngineNetworks(Client& client, const convert::Stack& stack, const ClusterState& state,
                          NetworkFacts* out) {
  swarmd::v1::ListImagesRequest request;
  request.set_stack(stack.name);
  for (const auto& [key, network] : stack.networks) {
    const std::string& name = network.spec.annotations().name();
    const auto has_name = [wanted = ToLower(name)](const pb::Network& stored) {
      return ToLower(NameOf(stored)) == wanted;
    };
    if (std::ranges::none_of(state.networks.networks(), has_name)) request.add_networks(name);
  }
  if (request.networks().empty()) return Status::Ok();
  const auto answer = client.Call(swarmd::v1::Images::kListImages, request);
  // A leader that lacks the call has no nodes that could tell.
  if (!answer.ok()) return IsUnanswered(answer.status()) ? answer.status() : Status::Ok();
  for (const swarmd::v1::EngineReport& engine : answer->of_stack().engines()) {
    for (const auto& network : engine.networks()) {
      out->on_engines[network.name()].push_back(
          {engine.node_id(), network, !engine.containers().empty()});
    }
  }
  return Status::Ok();
}

}  // namespace

Result<NetworkFacts> ReadNetworkFacts(Client& client, const convert::Stack& stack,
                                      const ClusterState& state) {
  NetworkFacts out;
  const auto has_fixed = [](const auto& service) {
    return model::HasFixedAddress(model::Of(service.second.spec));
  };
  if (std::ranges::any_of(stack.services, has_fixed))
    SWARM_RETURN_IF_ERROR(ReadAddressHolders(client, stack, state, &out));
  SWARM_RETURN_IF_ERROR(ReadEngineNetworks(client, stack, state, &out));
  return out;
}

}  // namespace swarm::ctl
