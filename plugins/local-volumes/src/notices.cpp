#include <algorithm>
#include <set>
#include <utility>

#include "access/volume_owner.h"
#include "claims.h"
#include "conditions/task_status.h"
#include "kit/caller.h"
#include "model/service.h"
#include "mount_warnings.h"
#include "placement.h"
#include "reports.h"
#include "swarm/times.h"
#include "users.h"
#include "volumes/expectation.h"
#include "volumes/writers.h"

namespace swarm::local_volumes {
namespace {

using api::VolumeNotice;

constexpr int kMaxNotices = 4000;
constexpr std::size_t kMaxOfOneKind = 3;
constexpr std::size_t kMaxCopiesOfService = 1000;

// Returns a text such as "n1 (shop_db, backup)".
std::string NodeWithUsers(const Reader& store, const Copy& copy) {
  std::vector<std::string> users;
  for (const Copy::Claim& claim : copy.claims()) {
    if (IsActive(claim) && FindService(store, claim.service())) users.push_back(claim.service());
  }
  return copy.hostname() + " (" + (users.empty() ? "unused" : ShortList(users)) + ")";
}

class ServiceNotices {
 public:
  ServiceNotices(const Reader& store, ServicePtr service, api::ListVolumeNoticesResponse* out)
      : store_(store),
        service_(std::move(service)),
        name_(service_->spec().annotations().name()),
        out_(out),
        mounts_(MountsOf(service_)),
        copies_(FindCopies(store, OfService(name_), kMaxCopiesOfService)) {}

  void AddAll(bool with_advice) {
    if (with_advice && !service_->has_previous_spec()) AddRetainedVolumes();
    if (with_advice) AddUnknownMachine();
    if (mounts_.empty() && copies_.empty()) return;
    AddWaiting();
    if (model::Of(*service_).IsDisposable()) return;
    AddLeftBehind();
    std::erase_if(copies_, [this](const Copy& copy) {
      const Copy::Claim* claim = FindClaim(copy, name_);
      return !claim || !IsActive(*claim) || !Uses(copy, claim->global() ? 0 : claim->slots(0));
    });
    for (const Copy& copy : copies_) AddIfLost(copy);
    std::erase_if(copies_,
                  [](const Copy& copy) { return IsFolder(copy) && ProbeOf(copy).shared(); });
    Add(VolumeNotice::TWO_WRITERS, StartFirstWarning(store_, service_));
    if (with_advice) AddMountWarnings();
    std::erase_if(mounts_, [](const VolumeMount& mount) {
      return !mount.binds_to_node || mount.is_folder();
    });
    if (model::Of(*service_).IsGlobal()) return;
    for (const VolumeMount& mount : mounts_) AddSeparateCopies(mount.name);
    for (const Copy& copy : copies_) {
      if (const NodePtr node = store_.Get<pb::Node>(copy.node_id())) AddIfUnknown(*node);
    }
    if (with_advice && !(mounts_.empty() && copies_.empty())) AddAdvice();
  }

 private:
  bool Uses(const Copy& copy, std::uint64_t slot) const {
    return WouldUse(store_, ExampleTask(service_, slot), copy);
  }

  void Add(VolumeNotice::Kind kind, const std::string& text) {
    if (text.empty() || added_texts_[kind].size() >= kMaxOfOneKind ||
        !added_texts_[kind].insert(text).second)
      return;
    VolumeNotice& notice = *out_->add_notices();
    notice.set_service_id(service_->id());
    notice.set_service(name_);
    notice.set_stack(model::StackOf(*service_));
    notice.set_kind(kind);
    notice.set_text(text);
  }

  void AddWaiting() {
    std::size_t asked = 0;
    (void)store_.FindTasks(By::Service(service_->id()), [&](const TaskPtr& task) {
      if (task->status.state > pb::STARTING || !IsWanted(*task)) return true;
      const auto wait = conditions::DataWaitOf(task->status.err);
      if (!wait) return true;
      if (!wait->is_brief) Add(VolumeNotice::WAITING, std::string(wait->text));
      return ++asked < kMaxCopiesOfService;
    });
  }

  void AddLeftBehind() {
    for (const Copy& copy : copies_) {
      const Copy::Claim* claim = FindClaim(copy, name_);
      // A copy that a backup has replaced matters again only if its node returns.
      if (!claim || (!IsCurrent(copy) && !CanBeAsked(NodeOf(store_, copy).get()))) continue;
      for (const std::uint64_t slot : claim->departed_slots()) {
        if (!Uses(copy, slot) || TasksOf(store_, By::Slot(service_->id(), slot)).empty()) continue;
        if (IsUnwritten(copy.volume())) continue;
        if (IsFolder(copy) && !LeavesFiles(copy, slot)) continue;
        left_behind_.insert(NameOf(copy));
        Add(VolumeNotice::LEFT_BEHIND,
            "the data of task " + SlotName(ExampleTask(service_, slot)) + " stayed behind in " +
                Describe(copy) + ": " + RecoveryHint(copy, slot) +
                "; afterwards, or if you do not need that data, run " + CommandFor("forget", copy));
      }
    }
  }

  bool LeavesFiles(const Copy& folder, std::uint64_t slot) const {
    if (IsEmptyFolder(ProbeOf(folder)) || ProbeOf(folder).shared()) return false;
    const Copies own = OwnCopies(store_, ExampleTask(service_, slot));
    const auto present = std::ranges::find(own, NameOf(folder), &NameOf);
    // The slot's new node has not listed the folder yet.
    if (present == own.end()) return false;
    return !volumes::SeeSameFiles(ProbeOf(folder), ProbeOf(*present));
  }

  std::string RecoveryHint(const Copy& copy, std::uint64_t slot) const {
    const Copies own = OwnCopies(store_, ExampleTask(service_, slot));
    const auto present = std::ranges::find(own, NameOf(copy), &NameOf);
    if (present == own.end() || copy.volume().kind() == NodeVolume::FOLDER) {
      return "copy it to the task's node";
    }
    return "replace the task's current data with it (`swarmctl volume export " + NameOf(copy) +
           " FILE --node " + copy.hostname() + "`, then `swarmctl volume import " + NameOf(copy) +
           " FILE --node " + present->hostname() + " --stop --replace`)";
  }

  void AddIfLost(const Copy& copy) {
    if (copy.state() == Copy::MISSING && !added_texts_.contains(VolumeNotice::WAITING))
      Add(VolumeNotice::LEFT_BEHIND, "a new task will be " + WaitingText(store_, copy));
    if (copy.recreated_index() < service_->meta().version().index() || copy.recreated_index() == 0)
      return;
    Add(VolumeNotice::LEFT_BEHIND,
        Describe(copy) +
            " was lost and recreated: check its data, and import a backup if needed; the service's "
            "next update clears this warning");
  }

  void AddUnknownMachine() {
    const std::string machine(model::Of(*service_).Value(option::kMachine));
    if (machine.empty() || !store_.Find<pb::Node>(By::Name(machine))->empty()) return;
    Add(VolumeNotice::UNKNOWN_NODE,
        "its label swarm.machine has no effect, because no node has the hostname " + machine +
            ": run `swarmctl service update " + name_ + " --label-add swarm.machine=NODE`");
  }

  // Warns of the retained volumes of removed services. A deployment with Docker's client may have
  // renamed a service, and that client, unlike swarmctl, does not ask for warnings before it
  // deploys (data_plan.h).
  void AddRetainedVolumes() {
    const std::string stack = model::StackOf(*service_);
    for (const Copy& copy : stack.empty() ? copies_ : FindCopies(store_, OfStack(stack))) {
      if (!copy.volume().has_slot() || copy.stack() != stack ||
          store_.Get<pb::Service>(copy.volume().slot().service_id()))
        continue;
      Add(VolumeNotice::CHANGED_MOUNT, "it does not get the files of a removed service in " +
                                           DescribeWithExpiry(copy, true) +
                                           ": see `swarmctl volume copy --help`");
    }
  }

  // Adds the warnings for a client that has just written the service.
  void AddMountWarnings() {
    for (const auto& text : ReplicaWarnings(store_, service_)) Add(VolumeNotice::TWO_WRITERS, text);
    for (const auto& text : ImageVolumeWarnings(store_, service_, {}))
      Add(VolumeNotice::IMAGE_VOLUME, text);
    if (!service_->has_previous_spec()) return;
    const ServicePtr before = ServiceWith(service_->previous_spec(), service_->id());
    for (const auto& text : OtherFilesWarnings(store_, before, service_))
      Add(VolumeNotice::CHANGED_MOUNT, text);
    for (const MountedCopy& former : DataInUse(store_, before)) {
      Add(VolumeNotice::CHANGED_MOUNT, ChangeWarning(store_, former, service_));
      Add(VolumeNotice::CHANGED_MOUNT, HiddenFilesWarning(former, *before, service_));
    }
  }

  void AddSeparateCopies(const std::string& volume) {
    const Copies copies = RankedCopies(store_, volume);
    if (copies.size() < 2 || left_behind_.contains(volume) || std::ranges::all_of(copies, &IsShare))
      return;
    const auto is_mine = [this](const Copy& copy) { return IsClaimedBy(copy, name_); };
    if (model::Of(*service_).IsPerNode() && std::ranges::all_of(copies, is_mine)) return;
    std::vector<std::string> nodes;
    nodes.reserve(copies.size());
    for (const Copy& copy : copies) nodes.push_back(NodeWithUsers(store_, copy));
    Add(VolumeNotice::SEPARATE_COPIES,
        "volume " + volume + " has separate copies, which share no files, on " + ShortList(nodes) +
            ": see `swarmctl volume inspect " + volume + "`");
  }

  void AddIfUnknown(const pb::Node& node) {
    if (ServesVolumes(node) || store_.Count(Table::kNode) == 1) return;
    Add(VolumeNotice::UNKNOWN_NODE,
        "node " + HostnameOf(node) +
            " does not report its volumes (a Docker Engine, or an executor "
            "without volumes): tasks return to that node, but existing data on it is not detected, "
            "and its volumes cannot be moved or exported");
  }

  void AddAdvice() {
    (void)store_.ForEach<pb::Node>(By::All(), [&](const pb::Node& node) {
      if (node.has_description() && Allows(service_->spec().task(), node)) AddIfUnknown(node);
    });
    std::vector<std::string> data;
    data.reserve(copies_.size());
    for (const Copy& copy : copies_) {
      if (IsUnwritten(copy.volume())) continue;
      const std::string& target = copy.volume().slot().target();
      data.push_back(Describe(copy) + (target.empty() ? "" : " (" + target + ")"));
    }
    const bool has_copies = !data.empty();
    for (const VolumeMount& mount : mounts_) {
      if (!has_copies) data.push_back("volume " + mount.name);
    }
    if (!data.empty() && !added_texts_.contains(VolumeNotice::WAITING))
      Add(VolumeNotice::HOME, "runs where its data is: " + ShortList(data));
  }

  const Reader& store_;
  const ServicePtr service_;
  const std::string& name_;
  api::ListVolumeNoticesResponse* const out_;
  std::vector<VolumeMount> mounts_;
  Copies copies_;
  std::set<std::string> left_behind_;
  std::map<VolumeNotice::Kind, std::set<std::string>> added_texts_;
};

}  // namespace

api::ListVolumeNoticesResponse ListNotices(const Reader& store,
                                           const api::ListVolumeNoticesRequest& request) {
  api::ListVolumeNoticesResponse out;
  const auto add = [&](const ServicePtr& service) {
    ServiceNotices(store, service, &out).AddAll(!request.service_ids().empty());
    return out.notices_size() < kMaxNotices;
  };
  if (request.service_ids().empty()) (void)store.ForEach<pb::Service>(By::All(), add);
  std::set<std::string> seen;
  for (const std::string& id : request.service_ids()) {
    const ServicePtr service = store.Get<pb::Service>(id);
    if (service && seen.insert(id).second && !add(service)) break;
  }
  return out;
}

void FindMissingVolumes(const View& view, WallTime /*now*/, std::vector<Problem>* out) {
  const auto is_used = [&view](const Copy::Claim& claim) {
    const ServicePtr service = IsActive(claim) ? FindService(view, claim.service()) : nullptr;
    return service && !model::Of(*service).IsDisposable() && !model::Of(*service).IsJob();
  };
  const auto records = view.Find<pb::Resource>(MissingOn(""));
  for (const auto& record : *records) {
    const auto copy = CopyIn(*record);
    if (!copy || std::ranges::none_of(copy->claims(), is_used) || !HasDependents(view, *copy))
      continue;
    out->push_back({.key = ProblemKey("volume", record->id(), "missing"),
                    .subject = IsFolder(*copy) ? "Folder" : "Volume",
                    .name = NameOf(*copy),
                    .summary = "is missing",
                    .detail = "a new task will be " + WaitingText(view, *copy),
                    .recovery = "is no longer missing",
                    .notify_after = std::chrono::minutes(1),
                    .stack = access::OwningStack(view, NameOf(*copy), copy->stack()),
                    .severity = Severity::kOutage,
                    .since = ToWallTime(record->meta().updated_at()),
                    .command = "swarmctl volume ls --local"});
  }
}

void FindDataLeftBehind(const View& view, WallTime /*now*/, std::vector<Problem>* out) {
  api::ListVolumeNoticesResponse found;
  std::set<std::string> seen;
  for (const Copy& copy : FindCopies(view, AllCopies())) {
    for (const Copy::Claim& claim : copy.claims()) {
      // FindMissingVolumes reports the copies that are missing.
      const bool suspect = copy.state() != Copy::MISSING &&
                           (copy.recreated_index() != 0 || !claim.departed_slots().empty());
      const ServicePtr service = suspect ? FindService(view, claim.service()) : nullptr;
      if (service && seen.insert(service->id()).second)
        ServiceNotices(view, service, &found).AddAll(false);
    }
  }
  for (const VolumeNotice& notice : found.notices()) {
    if (notice.kind() != VolumeNotice::LEFT_BEHIND || seen.erase(notice.service_id()) == 0)
      continue;
    out->push_back({.key = ProblemKey("volume", notice.service_id(), "left-behind"),
                    .subject = "Service",
                    .name = notice.service(),
                    .summary = "runs without its former data",
                    .detail = notice.text(),
                    .recovery = "is no longer missing its former data",
                    .notify_after = std::chrono::minutes(1),
                    .stack = notice.stack(),
                    .severity = Severity::kDegraded,
                    .command = "swarmctl volume ls --local"});
  }
}

}  // namespace swarm::local_volumes
