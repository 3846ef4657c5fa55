#include "mount_warnings.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "base/strings.h"
#include "claims.h"
#include "files.h"
#include "model/service.h"
#include "second_writers.h"

namespace swarm::local_volumes {
namespace {

std::string CopyCommand(const Reader& store, const Copy& copy, const std::string& rest) {
  const bool several = FindCopies(store, Named(NameOf(copy)), 2).size() > 1;
  return "`swarmctl volume copy " + NameOf(copy) + " " + rest +
         (several ? " --from " + copy.hostname() : "") + "`";
}

std::string ParentOf(const std::string& path) { return path.substr(0, path.rfind('/')); }

bool MayHarmByWriting(const pb::Service& service) {
  const model::Service asked = model::Of(service);
  return !asked.IsJob() && !asked.IsDisposable() && !asked.SharesData();
}

bool HasOneWriter(const Reader& store, const pb::Service& service, const std::string& name) {
  return model::Of(service).IsExclusive() || HasDatabase(store, name);
}

std::string ReplicaWarning(const pb::Service& service, const volumes::WrittenData& data,
                           bool has_one_writer) {
  const std::string replicas = std::to_string(service.spec().replicated().replicas()) + " replicas";
  const std::string what = volumes::DescribeData(data.name);
  if (has_one_writer)
    return "of its " + replicas + ", only one can write to " + what +
           ", and the others wait: run one replica";
  if (data.name.starts_with('/')) {
    return "its " + replicas + " share " + what +
           " only if they run on one node, or if it is on a network share: use a volume, or add "
           "the label swarm.volumes=shared if that is intended";
  }
  return "its " + replicas + " all write to " + what +
         ": run one replica for a database, or add the label swarm.volumes=shared if that is "
         "intended";
}

// Warns of new mounts below a path at which the service keeps data. Nodes report only whether a
// whole volume has files, so the plan cannot tell whether any are at that path.
std::vector<std::string> NestedMountWarnings(const Reader& store, const ServicePtr& before,
                                             const ServicePtr& next) {
  const std::vector<MountedCopy> data = DataOf(store, before);
  std::set<std::string> earlier;
  for (const model::Mount& mount : model::Of(*before).Mounts()) earlier.insert(mount.target());
  for (const MountedCopy& former : data) earlier.insert(former.target);
  std::vector<std::string> out;
  for (const model::Mount& mount : model::Of(*next).Mounts()) {
    const std::string path = mount.target();
    if (earlier.contains(path)) continue;
    std::string holder = path;
    while (holder.starts_with('/') && !earlier.contains(holder)) holder = ParentOf(holder);
    const auto hidden = std::ranges::find_if(data, [&](const MountedCopy& former) {
      return former.target == holder && HasFiles(former.copy) &&
             ChangeWarning(store, former, next).empty();
    });
    if (hidden == data.end()) continue;
    out.push_back(absl::StrCat("the new mount at ", path,
                               " hides any files at that path: they stay behind in ",
                               Describe(hidden->copy), ", which is mounted at ", holder));
  }
  return out;
}

}  // namespace

std::string ShortList(std::vector<std::string> items) {
  constexpr std::size_t kShown = 5;
  if (items.size() <= kShown) return base::Join(items, ", ");
  const std::size_t more = items.size() - kShown;
  items.resize(kShown);
  return base::Join(items, ", ") + " and " + std::to_string(more) + " more";
}

std::vector<MountedCopy> DataOf(const Reader& store, const ServicePtr& service) {
  std::vector<MountedCopy> out;
  if (model::Of(*service).IsDisposable()) return out;
  for (Copy& copy : FindCopies(store, OfService(ServiceName(*service)))) {
    const Copy::Claim* claim = FindClaim(copy, ServiceName(*service));
    if (claim == nullptr || !IsActive(*claim)) continue;
    const Task task = ExampleTask(service, claim->slots().empty() ? 0 : claim->slots(0));
    const auto mounts = MountsOf(task, NodeOf(store, copy).get());
    if (!WouldUse(task, mounts, copy)) continue;
    const auto mount = std::ranges::find(mounts, NameOf(copy), &VolumeMount::name);
    std::string target = mount == mounts.end() ? copy.volume().slot().target() : mount->target();
    out.push_back({std::move(copy), std::move(target), task.slot});
  }
  return out;
}

std::vector<MountedCopy> DataInUse(const Reader& store, const ServicePtr& service) {
  std::vector<MountedCopy> out = DataOf(store, service);
  if (FindCopies(store, OfService(ServiceName(*service)), 1).empty()) return out;
  std::set<std::uint64_t> versions;
  for (const TaskPtr& task : TasksOf(store, By::Service(service->id()))) {
    if (!IsWanted(*task) || task->status.state != pb::RUNNING ||
        !versions.insert(task->spec_version).second)
      continue;
    pb::ServiceSpec running = service->spec();
    *running.mutable_task() = *task->spec;
    for (MountedCopy& data : DataOf(store, ServiceWith(running, service->id()))) {
      const auto is_same = [&data](const MountedCopy& known) {
        return NameOf(known.copy) == NameOf(data.copy) &&
               known.copy.node_id() == data.copy.node_id();
      };
      if (std::ranges::none_of(out, is_same)) out.push_back(std::move(data));
    }
  }
  return out;
}

std::string DescribeWithExpiry(const Copy& copy, bool service_ends) {
  const bool expires = copy.volume().has_slot() && service_ends;
  return Describe(copy) + (expires ? ", which is retained for at least seven days" : "");
}

std::string ChangeWarning(const Reader& store, const MountedCopy& former, const ServicePtr& next) {
  const auto& [copy, target, slot] = former;
  if (model::Of(*next).IsDisposable())
    return "with the label swarm.volumes=disposable, " + target +
           " may start without the files of " + Describe(copy);
  const Task task = ExampleTask(next, slot);
  const auto mounts = MountsOf(task, NodeOf(store, copy).get());
  if (const auto same = std::ranges::find(mounts, NameOf(copy), &VolumeMount::name);
      same != mounts.end()) {
    return same->target() == target
               ? ""
               : Describe(copy) + " is mounted at " + same->target() + " in place of " + target +
                     ": an application that still uses the old path finds no files there, and "
                     "loses the files that it writes";
  }
  if (WouldUse(task, mounts, copy)) return "";
  const std::string stays =
      "its files stay in " +
      DescribeWithExpiry(copy, copy.volume().slot().service_id() != next->id());
  const auto mount = std::ranges::find(mounts, target, &VolumeMount::target);
  if (mount == mounts.end()) {
    if (!copy.volume().has_slot()) return target + " is no longer mounted: " + stays;
    return target + " starts empty: " + stays + "; to keep using them, run " +
           CopyCommand(store, copy, NewNameBeside(copy)) +
           " with a name of your choice for NEW, and mount that volume there in the Compose file";
  }
  const std::string changes = target + " changes to " + volumes::DescribeData(mount->name);
  if (mount->is_folder() || !mount->binds_to_node) {
    return changes + ": " + stays +
           "; to keep using them, scale the service to 0 and unpack the archive of `swarmctl "
           "volume export " +
           NameOf(copy) + " FILE --node " + copy.hostname() + "` there";
  }
  // The hint must not suggest a command that overwrites existing files.
  const bool has_files =
      std::ranges::any_of(RankedCopies(store, mount->name), [](const Copy& other) {
        return other.state() == Copy::PRESENT && !IsEmptyFolder(ProbeOf(other));
      });
  if (has_files)
    return changes + ", which already has files; " + Describe(copy) + " stays as it is";
  return changes + ", which starts empty: " + stays +
         "; to replace the new volume's contents with them, run " +
         CopyCommand(store, copy, mount->name + " --replace --stop");
}

std::vector<std::string> OtherFilesWarnings(const Reader& store, const ServicePtr& before,
                                            const ServicePtr& next) {
  const auto part = [](const VolumeMount& mount) {
    return mount.subpath().empty() ? "the root" : "the subpath " + mount.subpath();
  };
  const auto earlier =
      before ? EveryMountOf(ExampleTask(before, 1), nullptr) : std::vector<VolumeMount>();
  auto out = before ? NestedMountWarnings(store, before, next) : std::vector<std::string>();
  for (const VolumeMount& mount : EveryMountOf(ExampleTask(next, 1), nullptr)) {
    if (mount.is_folder()) continue;
    const auto same = std::ranges::find_if(earlier, [&mount](const VolumeMount& old) {
      return old.name == mount.name && old.target() == mount.target();
    });
    // A new mount is compared with the same mount without options.
    pb::Mount plain = mount.spec();
    plain.mutable_volume_options()->clear_driver_config();
    const VolumeMount former =
        same == earlier.end() ? VolumeMount{model::Mount(plain), mount.name} : *same;
    for (const Copy& copy : RankedCopies(store, mount.name)) {
      const Files had = FilesAt(store, {}, former, copy.node_id());
      const Files gets = FilesAt(store, {}, mount, copy.node_id());
      // A new mount cannot be compared with the record of a network share, because nodes report a
      // share's device without its password.
      const bool is_comparable = same != earlier.end() || !IsShare(copy);
      if (had.device != gets.device && is_comparable && (had.has_content || !had.device.empty())) {
        out.push_back(
            absl::StrCat("with its new driver options, ", mount.target(),
                         " no longer contains the files of ", Describe(copy),
                         ". The files stay on the old device: scale the service to 0 and copy them "
                         "to the new device first, or keep the previous options"));
      } else if (former.subpath() != mount.subpath() && had.has_content) {
        out.push_back(absl::StrCat(mount.target(), " changes to ", part(mount), " of ",
                                   Describe(copy), ": its files stay behind in ", part(former)));
      } else {
        continue;
      }
      break;
    }
  }
  return out;
}

std::string HiddenFilesWarning(const MountedCopy& former, const pb::Service& before,
                               const ServicePtr& next) {
  const auto& [copy, target, slot] = former;
  const pb::ServiceSpec& spec = next->spec();
  if (!copy.volume().has_slot() || ProbeOf(copy).database() || model::Of(*next).IsDisposable() ||
      spec.task().container().image() == before.spec().task().container().image() ||
      !WouldUse(ExampleTask(next, slot), {}, copy))
    return "";
  const bool overlaps = spec.update().order() == pb::UpdateConfig::START_FIRST &&
                        !model::Of(spec).Value(option::kStopFirstWithData);
  if (!HasFiles(copy) && !overlaps) return "";
  return "if its new image has the VOLUME " + target +
         " too, the current files hide that image's files" +
         (HasFiles(copy) ? "; otherwise they stay behind in " + Describe(copy)
                         : ", because of the order start-first") +
         ". If the current files are data, copy them into a named volume. To get the image's "
         "files, add the label swarm.volumes=disposable and restart the service";
}

std::vector<std::string> ReplicaWarnings(const Reader& store, const ServicePtr& service) {
  std::vector<std::string> out;
  if (service->spec().replicated().replicas() < 2 || model::Of(*service).IsPerNode() ||
      !MayHarmByWriting(*service))
    return out;
  for (const auto& [key, data] : CommonDataOf(*service)) {
    const Copies copies = RankedCopies(store, data.name);
    // Skip a path without a record, because it may be a single file.
    if (data.name.starts_with('/') && copies.empty()) continue;
    const bool has_one_writer = HasOneWriter(store, *service, data.name);
    if (has_one_writer || copies.empty() || !ProbeOf(copies[0]).shared())
      out.push_back(ReplicaWarning(*service, data, has_one_writer));
  }
  return out;
}

std::string StartFirstWarning(const Reader& store, const ServicePtr& service) {
  const pb::ServiceSpec& spec = service->spec();
  const bool start_first = spec.update().order() == pb::UpdateConfig::START_FIRST ||
                           spec.rollback().order() == pb::UpdateConfig::START_FIRST;
  if (!start_first || !MayHarmByWriting(*service) ||
      model::Of(spec).Value(option::kStopFirstWithData))
    return "";
  std::set<std::string> names;
  for (const VolumeMount& mount : MountsOf(service)) {
    if (mount.writable() && !mount.is_folder()) names.insert(mount.name);
  }
  for (const MountedCopy& data : DataOf(store, service)) {
    if (data.copy.volume().kind() != NodeVolume::NAMED) names.insert(NameOf(data.copy));
  }
  for (const std::string& name : names) {
    if (HasOneWriter(store, *service, name))
      return "the order start-first has no effect, because " + volumes::DescribeData(name) +
             " allows only one writer: the old task stops first";
  }
  if (names.empty()) return "";
  return "with the order start-first, the old and the new task both write to " +
         ShortList({names.begin(), names.end()}) +
         " during an update: use stop-first for a database";
}

std::vector<std::string> ImageVolumeWarnings(const Reader& store, const ServicePtr& service,
                                             std::set<std::string> image_volumes) {
  for (const MountedCopy& data : DataOf(store, service)) {
    if (data.copy.volume().has_slot()) image_volumes.insert(data.target);
  }
  std::set<std::string> unmounted = image_volumes;
  for (const model::Mount& mount : model::Of(*service).Mounts()) unmounted.erase(mount.target());
  std::vector<std::string> out;
  for (const VolumeMount& mount : MountsOf(service)) {
    if (!mount.writable() || image_volumes.contains(mount.target())) continue;
    for (const std::string& path : unmounted) {
      const bool is_above = path.starts_with(mount.target() + "/");
      const bool is_beside = !ParentOf(path).empty() && ParentOf(path) == ParentOf(mount.target());
      // The image of PostgreSQL 18 has its VOLUME one level above that of earlier versions.
      const bool is_below = mount.target() == path + "/data";
      if (!is_above && !is_beside && !is_below) continue;
      out.push_back(absl::StrCat(
          "its image has the VOLUME ", path, ". Its files are not stored in ",
          volumes::DescribeData(mount.name), " at ", mount.target(),
          ", but in an anonymous volume that is removed with the service: mount a named volume at ",
          path));
    }
  }
  return out;
}

}  // namespace swarm::local_volumes
