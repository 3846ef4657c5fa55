#include "stacks/mount_facts.h"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

#include "conditions/node_report.h"
#include "constraint/constraint.h"
#include "image/calls.h"
#include "manager/adapter.h"
#include "model/service.h"
#include "stacks/cluster_state.h"
#include "stacks/mount_locations.h"
#include "storage/local_volumes.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

auto CreationOfTask(const pb::Task& task) {
  return std::tuple(task.meta().created_at().seconds(), task.meta().created_at().nanos());
}

// Returns whether the task got far enough to use its mounts. A task that was rejected, or shut down
// before its start, does not show that its node has the folders.
bool HasUsedItsMounts(const pb::Task& task) {
  const pb::TaskStatus& status = task.status();
  return status.state() == pb::RUNNING || status.state() == pb::COMPLETE ||
         status.container().pid() != 0 || status.container().exit_code() != 0 ||
         (status.state() != pb::REJECTED && !status.container().container_id().empty());
}

// A deployment with Docker's client drops the location labels, which record where each project path
// lives in the cluster (mount_locations.h). It also resolves relative paths against its own copy of
// the project. If no task has started since then, the data is still at the last task's mounts, so
// put that task's spec and location labels back into `service`.
Status UseMountsOfLastTask(Client& client, pb::Service* service) {
  pb::ListTasksRequest::Filters filters;
  filters.add_service_ids(service->id());
  SWARM_ASSIGN_OR_RETURN(auto tasks, ListTasks(client, filters));
  std::erase_if(tasks, std::not_fn(&HasUsedItsMounts));
  const auto last = std::ranges::max_element(tasks, {}, &CreationOfTask);
  if (last == tasks.end()) return Status::Ok();
  pb::ServiceSpec ran;
  *ran.mutable_annotations() = last->service_annotations();
  *ran.mutable_task() = last->spec();
  const MountLocations locations = LabelledLocations(ran);
  if (locations.empty() || !LabelledLocations(service->spec()).empty()) return Status::Ok();
  *service->mutable_spec()->mutable_task() = ran.task();
  for (const auto& [path, location] : locations)
    LabelLocation(path, location, service->mutable_spec());
  return Status::Ok();
}

// Forgets the locations on removed nodes, unless the leader still has a record of data there.
void DropLocationsOnRemovedNodes(MountFacts* facts) {
  for (auto& [name, service] : facts->services) {
    for (const auto& [path, location] : LabelledLocations(service.spec())) {
      const auto is_there = [&place = location](const LocalVolume& copy) {
        return copy.node_id() == place.node_id && copy.volume().name() == place.source;
      };
      if (location.node_id.empty() || facts->nodes.contains(location.node_id) ||
          std::ranges::any_of(facts->volumes, is_there))
        continue;
      pb::ServiceSpec& spec = *service.mutable_spec();
      option::kProjectPath.Erase(spec.mutable_annotations()->mutable_labels(), path);
      auto& mounts = *spec.mutable_task()->mutable_container()->mutable_mounts();
      mounts.erase(std::ranges::remove(mounts, location.source, &pb::Mount::source).begin(),
                   mounts.end());
    }
  }
}

Status ReadCopies(Invocation& run, MountFacts* facts) {
  const auto listed = ListImages(run);
  if (IsLacking(listed.status())) return Status::Ok();
  SWARM_RETURN_IF_ERROR(listed.status());
  // A node answers for itself alone if the leader shares no images.
  if (!listed->pins_tags()) return Status::Ok();
  auto& copies = facts->copies.emplace();
  for (const swarmd::v1::Image& image : listed->images()) {
    // A worker lists a copy again, under its digest. A grant sees only "hidden" in that row.
    if (image.files_digest().starts_with("sha256:") && !image.nodes().empty())
      copies[image.digest()] = image.files_digest();
  }
  return Status::Ok();
}

Status ReadEarlierLocations(Invocation& run, const convert::Stack& stack, MountFacts* facts) {
  bool any_path = false;
  for (const auto& [key, service] : stack.services) {
    const std::string& name = service.spec.annotations().name();
    for (const convert::Bind& bind : service.binds) {
      any_path = any_path || !bind.path.empty();
      if (facts->last_nodes.contains(name) || !UnlabelledBind(*facts, service.spec, bind)) continue;
      SWARM_ASSIGN_OR_RETURN(facts->last_nodes[name],
                             LastNodesOf(run.client, facts->services.at(name)));
      SWARM_RETURN_IF_ERROR(UseMountsOfLastTask(run.client, &facts->services.at(name)));
    }
  }
  if (!any_path) return Status::Ok();
  // Only nodes of this release can mount copies.
  const auto reports_features = [](const auto& node) {
    return !conditions::ValueOf(node.second.description(), conditions::NodeFact::kFeatures).empty();
  };
  if (std::ranges::any_of(facts->nodes, reports_features))
    SWARM_RETURN_IF_ERROR(ReadCopies(run, facts));
  const auto listed = ListLocalVolumes(run.client, swarmd::v1::ListLocalVolumesRequest());
  if (IsLacking(listed.status())) {
    run.Warn(
        "the leader does not list local volumes, so this deployment cannot find data that an "
        "earlier `stack rm` left in the project's folders");
    return Status::Ok();
  }
  SWARM_RETURN_IF_ERROR(listed.status());
  facts->volumes.assign(listed->volumes().begin(), listed->volumes().end());
  DropLocationsOnRemovedNodes(facts);
  return Status::Ok();
}

}  // namespace

std::string MountFacts::Hostname(const std::string& node_id) const {
  const auto node = nodes.find(node_id);
  return node == nodes.end() ? node_id : node->second.description().hostname();
}

std::optional<model::Mount> MountFacts::StoredMount(const pb::ServiceSpec& spec,
                                                    const std::string& target) const {
  const auto stored = services.find(spec.annotations().name());
  return stored == services.end() ? std::nullopt : model::Of(stored->second).MountAt(target);
}

Result<MountFacts> ReadMountFacts(Invocation& run, const convert::Stack& stack) {
  MountFacts out;
  out.data_rules = CheckLeaderHas(run.client, peers::kLocalVolumes);
  if (!IsLacking(out.data_rules)) SWARM_RETURN_IF_ERROR(out.data_rules);
  const auto binds = [](const auto& service) { return !service.second.binds.empty(); };
  if (std::ranges::none_of(stack.services, binds)) return out;
  SWARM_ASSIGN_OR_RETURN(out.here, FindLocalNode(run));
  SWARM_ASSIGN_OR_RETURN(auto nodes,
                         run.client.Call(pb::Control::kListNodes, pb::ListNodesRequest()));
  for (pb::Node& node : *nodes.mutable_nodes()) out.nodes[node.id()].Swap(&node);
  SWARM_ASSIGN_OR_RETURN(auto all, AllServices(run.client));
  for (pb::Service& service : *all.mutable_services()) out.services[NameOf(service)].Swap(&service);
  SWARM_RETURN_IF_ERROR(ReadEarlierLocations(run, stack, &out));
  return out;
}

Result<std::set<std::string>> LastNodesOf(Client& client, const pb::Service& service) {
  pb::ListTasksRequest::Filters filters;
  filters.add_service_ids(service.id());
  SWARM_ASSIGN_OR_RETURN(auto tasks, ListTasks(client, filters));
  std::ranges::sort(tasks, std::greater(), &CreationOfTask);
  std::set<std::uint64_t> slots;
  std::set<std::string> out;
  const bool global = model::Of(service).IsGlobal();
  for (const pb::Task& task : tasks) {
    if (HasUsedItsMounts(task) && (global || slots.insert(task.slot()).second)) {
      out.insert(task.node_id());
    }
  }
  return out;
}

bool MayRunOn(const pb::ServiceSpec& spec, const pb::Node& node) {
  const auto constraints = constraint::Parse(spec.task().placement().constraints());
  return node.spec().availability() != pb::NodeSpec::DRAIN &&
         (!constraints.ok() || constraint::Match(*constraints, node));
}

}  // namespace swarm::ctl
