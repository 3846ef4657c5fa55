#include "data_plan.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "claims.h"
#include "conditions/task_status.h"
#include "files.h"
#include "model/service.h"
#include "mount_warnings.h"
#include "placement.h"
#include "project_node.h"
#include "second_writers.h"

namespace swarm::local_volumes {
namespace {

using api::VolumeNotice;

class DataPlanner {
 public:
  DataPlanner(const Reader& store, const Ties& ties, const api::DataPlanRequest& request)
      : store_(store),
        ties_(ties),
        request_(request),
        planned_(PlannedServices(store, request)),
        removed_(request.removed().begin(), request.removed().end()) {
    for (const ServicePtr& service : planned_) {
      names_.insert(ServiceName(*service));
      for (const VolumeMount& mount : MountsOf(service)) users_[mount.name].push_back(service);
    }
  }

  api::DataPlan Make() && {
    const std::vector<ServicePtr> waiting = UsersOfNewFolders();
    for (const ServicePtr& service : planned_) AddSecondWriters(service, waiting);
    for (const ServicePtr& stored : ServicesOfStack(store_, request_.stack())) {
      if (!names_.contains(ServiceName(*stored))) AddLeftOut(stored);
    }
    if (VolumeNotice node = DescribeProjectNode(store_, ties_, planned_); !node.text().empty())
      *plan_.add_notices() = std::move(node);
    int index = 0;
    for (const ServicePtr& service : planned_) {
      std::set<std::string> image_volumes;
      for (const std::string& path : request_.services(index++).image_volumes())
        image_volumes.insert(model::CleanPath(path));
      AddChanges(service, image_volumes);
      for (const VolumeMount& mount : MountsOf(service)) AddIfNew(service, mount);
      if (model::Of(*service).IsDisposable()) continue;
      for (const auto& text :
           OtherFilesWarnings(store_, store_.Get<pb::Service>(service->id()), service))
        Add(*service, VolumeNotice::CHANGED_MOUNT, text);
      AddPlace(service);
      for (const auto& text : ReplicaWarnings(store_, service))
        Add(*service, VolumeNotice::TWO_WRITERS, text);
      Add(*service, VolumeNotice::TWO_WRITERS, StartFirstWarning(store_, service));
      for (const auto& text : ImageVolumeWarnings(store_, service, image_volumes))
        Add(*service, VolumeNotice::IMAGE_VOLUME, text);
    }
    return std::move(plan_);
  }

 private:
  // Only a warning about the anonymous volumes of an earlier service of this name has that
  // service's ID, so that a client which knows better can recognise it.
  void Add(const pb::Service& service, VolumeNotice::Kind kind, const std::string& text,
           const std::string& earlier_id = "") {
    // The answer has a size limit. Refusals are added first, so they are not cut off.
    constexpr int kMaxLines = 2000;
    if (text.empty() || plan_.notices_size() > kMaxLines ||
        !added_texts_.emplace(ServiceName(service), text).second)
      return;
    VolumeNotice& notice = *plan_.add_notices();
    notice.set_service_id(earlier_id);
    notice.set_service(ServiceName(service));
    notice.set_stack(request_.stack());
    notice.set_kind(kind);
    notice.set_text(plan_.notices_size() > kMaxLines
                        ? "further notes about data are omitted after 2,000 lines"
                        : text);
  }

  // Returns the services of other stacks that write to the plan's new folders. No claim names them
  // yet, but they will start as soon as their folder exists.
  std::vector<ServicePtr> UsersOfNewFolders() const {
    std::set<std::string> folders;
    for (const auto& [name, users] : users_) {
      if (name.starts_with('/') && FindCopies(store_, Named(name), 1).empty()) folders.insert(name);
    }
    if (folders.empty()) return {};
    std::vector<ServicePtr> out = store_.Find<pb::Service>(By::All()).value();
    std::erase_if(out, [&](const ServicePtr& other) {
      return model::StackOf(*other) == request_.stack() || model::Of(*other).IsDisposable() ||
             std::ranges::none_of(CommonDataOf(*other), [&folders](const auto& data) {
               return folders.contains(data.second.name);
             });
    });
    return out;
  }

  void AddSecondWriters(const ServicePtr& service, const std::vector<ServicePtr>& waiting) {
    Add(*service, VolumeNotice::REFUSAL, ForeignWriterRefusal(store_, ties_, service));
    const ServicePtr stored = store_.Get<pb::Service>(service->id());
    std::vector<ServicePtr> others = PossibleWriters(store_, service);
    others.insert(others.end(), waiting.begin(), waiting.end());
    std::erase_if(others,
                  [this](const ServicePtr& other) { return names_.contains(ServiceName(*other)); });
    others.insert(others.end(), planned_.begin(), planned_.end());
    for (const Overlap& overlap :
         NewOverlaps(store_, service, stored ? &stored->spec() : nullptr, others)) {
      const std::string& other = ServiceName(*overlap.other);
      const std::string data = volumes::DescribeData(overlap.data.name);
      if (!IsData(overlap.data.name)) continue;
      if (removed_.contains(other)) {
        if (!MustStopOtherFirst(store_, overlap)) continue;
        api::DataPlan::Succession& succession = *plan_.add_successions();
        succession.set_service(ServiceName(*service));
        succession.set_predecessor(other);
        Add(*service, VolumeNotice::NOTE,
            absl::StrCat("takes ", data, " over from service ", other, ", which stops first"));
        continue;
      }
      Intent intent =
          model::StackOf(*overlap.other) == request_.stack() ? Intent::kLeftOut : Intent::kUnknown;
      if (names_.contains(other)) intent = Intent::kInSameFiles;
      if (const std::string why = WhyRefused(store_, overlap, intent); !why.empty()) {
        Add(*service, VolumeNotice::REFUSAL, why);
      } else if (AreTwoServers(store_, overlap)) {
        Add(*service, VolumeNotice::TWO_WRITERS,
            absl::StrCat("it would be a second writer of the database in ", data,
                         " beside service ", other, ", so one of them waits"));
      } else if (intent != Intent::kInSameFiles) {
        Add(*service, VolumeNotice::TWO_WRITERS,
            absl::StrCat("service ", other,
                         ", which is not in these Compose files, also writes to ", data));
      }
    }
  }

  // Returns the planned service that looks like `old` under a new name, or null. Such a service is
  // new, and has the same image or mount target.
  ServicePtr SuccessorOf(const pb::Service& old, const std::string& target) const {
    const auto found = std::ranges::find_if(planned_, [&](const ServicePtr& service) {
      return service->id().empty() &&
             FindCopies(store_, OfService(ServiceName(*service)), 1).empty() &&
             (HaveSameImage(*service, old) ||
              std::ranges::count(MountsOf(service), target, &VolumeMount::target) > 0);
    });
    return found == planned_.end() ? nullptr : *found;
  }

  void AddLeftOut(const ServicePtr& stored) {
    const bool ends = removed_.contains(ServiceName(*stored));
    for (const MountedCopy& former : DataInUse(store_, stored)) {
      if (!HasFiles(former.copy) || users_.contains(NameOf(former.copy))) continue;
      const ServicePtr next = SuccessorOf(*stored, former.target);
      if (next && ends) {
        Add(*next, VolumeNotice::CHANGED_MOUNT, ChangeWarning(store_, former, next));
      } else if (next || ends) {
        Add(*stored, VolumeNotice::CHANGED_MOUNT,
            "the files of " + former.target + " stay in " + DescribeWithExpiry(former.copy, ends) +
                ", and no service in these Compose files mounts it");
      }
    }
  }

  void AddChanges(const ServicePtr& service, const std::set<std::string>& image_volumes) {
    if (const ServicePtr stored = store_.Get<pb::Service>(service->id())) {
      const std::vector<MountedCopy> in_use = DataInUse(store_, stored);
      for (const MountedCopy& former : in_use) {
        Add(*service, VolumeNotice::CHANGED_MOUNT,
            DatabaseFolderWarning(former, *stored, *service));
        const std::string text =
            HasFiles(former.copy) ? ChangeWarning(store_, former, service) : "";
        Add(*service, VolumeNotice::CHANGED_MOUNT,
            text.empty() ? ImageChangeWarning(former, *stored, service, image_volumes) : text);
      }
      const TaskPtr last = LastTaskOfSlot(store_, stored->id(), 1);
      if (!in_use.empty() || !last || last->status.state != pb::REJECTED) return;
    }
    // An earlier service of this name was removed, or the stored version cannot start.
    for (const Copy& copy : FindCopies(store_, OfService(ServiceName(*service)))) {
      if (!HasFiles(copy) || users_.contains(NameOf(copy))) continue;
      const auto& slots = FindClaim(copy, ServiceName(*service))->slots();
      const MountedCopy former{copy, copy.volume().slot().target(), slots.empty() ? 0 : slots[0]};
      if (copy.volume().has_slot()) {
        Add(*service, VolumeNotice::CHANGED_MOUNT, ChangeWarning(store_, former, service),
            copy.volume().slot().service_id());
      } else if (!WouldUse(store_, ExampleTask(service, former.slot), copy)) {
        Add(*service, VolumeNotice::CHANGED_MOUNT,
            "it had files in " + Describe(copy) + ", which it no longer mounts");
      }
    }
  }

  static std::string DatabaseFolderWarning(const MountedCopy& former, const pb::Service& before,
                                           const pb::Service& after) {
    const auto folder_of = [&former](const pb::Service& service) -> std::string {
      const volumes::Writer writer({}, service.spec().task().container(), false);
      // Without PGDATA, the database is usually in the root of its mount.
      const bool is_root =
          writer.database_folder.empty() || writer.database_folder == former.target + "/";
      return is_root ? "/" : writer.database_folder;
    };
    if (!ProbeOf(former.copy).database() || folder_of(before) == folder_of(after)) return "";
    return "PGDATA changes, so the server may start with an empty database: the current database "
           "stays in its old folder in " +
           Describe(former.copy) + ". Move its files first, or keep the previous PGDATA";
  }

  // `image_volumes` is empty if the cluster does not have the new image yet.
  static std::string ImageChangeWarning(const MountedCopy& former, const pb::Service& before,
                                        const ServicePtr& after,
                                        const std::set<std::string>& image_volumes) {
    const bool may_be_dropped = image_volumes.empty() ? !HaveSameImage(before, *after)
                                                      : !image_volumes.contains(former.target);
    if (!may_be_dropped || !former.copy.volume().has_slot() || !HasFiles(former.copy) ||
        before.spec().task().container().image() == after->spec().task().container().image())
      return HiddenFilesWarning(former, before, after);
    return "unless its new image has the VOLUME " + former.target +
           " too, those files stay behind in " + Describe(former.copy);
  }

  void AddIfNew(const ServicePtr& service, const VolumeMount& mount) {
    if (!mount.binds_to_node || mount.templated() || !IsData(mount.name) ||
        !DeviceOf(mount.driver_options()).empty() || !RankedCopies(store_, mount.name).empty())
      return;
    const std::string data = volumes::DescribeData(mount.name);
    const bool has_files = std::ranges::any_of(
        ties_.ProbesOf(mount.name), [](const auto& probe) { return probe.second.has_files(); });
    if (mount.external()) {
      // A Docker Engine that has joined by itself may have the volume without reporting it.
      const auto nodes = store_.Find<pb::Node>(By::All()).value();
      const bool is_certain = std::ranges::all_of(nodes, [](const auto& node) {
        return node->status().state() != pb::NodeStatus::READY || ServesVolumes(*node);
      });
      Add(*service, is_certain ? VolumeNotice::REFUSAL : VolumeNotice::CHANGED_MOUNT,
          absl::StrCat(data, " is external, but no node reports it",
                       is_certain ? "" : ", so it may start empty",
                       ": check its name with `swarmctl volume ls`, or create or import it first"));
    } else if (!has_files && !model::Of(*service).IsDisposable() &&
               reported_empty_.insert(mount.name).second) {
      Add(*service, VolumeNotice::NOTE, data + " starts empty");
    }
  }

  // Returns an example task for the highest slot. If the deployment adds replicas, that slot is
  // new.
  static Task LastReplicaOf(const ServicePtr& service) {
    return ExampleTask(service,
                       std::max<std::uint64_t>(service->spec().replicated().replicas(), 1));
  }

  // Returns the nodes that may get the service's last replica now.
  const std::set<std::string>& NodesOf(const ServicePtr& service) {
    const auto [known, is_new] = nodes_.try_emplace(ServiceName(*service));
    if (!is_new) return known->second;
    const Task task = LastReplicaOf(service);
    const constraint::Affinity place = ForecastPlace(task, *service, store_, ties_);
    for (const NodePtr& node : AvailableNodes(store_, task)) {
      if (!place.required || place.Has(node->id())) known->second.insert(node->id());
    }
    return known->second;
  }

  void AddPlace(const ServicePtr& service) {
    if (RelatedCopies(store_, service).empty() && !HasVolumeMounts(service->spec().task())) return;
    const constraint::Affinity place =
        ForecastPlace(LastReplicaOf(service), *service, store_, ties_);
    const auto wait = conditions::DataWaitOf(place.reason);
    if (place.required && wait && wait->writer_id.empty() && NodesOf(service).empty())
      Add(*service, VolumeNotice::WAITING, "a new task will be " + place.reason);
    for (const VolumeMount& mount : MountsOf(service)) {
      if (mount.templated() || !HasTasks(service->spec())) continue;
      AddUnusedFilesWarning(service, mount);
      if (mount.binds_to_node && IsData(mount.name)) AddSharing(service, mount);
    }
  }

  // Warns if files exist, but new tasks will run on nodes that lack them.
  void AddUnusedFilesWarning(const ServicePtr& service, const VolumeMount& mount) {
    const Copies copies = RankedCopies(store_, mount.name);
    const auto source = std::ranges::find_if(copies, &HasFiles);
    if (source == copies.end() || IsShare(*source) || !DeviceOf(mount.driver_options()).empty())
      return;
    const Task task = LastReplicaOf(service);
    const bool has_own = std::ranges::any_of(copies, [&](const Copy& copy) {
      return model::Of(*service).IsGlobal() || model::Of(*service).IsJob()
                 ? IsClaimedBy(copy, ServiceName(*service))
                 : IsClaimedBy(copy, task);
    });
    // A mount that does not bind its slot to a node, such as a read-only bind mount, has no claims.
    // So warn about it only if its service is new.
    if (has_own || (!mount.binds_to_node && !service->id().empty())) return;
    const std::set<std::string>& nodes = NodesOf(service);
    const auto with_files =
        static_cast<std::size_t>(std::ranges::count_if(nodes, [&](const std::string& id) {
          return FilesAt(store_, ties_, mount, id).has_content;
        }));
    if (with_files == nodes.size()) return;
    const std::string files = " without the files of " + Describe(*source);
    if (with_files == 0) {
      Add(*service, VolumeNotice::CHANGED_MOUNT,
          absl::StrCat(
              mount.target(), " starts empty,", files,
              ", because the service cannot run there: change its placement, or move the files to "
              "a node on which it can run",
              IsFolder(*source) ? "" : " (`swarmctl volume move " + mount.name + " NODE`)"));
    } else if (model::Of(*service).IsGlobal() ||
               (model::Of(*service).IsPerNode() && task.slot > with_files)) {
      Add(*service, VolumeNotice::SEPARATE_COPIES,
          "its tasks are spread, so on other nodes " + mount.target() + " starts empty," + files);
    }
  }

  void AddSharing(const ServicePtr& service, const VolumeMount& mount) {
    const Copies copies = RankedCopies(store_, mount.name);
    std::string machine(model::Of(*service).Value(option::kMachine));
    if (machine.empty()) machine = model::Of(*service).Value(option::kProjectNode);
    if (HasLoopbackPort(*service) && !machine.empty() && copies.size() == 1 &&
        copies[0].hostname() != machine)
      Add(*service, VolumeNotice::CHANGED_MOUNT,
          "its port at 127.0.0.1 is not open on " + machine +
              ", because it runs on the same node as its data, " + Describe(copies[0]));
    if (!sharing_described_.insert(mount.name).second) return;
    const std::string data = volumes::DescribeData(mount.name);
    const auto is_spread = [](const ServicePtr& one) {
      return model::Of(*one).IsPerNode() || model::Of(*one).IsDisposable();
    };
    const std::set<std::string>& own = NodesOf(service);
    std::vector<std::string> sharing;
    std::vector<std::string> apart;
    bool any_spread = is_spread(service);
    for (const ServicePtr& user : users_.at(mount.name)) {
      if (user == service || own.empty() || NodesOf(user).empty()) continue;
      const bool meets = std::ranges::any_of(
          NodesOf(user), [&own](const std::string& id) { return own.contains(id); });
      (meets ? sharing : apart).push_back(ServiceName(*user));
      any_spread = any_spread || (meets && is_spread(user));
    }
    if (!sharing.empty()) {
      Add(*service, VolumeNotice::NOTE,
          "shares " + data + " with " + ShortList(sharing) +
              (any_spread ? ", but only where their tasks run on the same node" : ""));
    }
    // Do not warn about a folder, because it may be on a network share.
    if (!apart.empty() && !mount.is_folder()) {
      Add(*service, VolumeNotice::SEPARATE_COPIES,
          "it runs on a different node from " + ShortList(apart) + ", so each has its own " + data +
              ", with separate files");
    }
  }

  // Returns false for a bind mount whose source is a single file, or is not known yet.
  bool IsData(const std::string& name) const {
    if (!name.starts_with('/')) return true;
    if (const Copies copies = FindCopies(store_, Named(name), 1); !copies.empty())
      return !IsFile(copies[0]);
    const NodeProbes& probes = ties_.ProbesOf(name);
    return !probes.empty() && std::ranges::none_of(probes, [](const auto& probe) {
      return probe.second.state() == FolderProbe::NO_FOLDER;
    });
  }

  const Reader& store_;
  const Ties& ties_;
  const api::DataPlanRequest& request_;
  const std::vector<ServicePtr> planned_;
  const std::set<std::string> removed_;
  std::set<std::string> names_;  // names of the planned services
  // The services that mount each volume or path, by its name.
  std::map<std::string, std::vector<ServicePtr>> users_;
  // The cached results of NodesOf, by service name.
  std::map<std::string, std::set<std::string>> nodes_;
  std::set<std::string> sharing_described_;
  std::set<std::string> reported_empty_;  // data already reported as starting empty
  std::set<std::pair<std::string, std::string>> added_texts_;
  api::DataPlan plan_;
};

}  // namespace

std::vector<ServicePtr> PlannedServices(const Reader& store, const api::DataPlanRequest& request) {
  std::vector<ServicePtr> out;
  for (const auto& service : request.services()) {
    const ServicePtr stored = FindService(store, service.spec().annotations().name());
    // A service whose mode changes is created anew.
    const bool stays = stored && stored->spec().mode_case() == service.spec().mode_case();
    out.push_back(ServiceWith(service.spec(), stays ? stored->id() : ""));
  }
  return out;
}

api::DataPlan MakeDataPlan(const Reader& store, const Ties& ties,
                           const api::DataPlanRequest& request) {
  return DataPlanner(store, ties, request).Make();
}

}  // namespace swarm::local_volumes
