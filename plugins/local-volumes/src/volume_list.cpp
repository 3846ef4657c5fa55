#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "access/volume_owner.h"
#include "backup/records.h"
#include "claims.h"
#include "model/service.h"
#include "plans.h"
#include "reports.h"
#include "users.h"

namespace swarm::local_volumes {
namespace {

constexpr std::size_t kPartBytes = std::size_t{256} * 1024;
constexpr int kMaxListedUsers = 1000;
constexpr int kMaxWarnings = 10;

void AddWarnings(const Reader& store, const NodeReports& reports, const std::string& only_node,
                 api::ListLocalVolumesResponse* out) {
  (void)store.ForEach<pb::Node>(By::All(), [&](const pb::Node& node) {
    if (!MatchesNodeFilter(node, only_node)) return true;
    if (node.status().state() != pb::NodeStatus::READY) return true;
    const auto report = reports.find(node.id());
    if (!ServesVolumes(node)) {
      out->add_warnings("node " + HostnameOf(node) +
                        " does not report its local volumes: only those of its tasks are listed");
    } else if (report != reports.end() && !report->second.status.ok()) {
      out->add_warnings("the list of volumes on node " + HostnameOf(node) +
                        " may be out of date: " + report->second.status.message());
    }
    return out->warnings_size() < kMaxWarnings;
  });
}

void AddLastReport(const NodeReports& reports, Copy* copy) {
  const auto report = reports.find(copy->node_id());
  if (report == reports.end() || !report->second.volumes) return;
  const auto found = report->second.volumes->find(NameOf(*copy));
  if (found == report->second.volumes->end()) return;
  if (found->second.has_size()) *copy->mutable_volume()->mutable_size() = found->second.size();
  copy->mutable_volume()->set_in_use(found->second.in_use());
}

}  // namespace

std::vector<api::ListLocalVolumesResponse> ListVolumes(
    const Reader& store, const NodeReports& reports, const api::ListLocalVolumesRequest& request) {
  const std::string& node = request.node_id();
  Copies copies = FindCopies(store, request.name().empty() ? AllCopies() : Named(request.name()));
  std::erase_if(copies, [&node](const Copy& copy) {
    return !node.empty() && node != copy.node_id() && node != copy.hostname();
  });
  std::ranges::sort(copies, {}, [](const Copy& copy) {
    return std::tie(NameOf(copy), copy.hostname(), copy.node_id());
  });

  std::vector<api::ListLocalVolumesResponse> parts(1);
  AddWarnings(store, reports, node, &parts.front());
  if (copies.empty()) return parts;
  const ServiceUsers services(store);
  const ServiceUsers kept = ServiceUsers::OfKeptVersions(store);
  std::map<std::string, NodeUsers> nodes;
  std::size_t bytes = 0;
  for (Copy& copy : copies) {
    AddLastReport(reports, &copy);
    copy.set_node_state(StateOfNode(store, copy.node_id()));
    copy.set_immovable(WhyImmovable(store, copy));
    for (const auto& [name, service] : services.Of(copy)) {
      if (copy.services_size() < kMaxListedUsers) copy.add_services(name);
      if (model::Of(*service).IsDisposable() && FindClaim(copy, name))
        ClaimOf(*service, &copy).clear_slots();
    }
    copy.set_kept_for_rollback((IsCurrent(copy) || copy.has_expires_at()) &&
                               !kept.Of(copy).empty());
    const NodeUsers& users = nodes.try_emplace(copy.node_id(), store, copy.node_id()).first->second;
    std::set<std::string> tasks;
    for (const TaskPtr& task : users.Of(copy.volume())) {
      if (copy.node_state() < Copy::DOWN) tasks.insert(SlotName(*task));
    }
    for (const TaskPtr& task : WaitingUsers(store, copy)) tasks.insert(SlotName(*task));
    for (const std::string& name : services.StoppedOf(copy)) tasks.insert(name + " (stopped)");
    for (const std::string& name : tasks) {
      if (copy.tasks_size() < kMaxListedUsers) copy.add_tasks(name);
    }
    copy.set_stack(access::OwningStack(store, NameOf(copy), copy.stack()));
    const auto saved = backup::StatusOf(store, NameOf(copy), copy.node_id()).saved();
    if (saved.has_good_at() && IsCurrent(copy)) *copy.mutable_backed_up_at() = saved.good_at();
    if (bytes > kPartBytes) {
      parts.emplace_back();
      bytes = 0;
    }
    bytes += copy.ByteSizeLong();
    *parts.back().add_volumes() = std::move(copy);
  }
  return parts;
}

}  // namespace swarm::local_volumes
