#include "files.h"

#include <algorithm>

#include "model/service.h"
#include "volumes/expectation.h"

namespace swarm::local_volumes {
namespace {

// Returns whether the copy is content that the mount must find. Writable folders are excluded,
// because their claims say who needs them.
bool IsContentFor(const VolumeMount& mount, const Copy& copy) {
  return mount.needs_content && IsCurrent(copy) &&
         (IsFile(copy) || (!mount.writable() && ProbeOf(copy).has_files()));
}

bool Reads(const Reader& store, const Task& task, const Copy& copy) {
  return std::ranges::any_of(MountsOf(task, NodeOf(store, copy).get()), [&](const auto& mount) {
    return mount.name == NameOf(copy) && IsContentFor(mount, copy);
  });
}

}  // namespace

Files FilesAt(const Reader& store, const Ties& ties, const VolumeMount& mount,
              const std::string& node_id) {
  Files out{GetCopy(store, mount.name, node_id)};
  if (out.copy && !IsCurrent(*out.copy)) out.copy.reset();
  // A Docker Engine keeps the options with which it created a volume. The executor `oci` follows
  // the options of each mount.
  const auto is_fixed = [](const NodeVolume& volume) {
    return volume.executor().empty() || volume.executor() == "docker";
  };
  out.device = DeviceOf(mount.driver_options());
  if (out.copy && (out.device.empty() || is_fixed(out.copy->volume())))
    out.device = DeviceOf(out.copy->volume().options());
  const NodeProbes& probes = ties.ProbesOf(mount.name);
  const auto probe = probes.find(node_id);
  out.has_content =
      probe == probes.end() ? out.copy && HasFiles(*out.copy) : HasContent(probe->second);
  return out;
}

std::optional<ReadContent> ContentToRead(const Reader& store, const Task& task,
                                         const pb::Service& service, const VolumeMount& mount) {
  if (!mount.needs_content || model::Of(service).IsGlobal() || model::Of(service).IsDisposable())
    return std::nullopt;
  const TaskPtr last = LastTaskOfSlot(store, service.id(), task.slot);
  std::optional<ReadContent> out;
  for (const Copy& copy : FindCopies(store, Named(mount.name))) {
    if (!IsContentFor(mount, copy)) continue;
    const std::string last_node = last && Reads(store, *last, copy) ? last->node_id : "";
    if (copy.node_id() == last_node) return ReadContent{copy, last_node};
    // A removed node counts as allowed: its labels are unknown, so it may have met the constraints.
    const NodePtr node = store.Get<pb::Node>(copy.node_id());
    if (!out && !model::Of(service).IsPerNode() && (!node || Allows(*task.spec, *node)))
      out = ReadContent{copy, last_node};
  }
  return out;
}

bool WouldLack(const Reader& store, const Ties& ties, const VolumeMount& mount,
               const ReadContent& content, const std::string& node_id) {
  const Files files = FilesAt(store, ties, mount, node_id);
  if (files.has_content) return false;
  const NodeProbes& probes = ties.ProbesOf(mount.name);
  const auto probe = probes.find(node_id);
  if (files.copy && IsContentFor(mount, *files.copy)) {
    return probe == probes.end() ||
           volumes::IsLoss(volumes::ExpectationOf(files.copy->volume()), probe->second);
  }
  // Without a probe, the node is still a candidate if the mount must exist, because the node then
  // rejects the task rather than create an empty folder.
  return node_id != content.last_node && !(probe == probes.end() && mount.must_exist());
}

bool HasReaders(const Reader& store, const Copy& copy) {
  if (!IsFolder(copy)) return false;
  return std::ranges::any_of(TasksOf(store, By::Node(copy.node_id())), [&](const TaskPtr& task) {
    if (task->desired_state == pb::REMOVE || !Reads(store, *task, copy)) return false;
    const TaskPtr last = LastTaskOfSlot(store, task->service_id, task->slot);
    return last && last->id == task->id;
  });
}

}  // namespace swarm::local_volumes
