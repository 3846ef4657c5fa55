#include "users.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "automation/successor.h"
#include "claims.h"
#include "constraint/constraint.h"
#include "model/option_check.h"
#include "service/releases.h"
#include "slots/handover.h"
#include "template/expand.h"
#include "text/utf8.h"

namespace swarm::local_volumes {
namespace {

constexpr std::size_t kMaxSourceBytes = 1024;

using Sources = std::vector<std::string>;

bool IsVolumeMount(const model::Mount& mount) {
  return (mount.Is(model::Mount::Kind::kVolume) || mount.Is(model::Mount::Kind::kFolder)) &&
         mount.spec().source().size() <= kMaxSourceBytes && mount.HoldsData();
}

// Expands the templates as the node will. Returns no sources if the node will reject the task.
Sources ExpandSources(const Task& task, const pb::Node* node, const Sources& sources) {
  pb::Task message;
  message.set_id(task.id);
  message.set_service_id(task.service_id);
  message.set_slot(task.slot);
  *message.mutable_service_annotations() = *task.service_annotations;
  if (node) message.set_node_id(node->id());
  pb::ContainerSpec container;
  for (const std::string& source : sources) container.add_mounts()->set_source(source);
  const auto context = templates::ContextOf(message, node ? &node->description() : nullptr);
  if (!templates::ExpandContainer(context, &container).ok()) return {};
  Sources out;
  for (const model::Mount& mount : model::MountsOf(container)) out.push_back(mount.spec().source());
  return out;
}

Sources ExpandForExample(const ServicePtr& service, std::uint64_t number,
                         const std::string& source) {
  pb::Node node;
  node.set_id(std::to_string(number));
  node.mutable_description()->set_hostname(node.id());
  return ExpandSources(ExampleTask(service, number), &node, {source});
}

std::string NameOfSource(const std::string& source, bool folder) {
  if (source.size() > kMaxSourceBytes) return "";
  return text::Repaired(folder ? model::CleanPath(source) : source);
}

// Returns whether the task mounts something else at the path of its slot's anonymous volume.
bool HidesSlotVolume(const Task& task, const NodeVolume& volume) {
  return std::ranges::any_of(model::Of(task).Mounts(), [&volume](const model::Mount& mount) {
    return !(mount.Is(model::Mount::Kind::kAnonymous) && mount.IsPlainVolume()) &&
           mount.target() == volume.slot().target();
  });
}

}  // namespace

std::string DeviceOf(const model::DriverOptions& options) {
  const auto device = options.find("device");
  return device == options.end() ? "" : device->second;
}

std::vector<VolumeMount> EveryMountOf(const Task& task, const pb::Node* node) {
  const model::Workload workload = model::Of(task);
  std::vector<VolumeMount> out;
  Sources sources;
  for (const model::Mount& mount : workload.Mounts()) {
    const std::string& source = mount.spec().source();
    const auto depends_on = [&](const char* field) {
      return mount.templated() && source.contains(field);
    };
    if (!IsVolumeMount(mount) || (!node && depends_on(".Node"))) continue;
    sources.push_back(source);
    VolumeMount& added = out.emplace_back(VolumeMount{mount, ""});
    if (depends_on(".Task.ID") || depends_on(".Task.Name")) continue;  // no later task has its data
    added.binds_to_node = mount.HoldsDataOnNode() && (mount.writable() || !added.is_folder());
    // A constraint already keeps the task on the node that has the paths of its project.
    added.needs_content = added.is_folder() && !(mount.writable() && added.must_exist()) &&
                          !workload.IsPathOfProject(mount);
  }
  if (std::ranges::any_of(out, &VolumeMount::templated))
    sources = ExpandSources(task, node, sources);
  for (std::size_t i = 0; i < sources.size(); ++i)
    out[i].name = NameOfSource(sources[i], out[i].is_folder());
  std::erase_if(out, [](const VolumeMount& mount) { return mount.name.empty(); });
  return out;
}

std::vector<VolumeMount> MountsOf(const Task& task, const pb::Node* node) {
  std::vector<VolumeMount> out;
  std::map<std::string, std::size_t> places;
  for (VolumeMount& next : EveryMountOf(task, node)) {
    const auto [same, is_new] = places.emplace(next.name, out.size());
    if (is_new) {
      out.push_back(std::move(next));
    } else if (next.writable() && !out[same->second].writable()) {
      out[same->second] = std::move(next);
    }
  }
  return out;
}

std::vector<VolumeMount> MountsOf(const ServicePtr& service) {
  return MountsOf(ExampleTask(service, 1), nullptr);
}

bool HasVolumeMounts(const pb::TaskSpec& spec) {
  return std::ranges::any_of(model::MountsOf(spec.container()), &IsVolumeMount);
}

bool IsShare(const Copy& copy) {
  return !model::IsOnLocalDisk(copy.volume().driver(), copy.volume().options());
}

bool WouldUse(const Reader& store, const Task& task, const Copy& copy) {
  return WouldUse(task, MountsOf(task, NodeOf(store, copy).get()), copy);
}

bool WouldUse(const Task& task, const std::vector<VolumeMount>& mounts, const Copy& copy) {
  const NodeVolume& volume = copy.volume();
  if (volume.kind() == NodeVolume::SLOT && volume.slot().service_id() == task.service_id) {
    return !HidesSlotVolume(task, volume) && !IsScratch(volume);
  }
  const auto mount = std::ranges::find(mounts, volume.name(), &VolumeMount::name);
  return mount != mounts.end() && mount->binds_to_node && !IsShare(copy) && !IsFile(copy);
}

Task ExampleTask(const ServicePtr& service, std::uint64_t slot) {
  Task task;
  task.service_id = service->id();
  task.slot = slot;
  task.spec = {service, &service->spec().task()};
  task.service_annotations = {service, &service->spec().annotations()};
  return task;
}

Status CheckLabels(const pb::ServiceSpec& spec) {
  SWARM_RETURN_IF_ERROR(model::OptionCheck(model::Of(spec), "local-volumes").Finish());
  if (option::kVolumes.TextIn(spec.task().container().labels()) == nullptr) return {};
  return {Code::kInvalidArgument,
          "swarm.volumes has no effect as a label of containers\nhint: make it a label of the "
          "service: --label, or deploy.labels in a Compose file; in an update, --label-add"};
}

Status CheckMountCount(const pb::ServiceSpec& spec) {
  const model::Service service = model::Of(spec);
  const auto count = std::ranges::count_if(service.Mounts(), [](const model::Mount& mount) {
    return IsVolumeMount(mount) && (mount.Is(model::Mount::Kind::kVolume) || mount.writable());
  });
  if (count <= kMaxMounts || service.IsDisposable()) return Status::Ok();
  return {Code::kInvalidArgument,
          fmt::format("service {} mounts more than {} volumes and writable folders, which is the "
                      "limit for a service whose tasks stay with their data\nhint: mount a common "
                      "parent folder, or add the label swarm.volumes=disposable",
                      service.name(), kMaxMounts)};
}

ServicePtr ServiceWith(const pb::ServiceSpec& spec, const std::string& id) {
  auto service = std::make_shared<pb::Service>();
  service->set_id(id);
  *service->mutable_spec() = spec;
  return service;
}

std::vector<ServicePtr> ServicesOfStack(const Reader& store, const std::string& stack) {
  auto services = store.Find<pb::Service>(By::NamePrefix(stack + "_")).value();
  std::erase_if(services, [&stack](const ServicePtr& service) {
    return model::StackOf(*service) != stack || model::Of(*service).IsOneOff();
  });
  return services;
}

bool Allows(const pb::TaskSpec& spec, const pb::Node& node) {
  const auto constraints = constraint::Parse(spec.placement().constraints());
  return !constraints.ok() || constraint::Match(*constraints, node);
}

ServicePtr FindService(const Reader& store, const std::string& name) {
  const auto found = store.Find<pb::Service>(By::Name(name));
  return found.ok() && !found->empty() ? found->front() : nullptr;
}

std::vector<TaskPtr> TasksOf(const Reader& store, const By& by) {
  return store.FindTasks(by).value();
}

TaskPtr LastTaskOfSlot(const Reader& store, const std::string& service_id, std::uint64_t slot) {
  if (slot == 0) return nullptr;
  TaskPtr last;
  for (const TaskPtr& task : TasksOf(store, By::Slot(service_id, slot))) {
    if (task->node_id.empty() || task->status.state < pb::ASSIGNED) continue;
    const auto order = [](const Task& t) { return std::pair(IsWanted(t), t.created_at); };
    if (!last || order(*last) < order(*task)) last = task;
  }
  return last;
}

std::string SlotName(const Task& task) {
  const std::string& service = task.service_annotations->name();
  return task.slot == 0 ? service : service + "." + std::to_string(task.slot);
}

NodeUsers::NodeUsers(const Reader& store, const std::string& node_id) {
  const NodePtr node = store.Get<pb::Node>(node_id);
  for (const TaskPtr& task : TasksOf(store, By::Node(node_id))) {
    if (!IsOnNode(*task)) continue;
    by_slot_[{task->service_id, task->slot}].push_back(task);
    for (const auto& mount : MountsOf(*task, node.get())) {
      by_name_[mount.name].push_back(task);
      if (model::Of(*task).IsDisposable()) continue;
      if (mount.is_folder() && mount.binds_to_node) folders_.insert(mount.name);
      if (mount.needs_content && task->slot != 0) read_paths_[mount.name] |= !mount.must_exist();
    }
  }
}

std::vector<TaskPtr> NodeUsers::Of(const NodeVolume& volume) const {
  std::vector<TaskPtr> out;
  if (const auto named = by_name_.find(volume.name()); named != by_name_.end()) out = named->second;
  const auto slot = by_slot_.find({volume.slot().service_id(), volume.slot().number()});
  if (volume.has_slot() && slot != by_slot_.end()) {
    for (const TaskPtr& task : slot->second) {
      if (!HidesSlotVolume(*task, volume)) out.push_back(task);
    }
  }
  return out;
}

std::vector<TaskPtr> NodeUsers::Within(const NodeVolume& volume) const {
  std::vector<TaskPtr> out = Of(volume);
  const std::string folder = volume.name() + "/";
  for (auto at = by_name_.lower_bound(folder);
       at != by_name_.end() && at->first.starts_with(folder); ++at) {
    for (const TaskPtr& task : at->second) {
      if (std::ranges::count(out, task) == 0) out.push_back(task);
    }
  }
  return out;
}

std::vector<TaskPtr> WaitingUsers(const Reader& store, const Copy& copy) {
  std::vector<TaskPtr> out;
  for (const Copy::Claim& claim : copy.claims()) {
    const ServicePtr service = FindService(store, claim.service());
    if (!service) continue;
    for (const std::uint64_t slot : claim.slots()) {
      for (const TaskPtr& task : TasksOf(store, By::Slot(service->id(), slot))) {
        const bool waits = IsWanted(*task) && task->status.state < pb::ASSIGNED;
        if (waits && WouldUse(store, *task, copy)) out.push_back(task);
      }
    }
  }
  return out;
}

ServiceUsers::ServiceUsers(const Reader& store)
    : ServiceUsers(store, store.Find<pb::Service>(By::All()).value()) {}

ServiceUsers ServiceUsers::OfKeptVersions(const Reader& store) {
  std::vector<ServicePtr> versions;
  const auto add = [&](const pb::ServiceSpec& spec) {
    const ServicePtr stored = FindService(store, spec.annotations().name());
    if (!model::Of(spec).IsDisposable())
      versions.push_back(ServiceWith(spec, stored ? stored->id() : ""));
  };
  services::ForEachKeptSpec(store, add);
  const auto all = store.Find<pb::Service>(By::All());
  for (const ServicePtr& service : *all) {
    if (service->has_previous_spec()) add(service->previous_spec());
  }
  return {store, versions};
}

ServiceUsers::ServiceUsers(const Reader& store, const std::vector<ServicePtr>& services)
    : store_(store) {
  for (const ServicePtr& service : services) {
    by_name_.emplace(ServiceName(*service), service);
    for (const model::Mount& mount : model::Of(*service).Mounts()) {
      if (!IsVolumeMount(mount)) continue;
      const std::string name = text::Repaired(mount.source());
      if (!mount.templated()) {
        by_volume_[name][ServiceName(*service)] = service;
        continue;
      }
      // The common prefix and suffix of two slots' names are the template's fixed parts.
      const Sources one = ExpandForExample(service, 1, name);
      const Sources other = ExpandForExample(service, 2, name);
      if (one.empty() || other.empty()) continue;
      const std::string& a = one.front();
      const std::string& b = other.front();
      const auto front = std::mismatch(a.begin(), a.end(), b.begin(), b.end()).first;
      const auto back = std::mismatch(a.rbegin(), a.rend(), b.rbegin(), b.rend()).first;
      templates_.emplace_back(std::string(a.begin(), front), std::string(back.base(), a.end()),
                              service);
    }
  }
}

std::map<std::string, ServicePtr> ServiceUsers::Of(const Copy& copy) const {
  std::map<std::string, ServicePtr> out;
  if (const auto named = by_volume_.find(NameOf(copy)); named != by_volume_.end()) {
    out = named->second;
  }
  for (const auto& [prefix, suffix, service] : templates_) {
    // A copy with claims is left to the loop below, because its name may match by chance.
    const bool fits =
        copy.claims().empty() && NameOf(copy).starts_with(prefix) && NameOf(copy).ends_with(suffix);
    if (fits) out[service->spec().annotations().name()] = service;
  }
  // Claims identify the users of templated names and of images' volumes exactly.
  for (const Copy::Claim& claim : copy.claims()) {
    if (out.contains(claim.service())) continue;
    const auto& slots = claim.slots().empty() ? claim.departed_slots() : claim.slots();
    for (auto [at, end] = by_name_.equal_range(claim.service()); at != end; ++at) {
      const Task task = ExampleTask(at->second, slots.empty() ? 0 : slots[0]);
      // A version without an ID belongs to a removed service that a rollback would re-create. It
      // counts as a user of its anonymous volumes, which it gets back, and of its expiring copies.
      const bool was_its =
          (copy.volume().has_slot() || copy.has_expires_at()) && at->second->id().empty();
      if (was_its || WouldUse(store_, task, copy)) out[claim.service()] = at->second;
    }
  }
  return out;
}

std::vector<std::string> ServiceUsers::StoppedOf(const Copy& copy) const {
  std::vector<std::string> out;
  if (!IsCurrent(copy) || copy.state() == Copy::MISSING) return out;
  for (const auto& [name, service] : Of(copy)) {
    if (!model::Of(*service).IsStopped()) continue;
    const auto is_its = [&name](const Copy& one) { return IsClaimedBy(one, name); };
    // A service that has no copy yet may start on any of them.
    if (is_its(copy) ||
        (std::ranges::contains(MountsOf(service), NameOf(copy), &VolumeMount::name) &&
         std::ranges::none_of(RankedCopies(store_, NameOf(copy)), is_its)))
      out.push_back(name);
  }
  return out;
}

Status StopUsers(Transaction& tx, const Copy& copy, WallTime now, pb::TaskState latest) {
  return StopTasks(tx, NodeUsers(tx, copy.node_id()).Of(copy.volume()), now, latest);
}

Status StopTasks(Transaction& tx, std::vector<TaskPtr> users, WallTime now, pb::TaskState latest) {
  // Handle replacement tasks (desired state READY) first, because PredecessorOf below finds only
  // predecessors that are not shut down yet.
  std::ranges::stable_sort(users, {}, [](const TaskPtr& task) { return task->desired_state; });
  for (const TaskPtr& task : users) {
    if (!IsWanted(*tx.GetTask(task->id)) || task->status.state > latest) continue;
    auto stopped = std::make_shared<Task>(*task);
    stopped->desired_state = pb::SHUTDOWN;
    SWARM_RETURN_IF_ERROR(tx.UpdateTask(std::move(stopped)));
    const ServicePtr service = tx.Get<pb::Service>(task->service_id);
    // The orchestrator repeats the task of a job that was interrupted.
    if (!service || model::Of(*service).IsJob()) continue;
    // A slot needs only one new task.
    if (task->desired_state == pb::READY && slots::PredecessorOf(*task, tx)) continue;
    auto next = automation::SuccessorOf(*task, DerivedId(task->id), now);
    automation::KeepHostname(*task, next.get());
    if (model::Of(*service).IsGlobal()) next->node_id = task->node_id;
    SWARM_RETURN_IF_ERROR(tx.CreateTask(std::move(next)));
  }
  return Status::Ok();
}

}  // namespace swarm::local_volumes
