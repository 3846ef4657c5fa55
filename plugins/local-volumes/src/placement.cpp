#include "placement.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "base/strings.h"
#include "claims.h"
#include "constraint/defaults.h"
#include "plans.h"
#include "users.h"
#include "volumes/labels.h"

namespace swarm::local_volumes {
namespace {

using volumes::Affinity;

Affinity Nowhere(std::string reason) { return {{}, true, std::move(reason)}; }

std::string MoveCommand(const Reader& store, const Copy& copy, const std::string& target) {
  const bool several = FindCopies(store, Named(NameOf(copy)), 2).size() > 1;
  return "`swarmctl volume move " + NameOf(copy) + " " + target +
         (several ? " --from " + copy.hostname() : "") + "`";
}

std::string WaitingText(const Reader& store, const Copy& copy) {
  const Copy::NodeState state = StateOfNode(store, copy.node_id());
  const bool lost = IsLost(store, copy);
  std::string text = "waiting for " + Describe(copy) + ", which ";
  if (lost) {
    text += "no longer has it or its executor: bring that back";
  } else if (state == Copy::READY) {
    text += "cannot take the task: make the task fit there";
  } else if (state == Copy::REMOVED) {
    text += "was removed: let the machine join again under that hostname";
  } else if (state == Copy::DOWN) {
    text += "is down: bring the node back";
  } else {
    text += StateText(state) + ": bring the node back (`swarmctl node activate " + copy.hostname() +
            "`)";
  }
  if (WhyImmovable(store, copy).empty())
    text += ", move the data (" + MoveCommand(store, copy, "NODE") + ")";
  if (copy.volume().kind() != NodeVolume::FOLDER && (lost || state >= Copy::DRAINED)) {
    text += ", import a copy (`swarmctl volume import " + NameOf(copy) + " FILE`)";
  }
  return text + ", or start without the data (" + CommandFor("forget", copy) + ")";
}

// Narrows the nodes down, volume by volume.
class NodeChoice {
 public:
  NodeChoice(const Task& task, const pb::Service& service, const Reader& store)
      : task_(task),
        service_(service),
        name_(service.spec().annotations().name()),
        store_(store),
        keeps_data_(constraint::KeepsData(constraint::DefaultsOf(store))) {}

  Affinity Choose(Copies own, const std::vector<VolumeMount>& mounts) {
    std::erase_if(own, [this](const Copy& copy) { return !AddOwn(copy); });
    for (const VolumeMount& mount : mounts) {
      const bool has_own = std::ranges::find(own, mount.name, &NameOf) != own.end();
      if (mount.ties && !has_own && !IsGlobal(service_)) AddShared(mount);
    }
    if (required_.empty() && preferred_.empty()) AddNeighbours();

    for (const Copies& options : required_) {
      const Copy& first = options.front();
      if (IsLost(store_, first)) return Nowhere(WaitingText(store_, first));
      if (Narrow(options)) continue;
      // Nothing can be moved from or to such a node.
      for (const Copy& copy : {first, chosen_.front()}) {
        if (StateOfNode(store_, copy.node_id()) >= Copy::DOWN) {
          return Nowhere(WaitingText(store_, copy));
        }
      }
      const bool swap = !WhyImmovable(store_, first).empty();
      const Copy& goes = swap ? chosen_.front() : first;
      const Copy& stays = swap ? first : chosen_.front();
      return Nowhere("waiting for " + Describe(stays) + " and " + Describe(goes) +
                     ": bring them together (" + MoveCommand(store_, goes, stays.hostname()) + ")");
    }
    if (required_.empty()) {
      for (const Copies& options : preferred_) Narrow(options);
    }
    Affinity out;
    for (const Copy& copy : chosen_) out.nodes.push_back(copy.node_id());
    std::ranges::sort(out.nodes);
    out.required = !required_.empty();
    if (out.required) out.reason = WaitingText(store_, chosen_.front());
    if (keeps_data_ && !out.required && task_.node_id.empty()) out.reserved = ReservedNodes();
    return out;
  }

 private:
  bool IsOpen(const Copy& copy) const { return StateOfNode(store_, copy.node_id()) == Copy::READY; }

  // Returns false if the slot is not to return to the copy.
  bool AddOwn(const Copy& copy) {
    if (IsJob(service_) && FollowsService(service_, RankedCopies(store_, NameOf(copy)))) {
      return false;
    }
    const bool required =
        keeps_data_ || WasStopped(task_) || !FindCopies(store_, Locked(NameOf(copy)), 1).empty();
    if (!required && !IsOpen(copy)) return false;
    (required ? required_ : preferred_).push_back({copy});
    return true;
  }

  // For a volume in which the slot has no data yet.
  void AddShared(const VolumeMount& mount) {
    Copies copies = RankedCopies(store_, mount.name);
    // Only the nodes on which a share was created know what its name means.
    if (!copies.empty() && std::ranges::all_of(copies, &IsShare)) {
      if (keeps_data_ && copies.size() < kMaxComparedCopies) required_.push_back(std::move(copies));
      return;
    }
    const bool follows = FollowsService(service_, copies);
    const auto is_mine = [&](const Copy& copy) { return !follows && IsClaimedBy(copy, name_); };
    // The labels of a removed node are not known, so the task might have been meant for it.
    const auto is_allowed = [this](const Copy& copy) {
      const NodePtr node = store_.Get<pb::Node>(copy.node_id());
      return !node || Allows(*task_.spec, *node);
    };
    const bool any_allowed = std::ranges::any_of(copies, is_allowed);
    std::erase_if(copies, [&](const Copy& copy) {
      return !is_allowed(copy) && !(any_allowed ? is_mine(copy) : IsClaimedBy(copy, name_));
    });
    const bool spread = IsPerNode(service_) || (mount.folder && !follows) ||
                        std::ranges::any_of(copies, [&](const Copy& copy) {
                          return is_mine(copy) && FindClaim(copy, name_)->per_node();
                        });
    const bool required = keeps_data_ && !spread;
    if (!required) {
      // One slot goes to each copy that exists. The others are spread as usual.
      std::erase_if(copies, [this](const Copy& copy) {
        return !IsOpen(copy) ||
               (!IsClaimedBy(copy, task_) && CountOtherSlots(store_, task_, copy) > 0);
      });
    } else if (std::ranges::any_of(copies, is_mine)) {
      std::erase_if(copies, [&](const Copy& copy) { return !is_mine(copy); });
    }
    if (copies.empty()) return;
    const Rank best = RankOf(copies.front());
    std::erase_if(copies, [best](const Copy& copy) { return RankOf(copy) != best; });
    if (best >= Rank::kJob && !spread) copies.resize(1);
    (required ? required_ : preferred_).push_back(std::move(copies));
  }

  // Between two tasks of a slot, its node seems to have room.
  std::vector<std::string> ReservedNodes() const {
    const std::uint64_t limit = task_.spec->placement().max_replicas();
    if (limit == 0 || IsJob(service_)) return {};
    std::set<std::string> nodes;
    for (const Copy& copy : FindCopies(store_, OfService(name_), kMaxComparedCopies)) {
      if (CountOtherSlots(store_, task_, copy) < limit) continue;
      Task owner = task_;
      owner.slot = FindClaim(copy, name_)->slots(0);
      if (WouldUse(store_, owner, copy)) nodes.insert(copy.node_id());
    }
    return {nodes.begin(), nodes.end()};
  }

  void AddNeighbours() {
    auto names =
        base::SplitNonEmpty(LabelOf(service_.spec().annotations(), volumes::kNearLabel), ", ");
    if (std::ssize(names) > kMaxMounts) names.resize(kMaxMounts);
    for (const std::string& name : names) {
      const Copies copies = RankedCopies(store_, name);
      if (!copies.empty()) preferred_.push_back({copies.front()});
    }
  }

  // Keeps the nodes that also have one of the options. Returns false instead of keeping none.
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
  const bool keeps_data_;
  // For each volume, the copies of which the task needs or prefers one.
  std::vector<Copies> required_;
  std::vector<Copies> preferred_;
  Copies chosen_;
};

// `own`: the copies to which the task keeps while others of their names are locked.
std::optional<Copy> LockedCopy(const Task& task, const Reader& store, const Copies& own,
                               const std::vector<VolumeMount>& mounts) {
  Copies candidates = own;
  for (const VolumeMount& mount : mounts) {
    if (std::ranges::find(own, mount.name, &NameOf) != own.end()) continue;
    for (Copy& copy : FindCopies(store, Locked(mount.name))) candidates.push_back(std::move(copy));
  }
  for (const Copy& copy : candidates) {
    const bool elsewhere = !task.node_id.empty() && task.node_id != copy.node_id();
    if (!copy.operation().empty() && !elsewhere) return copy;
  }
  return std::nullopt;
}

}  // namespace

Affinity AffinityToVolumes(const Task& task, const Reader& store) {
  if (store.Count(Table::kResource) == 0 || !task.spec->has_container()) return {};
  Copies own = OwnCopies(store, task);
  if (own.empty() && !HasVolumeMounts(*task.spec)) return {};
  const ServicePtr service = store.Get<pb::Service>(task.service_id);
  if (!service) return {};
  const auto mounts = MountsOf(task, store.Get<pb::Node>(task.node_id).get());
  if (IsGlobal(*service)) {
    own.clear();
    for (const VolumeMount& mount : mounts) {
      auto copy = GetCopy(store, mount.name, task.node_id);
      if (copy && IsLost(store, *copy) && IsClaimedBy(*copy, task)) own.push_back(*std::move(copy));
    }
  }
  const bool may_leave = IsJob(*service) || IsDisposable(*service);
  if (const auto locked = LockedCopy(task, store, may_leave ? Copies() : own, mounts)) {
    return Nowhere("waiting for volume " + NameOf(*locked) + ", which is being " +
                   locked->operation());
  }
  if (IsDisposable(*service)) return {};
  return NodeChoice(task, *service, store).Choose(std::move(own), mounts);
}

}  // namespace swarm::local_volumes
