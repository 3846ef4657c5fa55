// Terms: a "copy" is the volume or folder of one name on one node (copies.h). A "probe" is what a
// node has found at a path. `Ties` holds fresh probes of the folders of a stack (ties.h).
#include "placement.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "backup/records.h"
#include "base/strings.h"
#include "borrowers.h"
#include "claims.h"
#include "conditions/task_status.h"
#include "files.h"
#include "kit/text.h"
#include "model/service.h"
#include "plans.h"
#include "project_node.h"
#include "second_writers.h"
#include "swarm/times.h"
#include "users.h"
#include "volumes/expectation.h"

namespace swarm::local_volumes {
namespace {

using constraint::Affinity;

Affinity Nowhere(std::string reason) { return {{}, true, std::move(reason)}; }

std::string MoveCommand(const Reader& store, const Copy& copy, const std::string& target) {
  const bool several = FindCopies(store, Named(NameOf(copy)), 2).size() > 1;
  return "`swarmctl volume move " + NameOf(copy) + " " + target +
         (several ? " --from " + copy.hostname() : "") + "`";
}

// Returns whether a slot may leave the folder's node even if that node could take it.
bool IsSharedWithoutDatabase(const Copy& folder) {
  return ProbeOf(folder).shared() && !ProbeOf(folder).database();
}

bool CanTake(const Reader& store, const Copy& copy, const Task& task) {
  return StateOfNode(store, copy.node_id()) == Copy::READY && !IsLost(store, copy) &&
         Allows(*task.spec, *NodeOf(store, copy));
}

bool HasAvailableNode(const Reader& store, const Affinity& affinity) {
  return !affinity.required || std::ranges::any_of(affinity.nodes, [&store](const std::string& id) {
    return StateOfNode(store, id) == Copy::READY;
  });
}

// Narrows down the nodes for a task, volume by volume.
class NodeChoice {
 public:
  NodeChoice(const Task& task, const pb::Service& service, const Reader& store, const Ties& ties)
      : task_(task),
        service_(service),
        name_(service.spec().annotations().name()),
        store_(store),
        ties_(ties) {}

  Affinity Choose(Copies own, const std::vector<VolumeMount>& mounts) {
    for (const Copy& copy : own) {
      if (!IsFolder(copy)) node_of_volumes_ = copy.node_id();
    }
    std::erase_if(own, [this](const Copy& copy) { return !AddOwn(copy); });
    for (const VolumeMount& mount : mounts) {
      const bool has_own = std::ranges::find(own, mount.name, &NameOf) != own.end();
      if (!mount.binds_to_node || has_own || model::Of(service_).IsGlobal()) continue;
      if (mount.is_folder() && !model::Of(service_).IsPerNode()) {
        AddUnclaimedFolder(mount);
      } else {
        AddUnclaimedVolume(mount);
      }
    }
    if (required_.empty() && preferred_.empty()) AddNeighbours();

    for (const Copies& options : required_) {
      const Copy& first = options.front();
      if (IsLost(store_, first)) return Nowhere(WaitingText(store_, first));
      if (Narrow(options)) continue;
      // Data cannot be moved from or to a node that is down or removed.
      for (const Copy& copy : {first, chosen_.front()}) {
        if (StateOfNode(store_, copy.node_id()) >= Copy::DOWN) {
          return Nowhere(WaitingText(store_, copy));
        }
      }
      const bool swap = !WhyImmovable(store_, first).empty();
      const Copy& goes = swap ? chosen_.front() : first;
      const Copy& stays = swap ? first : chosen_.front();
      return Nowhere(conditions::DataWaitText(NameOf(stays), stays.hostname()) + " and " +
                     Describe(goes) + ": " +
                     (IsFolder(goes) ? FolderToVolumeHint(goes)
                                     : "bring them together (" +
                                           MoveCommand(store_, goes, stays.hostname()) + ")"));
    }
    if (required_.empty()) {
      for (const Copies& options : preferred_) Narrow(options);
    }
    if (delay_) return *delay_;
    Affinity out;
    for (const Copy& copy : chosen_) out.nodes.push_back(copy.node_id());
    out.required = !required_.empty();
    if (out.required) out.reason = WaitingText(store_, chosen_.front());
    if (!out.required && task_.node_id.empty()) out.reserved = ReservedNodes();
    return out;
  }

 private:
  bool IsAvailable(const Copy& copy) const {
    return StateOfNode(store_, copy.node_id()) == Copy::READY && !IsLost(store_, copy);
  }

  bool CanStay(const Copy& folder) const {
    return CanTake(store_, folder, task_) &&
           (node_of_volumes_.empty() || node_of_volumes_ == folder.node_id());
  }

  // Adds a copy that the slot has claimed. Returns false if the slot should not return to it.
  bool AddOwn(const Copy& copy) {
    if (model::Of(service_).IsJob() &&
        FollowsService(service_, RankedCopies(store_, NameOf(copy)))) {
      return false;
    }
    if (!IsFolder(copy) || (CanStay(copy) && !IsSharedWithoutDatabase(copy))) {
      required_.push_back({copy});
    } else if (!IsCertainlyEmpty(copy)) {
      required_.push_back(EquivalentFolders(copy));
    } else {
      AwaitLastWrites(copy);
    }
    return true;
  }

  // Makes the task wait until the folder was probed after the slot's earlier tasks have ended,
  // because an application may write its first file while it stops.
  void AwaitLastWrites(const Copy& folder) {
    for (const TaskPtr& last : TasksOf(store_, By::Slot(service_.id(), task_.slot))) {
      if (last->node_id != folder.node_id()) continue;
      if (IsOnNode(*last)) {
        delay_ = Nowhere(WrittenByText(NameOf(folder), *last));
      } else if (!delay_ && ToWallTime(last->updated_at) > ties_.asked_at) {
        delay_ = Affinity{.pending = true};
      }
    }
  }

  // Returns whether the folder is certainly empty. This needs a fresh probe, because the folder may
  // have got files since the node's last list.
  bool IsCertainlyEmpty(const Copy& folder) const {
    const NodeProbes& probes = ties_.ProbesOf(NameOf(folder));
    const auto now = probes.find(folder.node_id());
    return now != probes.end() && IsEmptyFolder(now->second) && IsEmptyFolder(ProbeOf(folder)) &&
           !ProbeOf(folder).shared() && now->second.identity() == ProbeOf(folder).identity();
  }

  // Returns the folder, and equivalent folders on other suitable nodes. If the folder's node cannot
  // take the task, any folder with files at that path qualifies, because another program may keep
  // them in sync. That does not apply to a database, or to a folder that a node created.
  Copies EquivalentFolders(const Copy& folder) const {
    const bool can_take = CanStay(folder);
    const bool any_files = !can_take && folder.volume().preexisting() &&
                           !ProbeOf(folder).database() && !ProbeOf(folder).shared();
    const NodeProbes& probes = ties_.ProbesOf(NameOf(folder));
    const FolderProbe& own = can_take && probes.contains(folder.node_id())
                                 ? probes.at(folder.node_id())
                                 : ProbeOf(folder);
    Copies out;
    if (can_take) out.push_back(folder);
    for (const NodePtr& node : AvailableNodes(store_, task_)) {
      if (node->id() == folder.node_id()) continue;
      const auto probe = probes.find(node->id());
      // A Docker Engine sends no probes. Assume that it has the folder if the folder is on a
      // network share, because a share is usually mounted on all nodes.
      const bool fits = probe == probes.end()
                            ? !can_take && IsSharedWithoutDatabase(folder) && !ServesVolumes(*node)
                            : probe->second.state() == FolderProbe::FOLDER &&
                                  (volumes::SeeSameFiles(own, probe->second) ||
                                   (any_files && probe->second.has_files()));
      if (!fits) continue;
      out.push_back(NewCopy(NameOf(folder), *node, Copy::PRESENT));
      *out.back().mutable_volume() = folder.volume();
    }
    return out.empty() ? Copies{folder} : out;
  }

  // Handles a folder in which the slot has no data yet. The slot must follow the folder of another
  // replica only if it holds a database, which must not exist twice.
  void AddUnclaimedFolder(const VolumeMount& mount) {
    const bool has_several = !ties_.ProbesOf(mount.name).empty() && !ties_.IsOnOneNode(mount.name);
    Copies places;
    for (const Copy& copy : RankedCopies(store_, mount.name)) {
      const NodePtr node = store_.Get<pb::Node>(copy.node_id());
      const bool of_others = std::ranges::any_of(copy.claims(), [this](const Copy::Claim& claim) {
        return IsActive(claim) && !claim.per_node() && claim.service() != name_;
      });
      const bool is_database = ProbeOf(copy).database() && RankOf(copy) == Rank::kService;
      if (!(of_others || is_database) || (node && !Allows(*task_.spec, *node))) continue;
      if (!CanStay(copy) && IsCertainlyEmpty(copy)) continue;
      // A folder that exists on every machine, such as /var/log, does not restrict the choice.
      const bool is_everywhere = copy.volume().preexisting() && !is_database && has_several;
      if (is_everywhere && HasLiveClaim(store_, copy)) continue;
      if (std::ranges::count(places, copy.node_id(), &Copy::node_id) > 0) continue;
      const Copies more = EquivalentFolders(copy);
      places.insert(places.end(), more.begin(), more.end());
    }
    if (!places.empty()) required_.push_back(std::move(places));
  }

  // Handles a volume in which the slot has no data yet.
  void AddUnclaimedVolume(const VolumeMount& mount) {
    Copies copies = RankedCopies(store_, mount.name);
    // A volume on a network share exists only on the nodes where it was created. Elsewhere its name
    // would give an empty local volume.
    if (!copies.empty() && std::ranges::all_of(copies, &IsShare)) {
      required_.push_back(std::move(copies));
      return;
    }
    const bool follows = FollowsService(service_, copies);
    const auto is_mine = [&](const Copy& copy) { return !follows && IsClaimedBy(copy, name_); };
    // A removed node counts as allowed: its labels are unknown, so it may have met the constraints.
    const auto is_allowed = [this](const Copy& copy) {
      const NodePtr node = store_.Get<pb::Node>(copy.node_id());
      return !node || Allows(*task_.spec, *node);
    };
    const bool any_allowed = std::ranges::any_of(copies, is_allowed);
    std::erase_if(copies, [&](const Copy& copy) {
      return !is_allowed(copy) && !(any_allowed ? is_mine(copy) : IsClaimedBy(copy, name_));
    });
    const bool spread = model::Of(service_).IsPerNode() || (mount.is_folder() && !follows) ||
                        std::ranges::any_of(copies, [&](const Copy& copy) {
                          return is_mine(copy) && FindClaim(copy, name_)->per_node();
                        });
    if (spread) {
      // Prefer an available copy that no other slot uses. Slots that find no such copy are spread
      // over the nodes as usual.
      std::erase_if(copies, [this](const Copy& copy) {
        return !IsAvailable(copy) ||
               (!IsClaimedBy(copy, task_) && CountOtherSlots(store_, task_, copy) > 0);
      });
    } else if (std::ranges::any_of(copies, is_mine)) {
      std::erase_if(copies, [&](const Copy& copy) { return !is_mine(copy); });
    }
    if (copies.empty()) return;
    const Rank best = RankOf(copies.front());
    std::erase_if(copies, [best](const Copy& copy) { return RankOf(copy) != best; });
    if (best >= Rank::kJob && !spread) copies.resize(1);
    (spread ? preferred_ : required_).push_back(std::move(copies));
  }

  // Returns the nodes that are reserved for other slots with data there. While such a slot is
  // between two tasks, its node would otherwise seem to be below max_replicas, and this task could
  // take the place.
  std::vector<std::string> ReservedNodes() const {
    const std::uint64_t limit = task_.spec->placement().max_replicas();
    if (limit == 0 || model::Of(service_).IsJob()) return {};
    std::set<std::string> nodes;
    for (const Copy& copy : FindCopies(store_, OfService(name_))) {
      if (CountOtherSlots(store_, task_, copy) < limit) continue;
      Task owner = task_;
      owner.slot = FindClaim(copy, name_)->slots(0);
      if (WouldUse(store_, owner, copy)) nodes.insert(copy.node_id());
    }
    return {nodes.begin(), nodes.end()};
  }

  void AddNeighbours() {
    auto names = base::SplitNonEmpty(model::Of(service_).Value(option::kVolumesNear), ", ");
    if (std::ssize(names) > kMaxMounts) names.resize(kMaxMounts);
    for (const std::string& name : names) {
      const Copies copies = RankedCopies(store_, name);
      if (!copies.empty()) preferred_.push_back({copies.front()});
    }
  }

  // Keeps the nodes that also have one of the options. If no node would remain, changes nothing and
  // returns false.
  bool Narrow(const Copies& options) {
    Copies common = chosen_.empty() ? options : chosen_;
    std::erase_if(common, [&options](const Copy& copy) {
      return std::ranges::find(options, copy.node_id(), &Copy::node_id) == options.end();
    });
    if (common.empty()) return false;
    chosen_ = std::move(common);
    return true;
  }

  const Task& task_;
  const pb::Service& service_;
  const std::string& name_;
  const Reader& store_;
  const Ties& ties_;
  // One entry per volume: the copies among which the task may choose.
  std::vector<Copies> required_;
  std::vector<Copies> preferred_;
  Copies chosen_;
  std::string node_of_volumes_;
  std::optional<Affinity> delay_;
};

// Returns whether the task should run on a different node than its slot's volume.
bool ShouldLeave(const Task& task, const ServicePtr& service, const Reader& store, TieCache& cache,
                 const Copy& copy) {
  if (!CanTake(store, copy, task)) return !AvailableNodes(store, task).empty();
  if (!IsInProject(*service) || !model::Of(*service).Has(option::kProjectNode)) return false;
  Task staying = task;
  staying.node_id = copy.node_id();
  return !NodeToReturnTo(staying, service, store, cache).Has(copy.node_id());
}

// Removes the volumes from `own`, the slot's claimed copies, if the slot should leave their node
// and no task has written to any of them. While that is not yet certain, returns an affinity that
// makes the task wait.
std::optional<Affinity> LeaveUnwritten(const Task& task, const ServicePtr& service,
                                       const Reader& store, TieCache& cache, Copies* own) {
  std::optional<Affinity> delay;
  for (const Copy& copy : *own) {
    if (IsFolder(copy)) continue;
    const auto seen = IsUnwritten(copy.volume()) ? cache.FindUnwritten(copy) : std::nullopt;
    if (!seen || !ShouldLeave(task, service, store, cache, copy)) return std::nullopt;
    TaskPtr writer;
    bool is_current = true;
    for (const TaskPtr& other : TasksOf(store, By::Slot(service->id(), task.slot))) {
      if (other->node_id != copy.node_id()) continue;
      if (IsOnNode(*other)) writer = other;
      is_current = is_current && other->created_at <= seen->last_task;
    }
    if (StateOfNode(store, copy.node_id()) >= Copy::DOWN) {
      if (!is_current || !seen->has_settled) return std::nullopt;
    } else if (writer) {
      // An application may write its first file while it stops, so wait for a list that the node
      // makes after `writer` has ended.
      delay = Nowhere(WrittenByText(NameOf(copy), *writer));
      delay->expires = true;
    } else if (!delay && !(is_current && seen->has_ended)) {
      delay = Affinity{.pending = true};
    }
  }
  std::erase_if(*own, [](const Copy& copy) { return !IsFolder(copy); });
  return delay;
}

// Returns a locked copy for which the task must wait. For a name in `own`, only the task's own copy
// matters, and locks on other copies of that name are ignored.
std::optional<Copy> LockedCopy(const Task& task, const Reader& store, const Copies& own,
                               const std::vector<VolumeMount>& mounts) {
  Copies candidates = own;
  for (const VolumeMount& mount : mounts) {
    // The restore of a folder replaces all paths within it.
    for (std::size_t end = mount.name.find('/', 1); end != std::string::npos;
         end = mount.name.find('/', end + 1)) {
      for (Copy& copy : FindCopies(store, Locked(mount.name.substr(0, end)))) {
        if (copy.partly_restored() || copy.operation() == "restored")
          candidates.push_back(std::move(copy));
      }
    }
    if (std::ranges::find(own, mount.name, &NameOf) != own.end()) continue;
    for (Copy& copy : FindCopies(store, Locked(mount.name))) candidates.push_back(std::move(copy));
  }
  for (const Copy& copy : candidates) {
    const bool elsewhere = !task.node_id.empty() && task.node_id != copy.node_id();
    if (BlocksTasks(copy) && !elsewhere) return copy;
  }
  return std::nullopt;
}

// Returns whether the task only goes back to data that is already claimed, in which case no node
// has to be probed.
bool ReturnsToClaimedData(const Task& task, const pb::Service& service, const Reader& store,
                          const Copies& own, const std::vector<VolumeMount>& mounts) {
  const auto is_held = [&](const Copy& copy) {
    return HasLiveClaim(store, copy) && copy.node_id() == own.front().node_id() &&
           (!IsFolder(copy) || (CanTake(store, copy, task) && !IsSharedWithoutDatabase(copy)));
  };
  const bool has_all = std::ranges::all_of(mounts, [&](const VolumeMount& mount) {
    if (const auto content = ContentToRead(store, task, service, mount)) {
      return !own.empty() && content->copy.node_id() == own.front().node_id() &&
             !IsLost(store, content->copy);
    }
    if (task.node_id.empty())
      return !mount.binds_to_node || std::ranges::count(own, mount.name, &NameOf) > 0;
    const auto copy = GetCopy(store, mount.name, task.node_id);
    return !mount.binds_to_node || !copy || HasLiveClaim(store, *copy);
  });
  return has_all && (!task.node_id.empty() || (!own.empty() && std::ranges::all_of(own, is_held)));
}

// Rules out the nodes on which the task would find an empty folder in place of the files that it
// reads.
void RestrictToNodesWithContent(const Task& task, const pb::Service& service, const Reader& store,
                                const Ties& ties, const std::vector<VolumeMount>& mounts,
                                Affinity* affinity) {
  for (const VolumeMount& mount : mounts) {
    const auto content = ContentToRead(store, task, service, mount);
    if (!content) continue;
    std::vector<std::string> with_content;
    bool any_lacks = IsLost(store, content->copy);
    for (const NodePtr& node : AvailableNodes(store, task)) {
      if (WouldLack(store, ties, mount, *content, node->id())) {
        any_lacks = true;
      } else {
        with_content.push_back(node->id());
      }
    }
    if (!any_lacks) continue;
    std::ranges::sort(with_content);
    std::vector<std::string> common = with_content;
    std::erase_if(common, [affinity](const std::string& id) { return !affinity->Has(id); });
    if (common.empty() && affinity->required) {
      // Other data already determines the node. That is acceptable if the slot has never read
      // content at this path.
      if (!content->WasReadBySlot() || !HasAvailableNode(store, *affinity)) continue;
    } else if (common.empty()) {
      common = std::move(with_content);
    }
    if (common.empty() || !affinity->required) affinity->reason = WaitingText(store, content->copy);
    affinity->nodes = std::move(common);
    affinity->required = true;
  }
}

conditions::DataObstacle ObstacleOf(Copy::NodeState state) {
  using conditions::DataObstacle;
  if (state == Copy::PAUSED) return DataObstacle::kNodePaused;
  if (state == Copy::DRAINED) return DataObstacle::kNodeDrained;
  if (state == Copy::DOWN) return DataObstacle::kNodeDown;
  return state == Copy::REMOVED ? DataObstacle::kNodeRemoved : DataObstacle::kOther;
}

}  // namespace

std::string WaitingText(const Reader& store, const Copy& copy) {
  const Copy::NodeState state = StateOfNode(store, copy.node_id());
  const bool lost = IsLost(store, copy);
  std::string text = conditions::DataWaitText(NameOf(copy), copy.hostname(),
                                              ObstacleOf(lost ? Copy::READY : state));
  if (lost) {
    text += copy.state() == Copy::MISSING
                ? ", which no longer has it: mount its disk or restore its files"
                : ", which no longer has its executor: add the executor to the node's "
                  "configuration again";
  } else if (state == Copy::READY) {
    text += ", which cannot take the task: check the service's constraints, reservations and ports";
  } else if (state == Copy::REMOVED) {
    text += ": let the machine join again under that hostname";
  } else if (state == Copy::DOWN) {
    text += ": bring the node back";
  } else {
    text += ": bring the node back (`swarmctl node activate " + copy.hostname() + "`)";
  }
  if (WhyImmovable(store, copy).empty())
    text += ", move the data (" + MoveCommand(store, copy, "NODE") + ")";
  if (IsFolder(copy) && copy.claims().empty())
    text += ", put the same files at that path on another node";
  if (IsFolder(copy) && !IsFile(copy) && !lost && state < Copy::DOWN)
    text += ", " + FolderToVolumeHint(copy);
  if (copy.volume().has_slot())
    text += ", add the label swarm.volumes=disposable if the service can do without these files";
  // The remaining options give up data, so offer them only if the data is lost or its node was
  // removed.
  if (!lost && state != Copy::REMOVED) {
    if (state != Copy::DOWN) return text;
    return text +
           ". If its machine is gone for good, remove the node; this message will then explain how "
           "to continue without the node";
  }
  const auto saved = backup::StatusOf(store, NameOf(copy), copy.node_id()).saved();
  if (saved.has_good_at()) {
    const bool several = RankedCopies(store, NameOf(copy)).size() > 1;
    text += ", restore its backup of " + kit::DateText(ToWallTime(saved.good_at())) +
            " (`swarmctl backup restore " + NameOf(copy) +
            (several ? " --node " + copy.hostname() : "") + "`)";
  } else if (!IsFolder(copy)) {
    text += ", import a copy (`swarmctl volume import " + NameOf(copy) +
            (lost ? " FILE --replace`)" : " FILE`)");
  }
  const auto spare = SpareCopy(store, copy);
  return text +
         (spare ? ", or go on with the possibly outdated copy on node " + spare->hostname()
                : ", or start without the data") +
         " (" + CommandFor("forget", copy) + ")";
}

namespace {

Affinity AffinityToOwnVolumes(const Task& task, const Reader& store, TieCache& cache) {
  const ServicePtr service = store.Get<pb::Service>(task.service_id);
  if (!service || !task.spec->has_container()) return {};
  Copies own = store.Count(Table::kResource) == 0 ? Copies() : OwnCopies(store, task);
  const auto with_project = [&](Affinity by_data, const Ties& ties) {
    if (!task.node_id.empty() || (model::Of(*service).IsPerNode() && !HasLoopbackPort(*service)))
      return by_data;
    return WithProjectNode(std::move(by_data), task, service, store, ties, cache);
  };
  if (own.empty() && !HasVolumeMounts(*task.spec)) {
    // Return early, because most tasks of a large cluster have neither data nor a preferred node.
    const bool has_node = IsInProject(*service) || HasLoopbackPort(*service) ||
                          !model::Of(*service).Value(option::kMachine).empty();
    return has_node ? with_project({}, {}) : Affinity();
  }
  const auto mounts = MountsOf(task, store.Get<pb::Node>(task.node_id).get());
  if (model::Of(*service).IsGlobal()) {
    own.clear();
    for (const VolumeMount& mount : mounts) {
      auto copy = GetCopy(store, mount.name, task.node_id);
      if (copy && IsLost(store, *copy) && IsClaimedBy(*copy, task)) own.push_back(*std::move(copy));
    }
  }
  const bool may_leave = model::Of(*service).IsJob() || model::Of(*service).IsDisposable();
  if (const auto locked = LockedCopy(task, store, may_leave ? Copies() : own, mounts)) {
    if (locked->operation().empty()) {
      return Nowhere(
          conditions::DataWaitText(NameOf(*locked)) +
          ", whose restore was interrupted: repeat the same `backup restore`. To keep the current "
          "files instead, use `volume export`, and `volume import` with --replace");
    }
    return Nowhere(conditions::OperationWaitText(NameOf(*locked), locked->operation()));
  }
  if (model::Of(*service).IsDisposable()) return with_project({}, {});
  if (task.node_id.empty()) AddFullCopies(store, task, &own);
  const bool may_be_left =
      task.node_id.empty() && std::ranges::any_of(own, &IsUnwritten, &Copy::volume);
  const auto delay = may_be_left ? LeaveUnwritten(task, service, store, cache, &own) : std::nullopt;
  const bool needs_ties = !ReturnsToClaimedData(task, *service, store, own, mounts);
  const auto ties = needs_ties ? cache.Find(*service) : std::make_shared<const Ties>();
  if (!ties) return {.pending = true};
  Affinity out = NodeChoice(task, *service, store, *ties).Choose(std::move(own), mounts);
  if (out.pending) return out;
  if (needs_ties && task.node_id.empty() && !out.required && out.nodes.empty())
    out.nodes = NodesOfGroup(store, *ties, task, service);
  std::ranges::sort(out.nodes);
  out.nodes.erase(std::unique(out.nodes.begin(), out.nodes.end()), out.nodes.end());
  out = with_project(std::move(out), *ties);
  if (out.pending) return out;
  if (needs_ties) RestrictToNodesWithContent(task, *service, store, *ties, mounts, &out);
  AwaitWritersOfShares(store, *ties, task, mounts, &out);
  if (delay && HasAvailableNode(store, out)) return *delay;
  out.expires = !ties->probes.empty() || ((needs_ties || may_be_left) && out.required);
  return out;
}

}  // namespace

Affinity AffinityToVolumes(const Task& task, const Reader& store, TieCache& cache) {
  return WithLenders(AffinityToOwnVolumes(task, store, cache), task, store);
}

Affinity ForecastPlace(const Task& task, const pb::Service& service, const Reader& store,
                       const Ties& ties) {
  if (model::Of(service).IsGlobal() || model::Of(service).IsDisposable()) return {};
  Copies own = OwnCopies(store, task);
  std::erase_if(own, [](const Copy& copy) { return IsUnwritten(copy.volume()); });
  const auto mounts = MountsOf(task, nullptr);
  Affinity out = NodeChoice(task, service, store, ties).Choose(std::move(own), mounts);
  std::ranges::sort(out.nodes);
  RestrictToNodesWithContent(task, service, store, ties, mounts, &out);
  return out;
}

Affinity HomeOfTask(const Task& task, const Reader& store, TieCache& cache) {
  const ServicePtr service = store.Get<pb::Service>(task.service_id);
  if (!service || !IsInProject(*service) || !model::Of(*service).Has(option::kProjectNode))
    return {};
  Affinity home = NodeToReturnTo(task, service, store, cache);
  if (home.Has(task.node_id)) return home;
  // The task moves only if a new task would go there too. Its data may hold it back.
  const Affinity next = AffinityToVolumes(ExampleTask(service, task.slot), store, cache);
  if (next.nodes == home.nodes && !next.pending) return home;
  return {.nodes = {task.node_id}, .pending = next.pending};
}

}  // namespace swarm::local_volumes
