#include "plans.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "base/status_text.h"
#include "base/strings.h"
#include "claims.h"
#include "constraint/eligibility.h"
#include "model/service.h"
#include "slots/standbys.h"
#include "swarm/times.h"
#include "users.h"
#include "volumes/task_mounts.h"

namespace swarm::local_volumes {
namespace {

// The number is limited, because all volumes of a move become current in a single transaction.
constexpr std::size_t kMaxMovedTogether = 64;
constexpr std::size_t kMaxNameBytes = 200;
constexpr std::size_t kMaxCreateBytes = 4096;

Status Refused(std::string text) { return {Code::kFailedPrecondition, std::move(text)}; }

Status Ambiguous(const Copies& copies, const std::string& flag) {
  std::set<std::string> nodes;
  for (const Copy& copy : copies) {
    const bool twin = std::ranges::count(copies, copy.hostname(), &Copy::hostname) > 1;
    nodes.insert(twin ? copy.node_id() : copy.hostname());
    if (nodes.size() == 10) break;
  }
  return Refused(std::to_string(copies.size()) + " nodes have a volume " + NameOf(copies.front()) +
                 ": " + base::Join(nodes, ", ") + "\nhint: choose one with " + flag + " NODE");
}

// Returns the copy that a request names. `node` is an ID, a hostname or empty. With
// `prefer_current`, retained copies do not make a name ambiguous.
Result<Copy> ChooseCopy(const Reader& store, const std::string& name, const std::string& node,
                        bool prefer_current, const std::string& flag = "--node") {
  Copies copies = FindCopies(store, Named(name));
  // A machine that has joined again has the same hostname as its former node.
  const NodePtr known = store.Get<pb::Node>(node);
  const std::string hostname = known ? HostnameOf(*known) : node;
  if (const auto exact = GetCopy(store, name, node)) return *exact;
  std::erase_if(copies, [&](const Copy& copy) {
    const bool other = known && StateOfNode(store, copy.node_id()) < Copy::DOWN;
    return !node.empty() && (copy.hostname() != hostname || other);
  });
  if (prefer_current && std::ranges::any_of(copies, &IsCurrent)) {
    std::erase_if(copies, [](const Copy& copy) { return !IsCurrent(copy); });
  }
  if (copies.size() == 1) return copies.front();
  if (!copies.empty()) return Ambiguous(copies, flag);
  const std::string place = node.empty() ? "" : " on node " + hostname;
  return Status(Code::kNotFound, "volume " + base::StatusText(name + place, 2 * kMaxNameBytes) +
                                     " not found\nhint: `swarmctl volume ls` lists the volumes");
}

// Returns why the copy's node cannot be asked about its volumes, or "" if it can.
std::string WhyUnreachable(const Reader& store, const Copy& copy) {
  const Copy::NodeState state = StateOfNode(store, copy.node_id());
  if (state >= Copy::DOWN) return "node " + copy.hostname() + " " + StateText(state);
  if (ServesVolumes(*NodeOf(store, copy))) return "";
  return "node " + copy.hostname() +
         " gives no access to its volumes: it is a Docker Engine that joined by itself, or has no "
         "executor with volumes";
}

std::string WhyUnreadable(const Reader& store, const Copy& copy) {
  if (IsLost(store, copy)) return "the node no longer has the volume or its executor";
  return WhyUnreachable(store, copy);
}

Status Cannot(const std::string& verb, const Copy& copy, const std::string& why) {
  return why.empty() ? Status::Ok() : Refused("cannot " + verb + " " + Describe(copy) + ": " + why);
}

// Returns a text that says which tasks use the copy, or "" if `tasks` is empty.
std::string InUseText(const Copy& copy, const std::vector<TaskPtr>& tasks) {
  if (tasks.empty()) return "";
  const std::string more =
      tasks.size() == 1 ? "" : " and " + std::to_string(tasks.size() - 1) + " more";
  return Describe(copy) + " is in use by task " + SlotName(*tasks.front()) + more;
}

std::vector<TaskPtr> UsersOf(const Reader& store, const Copy& copy) {
  return NodeUsers(store, copy.node_id()).Of(copy.volume());
}

// Shuts down the copy's tasks if their node is unreachable and the managers still keep them running
// there. The node may return, and they would then keep writing to a copy that is no longer current.
Status GiveUpKeptUsers(Transaction& tx, const Copy& copy) {
  if (!slots::KeepsTasks(*NodeOf(tx, copy))) return Status::Ok();
  for (const TaskPtr& user : UsersOf(tx, copy)) {
    auto task = std::make_shared<Task>(*tx.GetTask(user->id));
    if (!IsWanted(*task) || task->status.state < pb::STARTING) continue;
    task->desired_state = pb::SHUTDOWN;
    SWARM_RETURN_IF_ERROR(tx.UpdateTask(std::move(task)));
  }
  return Status::Ok();
}

Status CheckUnused(const Copy& copy, const std::vector<TaskPtr>& tasks, const std::string& hint) {
  return tasks.empty() ? Status::Ok() : Refused(InUseText(copy, tasks) + "\nhint: " + hint);
}
constexpr char kScaleHint[] = "remove the service or scale it to 0, and wait for its tasks to stop";

Status CheckNoStoppedUser(const Reader& store, const Copy& copy) {
  const std::vector<std::string> stopped = ServiceUsers(store).StoppedOf(copy);
  if (stopped.empty()) return Status::Ok();
  return Refused(Describe(copy) + " is in use by service " + stopped.front() +
                 ", which is stopped\nhint: remove the service first, with `swarmctl service rm " +
                 stopped.front() + "`");
}

Status CheckUnlocked(const Reader& store, const std::string& name) {
  Copies locked = FindCopies(store, Locked(name));
  std::erase_if(locked, [](const Copy& copy) { return copy.operation().empty(); });
  if (locked.empty()) return Status::Ok();
  return Refused("volume " + name + " is being " + locked.front().operation() +
                 "\nhint: try again when that has finished");
}

// Returns the node that the client names, or else the node with the fewest tasks that suits all
// `services` and has none of `volumes`. The nodes in `full` are left out.
Result<NodePtr> ChooseNode(const Reader& store, const std::string& wanted, const Services& services,
                           const Copies& volumes, const std::set<std::string>& full = {}) {
  if (NodePtr node = store.Get<pb::Node>(wanted)) return node;
  if (!wanted.empty()) {
    return Status(Code::kNotFound, "node " + base::StatusText(wanted, kMaxNameBytes) +
                                       " not found\nhint: `swarmctl node ls` lists the nodes");
  }
  SWARM_ASSIGN_OR_RETURN(auto nodes, store.Find<pb::Node>(By::All()));
  std::erase_if(nodes, [&](const NodePtr& node) {
    return !ServesVolumes(*node) || StateOfNode(store, node->id()) != Copy::READY ||
           full.contains(node->id()) || std::ranges::any_of(volumes, [&](const Copy& copy) {
             const auto there = GetCopy(store, NameOf(copy), node->id());
             return there && (IsCurrent(*there) || WasReported(*there));
           });
  });
  for (const auto& [name, service] : services) {
    const constraint::Eligibility eligible(*service, store);
    std::erase_if(nodes,
                  [&](const auto& n) { return !eligible.Allows(*n) || !eligible.CanRun(*n); });
  }
  if (nodes.empty()) {
    return Refused(
        "no node can take volume " + NameOf(volumes.front()) +
        ": the node must be active, meet the constraints of the volume's services, and have no "
        "volume of that name yet" +
        (full.empty() ? "" : ". The nodes that qualify have too little free space for it"));
  }
  // Compare only some nodes: any of them is suitable, and each comparison reads all tasks of a
  // node.
  constexpr std::size_t kComparedNodes = 64;
  if (nodes.size() > kComparedNodes) nodes.resize(kComparedNodes);
  return *std::ranges::min_element(nodes, {}, [&store](const NodePtr& node) {
    const auto tasks = TasksOf(store, By::Node(node->id()));
    return std::pair(node->status().state() != pb::NodeStatus::READY,
                     std::ranges::count_if(tasks, [](const auto& t) { return IsOnNode(*t); }));
  });
}

// Fails if the target exists. A record left by an operation that failed before the node created
// anything is ignored.
Status CheckAbsent(const Reader& store, const Copy& target, const std::string& hint) {
  const auto there = GetCopy(store, NameOf(target), target.node_id());
  if (!there || (!IsCurrent(*there) && !WasReported(*there))) return Status::Ok();
  return {Code::kAlreadyExists, Describe(target) + " exists already\nhint: " + hint};
}

// Returns the copy and, transitively, the other copies on its node that the same slots use.
Copies WithCompanions(const Reader& store, const Copy& first, std::vector<std::string>* warnings) {
  Copies out = {first};
  std::set<std::string> seen = {NameOf(first)};
  for (std::size_t next = 0; next < out.size() && out.size() <= kMaxMovedTogether; ++next) {
    const Copy copy = out[next];
    for (const Copy::Claim& claim : copy.claims()) {
      const ServicePtr service = FindService(store, claim.service());
      if (!service) continue;
      for (const std::uint64_t slot : claim.slots()) {
        const Task task = ExampleTask(service, slot);
        if (!WouldUse(store, task, copy)) continue;
        for (Copy& other : OwnCopies(store, task)) {
          if (other.node_id() != first.node_id() || !seen.insert(NameOf(other)).second) continue;
          if (ProbeOf(other).shared() && IsFolder(other)) continue;
          if (other.volume().preexisting()) {
            warnings->push_back(
                claim.service() + " also uses " + Describe(other) +
                ", and waits unless that folder is empty or has files on the new node too");
            continue;
          }
          const bool along = other.stack() == first.stack();
          warnings->push_back(
              claim.service() + " also uses " + Describe(other) +
              (along ? ", which moves too" : ", and waits until you move that data too"));
          if (along) out.push_back(std::move(other));
        }
      }
    }
  }
  return out;
}

Result<Copy> SourceOfCopying(const Reader& store, const api::CopyLocalVolumeRequest& request) {
  const std::string name =
      request.name().starts_with('/') ? model::CleanPath(request.name()) : request.name();
  if (name != request.target_name())
    return ChooseCopy(store, name, request.node_id(), true, "--from");
  Copies aside = FindCopies(store, Named(name));
  std::erase_if(aside, &IsCurrent);
  if (request.node_id().empty() && aside.size() == 1) return aside.front();
  return ChooseCopy(store, name, request.node_id(), false, "--from");
}

void InheritOrigins(const Copy& source, WallTime now, Copy* target) {
  constexpr int kMaxOrigins = 8;
  const auto& earlier = source.origins();
  target->mutable_origins()->Assign(earlier.begin() + std::max(0, earlier.size() + 1 - kMaxOrigins),
                                    earlier.end());
  Copy::Origin& origin = *target->add_origins();
  origin.set_name(NameOf(source));
  SetTimestamp(now, origin.mutable_copied_at());
}

Result<Plan> MakeCurrentAgain(Transaction& tx, Copy copy) {
  if (IsCurrent(copy) || copy.has_expires_at())
    return Cannot("copy", copy, "the new volume needs another name");
  SWARM_RETURN_IF_ERROR(CheckUnlocked(tx, NameOf(copy)));
  copy.set_state(Copy::PRESENT);
  SWARM_RETURN_IF_ERROR(PutCopy(tx, copy));
  return Plan{.sources = {copy}, .locked = false};
}

}  // namespace

Status CheckName(const std::string& name) {
  if (name.size() <= kMaxNameBytes) return volumes::CheckVolumeName(name);
  return {Code::kInvalidArgument, "a volume's name can have at most 200 characters"};
}

Result<Plan> Lock(Transaction& tx, Plan plan, const std::string& operation) {
  Copies all = plan.sources;
  all.insert(all.end(), plan.targets.begin(), plan.targets.end());
  all.insert(all.end(), plan.staged.begin(), plan.staged.end());
  for (const Copy& copy : all) SWARM_RETURN_IF_ERROR(CheckUnlocked(tx, NameOf(copy)));
  for (const Copy& copy : all) {
    Copy stored = GetCopy(tx, NameOf(copy), copy.node_id()).value_or(copy);
    stored.set_operation(operation);
    SWARM_RETURN_IF_ERROR(PutCopy(tx, stored));
  }
  return plan;
}

std::string NodeOfOtherVolumes(const Reader& store, const Copy& copy) {
  for (const TaskPtr& task : WaitingUsers(store, copy)) {
    for (const Copy& other : OwnCopies(store, *task)) {
      if (other.node_id() != copy.node_id() && StateOfNode(store, other.node_id()) == Copy::READY)
        return other.node_id();
    }
  }
  return "";
}

Result<Copy> TargetLike(const Reader& store, const Copy& model, const pb::Node& node,
                        const Services& services) {
  Copy target = NewCopy(NameOf(model), node, Copy::SET_ASIDE);
  target.set_stack(model.stack());
  NodeVolume& volume = *target.mutable_volume();
  volume.set_kind(model.volume().kind());
  *volume.mutable_labels() = model.volume().labels();
  if (model.volume().has_slot()) *volume.mutable_slot() = model.volume().slot();
  if (!services.empty()) {
    const pb::ServiceSpec& spec = services.begin()->second->spec();
    volume.set_executor(constraint::ExecutorNeed(spec.task(), &spec.annotations()).name());
  }
  SWARM_RETURN_IF_ERROR(Cannot("write", target, WhyUnreachable(store, target)));
  return target;
}

std::string WhyImmovable(const Reader& store, const Copy& copy) {
  if (!IsCurrent(copy)) return "it is retained";
  const NodeVolume& volume = copy.volume();
  if (!volume.options().empty() || (!volume.driver().empty() && volume.driver() != "local")) {
    return "its driver or its options decide where its data is stored";
  }
  if (volume.executor() == "docker" && volume.path().empty())
    return "its engine is on another machine";
  for (const Copy::Claim& claim : copy.claims()) {
    if (claim.global() && FindService(store, claim.service())) {
      return "the global service " + claim.service() + " has a copy on each node";
    }
  }
  if (IsFolder(copy)) return "it is a folder of the machine; " + FolderToVolumeHint(copy);
  return WhyUnreadable(store, copy);
}

std::string FolderToVolumeHint(const Copy& folder) {
  return "copy the folder into a new volume, which can be moved, and mount that volume (`swarmctl "
         "volume copy " +
         NameOf(folder) + " " + NewNameBeside(folder) + " --from " + folder.hostname() +
         " --stop`)";
}

std::optional<Copy> SpareCopy(const Reader& store, const Copy& lost) {
  Copies others = RankedCopies(store, NameOf(lost));
  std::erase_if(others, [&lost](const Copy& copy) { return copy.node_id() == lost.node_id(); });
  const bool is_spare = others.size() == 1 && RankOf(others[0]) == Rank::kNobody &&
                        others[0].state() == Copy::PRESENT;
  return is_spare && !IsFolder(lost) ? std::optional(others[0]) : std::nullopt;
}

Result<Plan> BeginCreate(Transaction& tx, const api::CreateLocalVolumeRequest& request) {
  SWARM_RETURN_IF_ERROR(CheckName(request.name()));
  if (request.ByteSizeLong() > kMaxCreateBytes) {
    return Status(Code::kInvalidArgument, "a volume's options and labels must not exceed 4 KiB");
  }
  const Copies existing = RankedCopies(tx, request.name());
  if (request.node_id().empty() && !existing.empty()) {
    return CheckAbsent(tx, existing.front(), "--node NODE makes a separate copy on another node");
  }
  Copy model;
  model.mutable_volume()->set_name(request.name());
  *model.mutable_volume()->mutable_labels() = request.labels();
  const Services services = ServiceUsers(tx).Of(model);
  SWARM_ASSIGN_OR_RETURN(const NodePtr node, ChooseNode(tx, request.node_id(), services, {model}));
  SWARM_ASSIGN_OR_RETURN(const Copy target, TargetLike(tx, model, *node, services));
  SWARM_RETURN_IF_ERROR(CheckAbsent(tx, target, "choose another name"));
  SWARM_ASSIGN_OR_RETURN(Plan plan, Lock(tx, {.targets = {target}}, "created"));
  // Add the options only after Lock has stored the record, because they may contain a password. The
  // store gets them only in the form that the node reports.
  *plan.targets.front().mutable_volume()->mutable_options() = request.options();
  return plan;
}

Result<Plan> BeginRemove(Transaction& tx, const api::LocalVolumeRequest& request) {
  SWARM_ASSIGN_OR_RETURN(const Copy copy, ChooseCopy(tx, request.name(), request.node_id(), false));
  if (const std::string why = WhyUnreachable(tx, copy); !why.empty()) {
    return Cannot("remove", copy, why + "\nhint: " + CommandFor("forget", copy) + " abandons it");
  }
  SWARM_RETURN_IF_ERROR(CheckNoStoppedUser(tx, copy));
  SWARM_RETURN_IF_ERROR(CheckUnused(copy, UsersOf(tx, copy), kScaleHint));
  SWARM_RETURN_IF_ERROR(CheckUnused(copy, WaitingUsers(tx, copy), kScaleHint));
  return Lock(tx, {.sources = {copy}}, "removed");
}

Result<Plan> Forget(Transaction& tx, const api::LocalVolumeRequest& request, WallTime now) {
  SWARM_ASSIGN_OR_RETURN(Copy copy, ChooseCopy(tx, request.name(), request.node_id(), true));
  SWARM_RETURN_IF_ERROR(CheckUnlocked(tx, request.name()));
  SWARM_RETURN_IF_ERROR(GiveUpKeptUsers(tx, copy));
  // Replace the tasks that have not started, because their assignments expect the lost data.
  if (IsLost(tx, copy)) SWARM_RETURN_IF_ERROR(StopUsers(tx, copy, now, pb::STARTING));
  auto users = UsersOf(tx, copy);
  std::erase_if(users, [](const TaskPtr& task) { return !IsWanted(*task); });
  // A folder can be given up at any time, since it may be shared by means that we do not know.
  if (copy.volume().kind() != NodeVolume::FOLDER) {
    SWARM_RETURN_IF_ERROR(CheckUnused(copy, users, kScaleHint));
    // Data that a service could not reach must be given up before it can start elsewhere.
    if (StateOfNode(tx, copy.node_id()) < Copy::DRAINED && !IsLost(tx, copy))
      SWARM_RETURN_IF_ERROR(CheckNoStoppedUser(tx, copy));
  }
  if (auto spare = SpareCopy(tx, copy); spare && RankOf(copy) == Rank::kService) {
    *spare->mutable_claims() = copy.claims();
    SWARM_RETURN_IF_ERROR(PutCopy(tx, *spare));
  }
  copy.set_state(Copy::SET_ASIDE);
  copy.clear_claims();
  // Keep the record. Otherwise the node's next list would make the copy current again.
  SWARM_RETURN_IF_ERROR(ServesVolumes(*NodeOf(tx, copy)) ? PutCopy(tx, copy)
                                                         : RetireCopy(tx, copy));
  return Plan{.sources = {copy}, .locked = false};
}

Result<Plan> BeginExport(Transaction& tx, const api::ExportLocalVolumeRequest& request,
                         WallTime now) {
  SWARM_ASSIGN_OR_RETURN(const Copy copy, ChooseCopy(tx, request.name(), request.node_id(), true));
  SWARM_RETURN_IF_ERROR(Cannot("export", copy, WhyUnreadable(tx, copy)));
  const std::string in_use = InUseText(copy, UsersOf(tx, copy));
  // Lock an unused volume too, because a task that started during the export could spoil the
  // archive.
  if (request.stop() || in_use.empty()) {
    SWARM_RETURN_IF_ERROR(StopUsers(tx, copy, now));
    return Lock(tx, {.sources = {copy}}, "exported");
  }
  SWARM_RETURN_IF_ERROR(CheckUnlocked(tx, request.name()));
  return Plan{.sources = {copy}, .locked = false, .in_use = in_use};
}

Result<Plan> BeginInspection(Transaction& tx, const api::InspectCopiedVolumeRequest& request) {
  SWARM_ASSIGN_OR_RETURN(const Copy copy, ChooseCopy(tx, request.name(), request.node_id(), true));
  SWARM_RETURN_IF_ERROR(Cannot("read", copy, WhyUnreadable(tx, copy)));
  return Plan{.sources = {copy}, .locked = false};
}

Result<Plan> BeginImport(Transaction& tx, const api::ImportLocalVolumeRequest& request,
                         WallTime now) {
  SWARM_RETURN_IF_ERROR(CheckName(request.name()));
  const Copies copies = RankedCopies(tx, request.name());
  Copy model = copies.empty() ? Copy() : copies.front();
  model.mutable_volume()->set_name(request.name());
  const auto runs_tasks = [&tx](const Copy& copy) {
    return StateOfNode(tx, copy.node_id()) < Copy::DRAINED;
  };
  // The copies to which tasks would go, although their nodes cannot give them the data.
  Copies awaited = copies;
  std::erase_if(awaited, [&](const Copy& copy) {
    return RankOf(copy) != RankOf(model) || (runs_tasks(copy) && !IsLost(tx, copy));
  });
  std::string wanted = request.node_id();
  // A lost node cannot receive the archive, so naming it selects the copy that the archive
  // replaces.
  if (const auto named = ChooseCopy(tx, request.name(), wanted, true);
      !wanted.empty() && named.ok() && StateOfNode(tx, named->node_id()) >= Copy::DOWN) {
    awaited = {*named};
    if (StateOfNode(tx, wanted) >= Copy::DOWN) wanted.clear();
  }
  if (wanted.empty() && !copies.empty()) {
    const Copies& meant = awaited.empty() ? copies : awaited;
    if (meant.size() > 1) return Ambiguous(meant, "--node");
    wanted =
        runs_tasks(meant.front()) ? meant.front().node_id() : NodeOfOtherVolumes(tx, meant.front());
  }
  const Services services = ServiceUsers(tx).Of(model);
  SWARM_ASSIGN_OR_RETURN(const NodePtr node, ChooseNode(tx, wanted, services, {model}));
  SWARM_ASSIGN_OR_RETURN(const Copy target, TargetLike(tx, model, *node, services));
  const auto there = GetCopy(tx, request.name(), node->id());
  if (!request.stop()) {
    SWARM_RETURN_IF_ERROR(CheckUnused(target, UsersOf(tx, target),
                                      "add --stop --replace to stop its tasks and overwrite it"));
  }
  if (!request.replace() && !(there && IsLost(tx, *there))) {
    SWARM_RETURN_IF_ERROR(CheckAbsent(tx, target, "add --replace to overwrite it"));
  }
  SWARM_RETURN_IF_ERROR(StopUsers(tx, target, now));

  Plan plan{.targets = {target}};
  const bool in_place = there && IsCurrent(*there) && RankOf(*there) == RankOf(model);
  if (!in_place && !awaited.empty()) {
    if (awaited.size() > 1) return Ambiguous(awaited, "--node");
    plan.sources = {awaited.front()};
    plan.warnings = {"this replaces " + Describe(awaited.front()) + ", which is retained"};
  } else if (!in_place && !copies.empty()) {
    plan.warnings = {"this is a separate copy: tasks keep using " + Describe(model)};
  }
  return Lock(tx, std::move(plan), "imported");
}

Result<Plan> BeginMove(Transaction& tx, const api::MoveLocalVolumeRequest& request,
                       const std::set<std::string>& full) {
  SWARM_ASSIGN_OR_RETURN(const Copy first,
                         ChooseCopy(tx, request.name(), request.node_id(), true, "--from"));
  SWARM_RETURN_IF_ERROR(Cannot("move", first, WhyImmovable(tx, first)));
  SWARM_RETURN_IF_ERROR(CheckUnlocked(tx, request.name()));
  if (first.node_id() == request.target_node_id()) {
    return Cannot("move", first, "it is there already");
  }
  Plan plan;
  plan.sources = WithCompanions(tx, first, &plan.warnings);
  if (plan.sources.size() > kMaxMovedTogether) {
    return Cannot("move", first,
                  "its tasks use more than 64 volumes together\nhint: remove their services first");
  }
  const ServiceUsers users(tx);
  Services services;
  for (const Copy& source : plan.sources) {
    if (const std::string why = WhyImmovable(tx, source); !why.empty()) {
      return Cannot("move", first, "its tasks also use " + Describe(source) + ", and " + why);
    }
    for (const auto& [name, service] : users.Of(source)) {
      if (IsClaimedBy(source, name)) services[name] = service;
    }
  }
  const std::string wanted =
      request.target_node_id().empty() ? NodeOfOtherVolumes(tx, first) : request.target_node_id();
  plan.has_free_choice = wanted.empty();
  SWARM_ASSIGN_OR_RETURN(const NodePtr node, ChooseNode(tx, wanted, services, plan.sources, full));
  if (const Copy::NodeState state = StateOfNode(tx, node->id()); state != Copy::READY) {
    return Cannot("move", first, "node " + HostnameOf(*node) + " " + StateText(state));
  }
  for (const auto& [name, service] : services) {
    if (Allows(service->spec().task(), *node)) continue;
    plan.warnings.push_back(name + " waits until its constraints allow node " + HostnameOf(*node));
  }
  for (const Copy& source : plan.sources) {
    SWARM_ASSIGN_OR_RETURN(Copy target, TargetLike(tx, source, *node, users.Of(source)));
    SWARM_RETURN_IF_ERROR(CheckAbsent(tx, target, CommandFor("rm", target) + " deletes that copy"));
    plan.targets.push_back(std::move(target));
  }
  return Lock(tx, std::move(plan), "moved");
}

Result<Plan> BeginCopy(Transaction& tx, const api::CopyLocalVolumeRequest& request, WallTime now) {
  const std::string& name = request.target_name();
  SWARM_RETURN_IF_ERROR(CheckName(name));
  SWARM_ASSIGN_OR_RETURN(const Copy source, SourceOfCopying(tx, request));
  SWARM_RETURN_IF_ERROR(Cannot("copy", source, WhyUnreadable(tx, source)));
  if (request.replace() && !IsCurrent(source) && NameOf(source).contains(kReplacedPart)) {
    return Cannot("copy", source,
                  "it contains only one path of its volume, so the other files would be lost"
                  "\nhint: `swarmctl volume export " +
                      NameOf(source) + " FILE` exports its files");
  }
  Copies existing = RankedCopies(tx, name);
  const auto is_beside = [&source](const Copy& copy) { return copy.node_id() == source.node_id(); };
  if (name == NameOf(source)) std::erase_if(existing, is_beside);
  if (name == NameOf(source) && existing.empty()) return MakeCurrentAgain(tx, source);
  if (existing.size() > 1 && std::ranges::any_of(existing, is_beside))
    std::erase_if(existing, std::not_fn(is_beside));
  if (existing.size() > 1) {
    return Refused(
        "several other nodes have a volume " + name +
        "\nhint: use `swarmctl volume export`, and `swarmctl volume import` with --node");
  }
  Copy model =
      existing.empty() ? NewCopy(name, *NodeOf(tx, source), Copy::PRESENT) : existing.front();
  if (existing.empty() && name.starts_with(source.stack() + "_")) model.set_stack(source.stack());
  SWARM_ASSIGN_OR_RETURN(Copy target,
                         TargetLike(tx, model, *NodeOf(tx, model), ServiceUsers(tx).Of(model)));
  if (target.volume().executor().empty() && is_beside(target))
    target.mutable_volume()->set_executor(source.volume().executor());
  if (!request.replace())
    SWARM_RETURN_IF_ERROR(CheckAbsent(tx, target, "add --replace to overwrite it"));
  if (name != NameOf(source)) InheritOrigins(source, now, &target);
  Plan plan{.sources = {source}, .targets = {target}, .keeps_sources = true};
  if (std::ranges::any_of(UsersOf(tx, source),
                          [](const TaskPtr& task) { return IsWanted(*task); })) {
    plan.warnings = {"the tasks of " + Describe(source) +
                     " restart on that volume, and their later writes do not reach " + name +
                     "; to avoid that, scale their service to 0 first"};
  }
  for (const Copy& copy : {source, target}) {
    auto users = UsersOf(tx, copy);
    std::erase_if(users,
                  [&request](const TaskPtr& task) { return request.stop() || !IsWanted(*task); });
    SWARM_RETURN_IF_ERROR(CheckUnused(copy, users, "add --stop to stop its tasks meanwhile"));
    SWARM_RETURN_IF_ERROR(StopUsers(tx, copy, now));
  }
  return Lock(tx, std::move(plan), "copied");
}

Status Switch(Transaction& tx, const Plan& plan, WallTime now) {
  for (std::size_t i = 0; i < plan.targets.size(); ++i) {
    const Copy& written = plan.targets[i];
    Copy target = GetCopy(tx, NameOf(written), written.node_id()).value_or(written);
    target.clear_volume();
    target.clear_recreated_index();
    target.clear_expires_at();
    target.clear_partly_restored();
    SetTimestamp(now, target.mutable_refilled_at());
    if (!written.origins().empty()) *target.mutable_origins() = written.origins();
    SetReported(written.volume(), &target);
    target.set_state(Copy::PRESENT);
    auto source = i < plan.sources.size() && !plan.keeps_sources
                      ? GetCopy(tx, NameOf(written), plan.sources[i].node_id())
                      : std::nullopt;
    if (source) {
      SWARM_RETURN_IF_ERROR(GiveUpKeptUsers(tx, *source));
      *target.mutable_origins() = source->origins();
      if (source->operation() == "moved") {
        target.set_partly_restored(source->partly_restored());
        target.clear_refilled_at();
        if (source->has_refilled_at()) *target.mutable_refilled_at() = source->refilled_at();
        SWARM_RETURN_IF_ERROR(CheckUnused(*source, UsersOf(tx, *source), kScaleHint));
      }
      for (const Copy::Claim& claim : target.claims()) {
        if (!FindClaim(*source, claim.service())) *source->add_claims() = claim;
      }
      *target.mutable_claims() = source->claims();
      source->clear_claims();
      source->set_state(Copy::SET_ASIDE);
      const bool gone = StateOfNode(tx, source->node_id()) == Copy::REMOVED;
      SWARM_RETURN_IF_ERROR(gone ? RetireCopy(tx, *source) : PutCopy(tx, *source));
    }
    SWARM_RETURN_IF_ERROR(PutCopy(tx, target));
  }
  return Status::Ok();
}

Status Unlock(Transaction& tx, const Copy& locked) {
  auto copy = GetCopy(tx, NameOf(locked), locked.node_id());
  if (!copy) return Status::Ok();
  copy->clear_operation();
  return PutCopy(tx, *copy);
}

}  // namespace swarm::local_volumes
