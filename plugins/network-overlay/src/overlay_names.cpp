// DNS names that resolve before any task is ready: the services that the leader lists, and the
// names by which a task finds itself.
#include <utility>

#include "addresses.h"
#include "attachment/service_names.h"
#include "overlay.h"
#include "own_names.h"

namespace swarm::network_overlay {
namespace {

constexpr Duration kSaveListsDelay = std::chrono::seconds(1);

Endpoints ListedOn(const OverlayNetwork& network, const NameLists& lists) {
  Endpoints out;
  const std::string prefix = attachment::NameListId(network.id);
  for (auto list = lists.lower_bound(prefix);
       list != lists.end() && list->first.starts_with(prefix); ++list) {
    for (attachment::NamedService& service : attachment::DecodeNameList(list->second)) {
      const std::string address = WithoutPrefix(service.virtual_ip);
      if (!ParseAddress(address)) continue;
      const std::string id = "service/" + address;
      Endpoint& endpoint = out[id];
      endpoint.id = id;
      endpoint.network = network.id;
      endpoint.service = std::move(service.name);
      endpoint.aliases = std::move(service.aliases);
      endpoint.virtual_ip = address;
      if (network.ipv6_subnet) endpoint.virtual_ip6 = Twin(*network.ipv6_subnet, address);
      endpoint.ready = false;
    }
  }
  return out;
}

}  // namespace

void Overlay::SetServiceNames(const std::vector<pb::Config>& lists, bool complete) {
  if (stopped_) return;
  std::set<std::string> changed;
  if (complete) {
    for (const auto& [id, list] : std::exchange(name_lists_, {})) {
      changed.insert(attachment::NetworkOfNameList(id));
    }
  }
  for (const pb::Config& list : lists) {
    name_lists_.erase(list.id());
    if (!list.spec().data().empty()) name_lists_.emplace(list.id(), list.spec().data());
    changed.insert(attachment::NetworkOfNameList(list.id()));
  }
  for (const std::string& id : changed) {
    if (const auto network = networks_.find(id); network != networks_.end())
      UseNameLists(network->second);
  }
  if (changed.empty() || save_lists_) return;
  save_lists_ = parts_.loop->After(kSaveListsDelay, [this] { SaveNameLists(); });
}

void Overlay::SaveNameLists() {
  if (const auto due = std::move(save_lists_)) saved_.SaveNameLists(name_lists_);
}

void Overlay::UseNameLists(Network& network) {
  const Endpoints before = std::exchange(network.listed, ListedOn(network.network, name_lists_));
  if (before == network.listed) return;
  // Apply the rules before the names, or a connection would hang instead of being refused.
  ApplyVirtualIps(network);
  for (const auto& [id, service] : network.listed) {
    const auto old = before.find(id);
    if (old == before.end() || old->second != service) names_.Set(service);
  }
  for (const auto& [id, service] : before) {
    if (!network.listed.contains(id)) names_.Remove(network.network.id, id);
  }
}

void Overlay::SetAsker(const Task& task) {
  const TaskPlan& plan = task.plan;
  if (!plan.OnOverlay() && !plan.needs_name_server) return;
  Asker asker{plan.SearchOrder(),
              plan.name_servers,
              plan.outside,
              plan.stack,
              {task.saved.network_namespace(), task.saved.namespace_inode()}};
  asker.own_names = OwnNamesOf(plan, !task.saved.announced());
  names_.SetAsker(task.gateway_address, asker);
}

}  // namespace swarm::network_overlay
