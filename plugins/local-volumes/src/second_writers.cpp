#include "second_writers.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <utility>

#include "claims.h"
#include "conditions/task_notes.h"
#include "conditions/task_status.h"
#include "model/service.h"
#include "slots/handover.h"
#include "slots/standbys.h"
#include "swarm/times.h"
#include "volumes/expectation.h"
#include "volumes/lenient_writers.h"

namespace swarm::local_volumes {
namespace {

const pb::ContainerSpec& ContainerOf(const ServicePtr& service) {
  return service->spec().task().container();
}

bool MayShare(const Overlap& overlap) {
  return model::Of(*overlap.service).SharesData() || model::Of(*overlap.other).SharesData();
}

volumes::Writer WriterOf(const Reader& store, const ServicePtr& service) {
  return {service->spec().annotations(), ContainerOf(service),
          !volumes::IsLenientWriter(store, service->id(), ContainerOf(service))};
}

volumes::DatabaseUse DatabaseUseIn(const Reader& store, const std::string& name) {
  volumes::DatabaseUse most;
  for (const Copy& copy : RankedCopies(store, name))
    most = std::max(most, volumes::DatabaseUseOf(ProbeOf(copy)));
  return most;
}

// Returns the strongest sign of a database in the data that `service` writes and `other` does not.
volumes::DatabaseUse OwnDatabase(const Reader& store, const pb::Service& service,
                                 const pb::Service& other) {
  const auto theirs = CommonDataOf(other);
  volumes::DatabaseUse most;
  for (const auto& [key, data] : CommonDataOf(service)) {
    if (!theirs.contains(key)) most = std::max(most, DatabaseUseIn(store, data.name));
  }
  return most;
}

bool IsSecondWriter(const Reader& store, const ServicePtr& service, const ServicePtr& other,
                    volumes::DatabaseUse common) {
  return common && volumes::IsSecondWriter(WriterOf(store, service), WriterOf(store, other), common,
                                           OwnDatabase(store, *service, *other),
                                           OwnDatabase(store, *other, *service));
}

bool HasOwnCommand(const pb::ContainerSpec& container) {
  return !container.command().empty() ||
         (!container.args().empty() && !container.args(0).starts_with('-'));
}

// Returns whether any node suits both services. Otherwise each service has its own copy.
bool MayShareNode(const Reader& store, const pb::Service& a, const pb::Service& b) {
  return std::ranges::any_of(store.Find<pb::Node>(By::All()).value(), [&](const NodePtr& node) {
    return Allows(a.spec().task(), *node) && Allows(b.spec().task(), *node);
  });
}

// Returns whether the service's Compose file declares the volume, so that it is not external.
bool Declares(const ServicePtr& service, const std::string& volume) {
  return std::ranges::any_of(model::Of(*service).Mounts(), [&volume](const model::Mount& mount) {
    return mount.source() == volume && mount.declaring_stack() != nullptr;
  });
}

std::string ComposeKeyOf(const pb::Service& service) {
  const std::string prefix = model::StackOf(service) + "_";
  return ServiceName(service).substr(ServiceName(service).starts_with(prefix) ? prefix.size() : 0);
}

// Returns whether the service seems to replace the other service. The less is known about the
// user's intent, the more alike the two must be.
bool TakesPlaceOfOther(const Reader& store, const Overlap& overlap, Intent intent) {
  const auto& [service, other, data, same_target] = overlap;
  if (intent == Intent::kInSameFiles || model::Of(*service).IsJob() || model::Of(*other).IsJob() ||
      MayShare(overlap) || model::Of(*service).IsDisposable() || model::StackOf(*service).empty() ||
      model::StackOf(*other).empty()) {
    return false;
  }
  if (AreTwoServers(store, overlap)) return true;
  const pb::ContainerSpec& a = ContainerOf(service);
  const pb::ContainerSpec& b = ContainerOf(other);
  const bool same_image = HaveSameImage(*service, *other);
  const bool same_program = volumes::ProgramOf(a) == volumes::ProgramOf(b);
  if (intent == Intent::kLeftOut)
    return same_program || (same_target && (same_image || HasDatabase(store, data.name)));
  const bool is_twin = same_program && same_target && std::ranges::is_permutation(a.env(), b.env());
  if (model::StackOf(*service) == model::StackOf(*other)) {
    // Without their own commands, only the images determine what the two services run.
    return is_twin || (same_target && !HasOwnCommand(a) && !HasOwnCommand(b) &&
                       DatabaseUseIn(store, data.name) >= FolderProbe::TOP_LEVEL);
  }
  const bool is_renamed = is_twin || (same_image && ComposeKeyOf(*service) == ComposeKeyOf(*other));
  if (!data.name.starts_with('/')) return is_renamed && Declares(service, data.name);
  // Several stacks may well write to /var/log, or to a share.
  const bool is_own = std::ranges::any_of(RankedCopies(store, data.name), [](const Copy& copy) {
    return !copy.volume().preexisting();
  });
  return is_twin || (is_renamed && is_own);
}

// Returns whether any task of the service was assigned to a node. If none was, the service was
// probably created a moment ago by the same deployment.
bool HasHadNode(const Reader& store, const pb::Service& service) {
  return std::ranges::any_of(TasksOf(store, By::Service(service.id())), [](const TaskPtr& task) {
    return task->status.state >= pb::ASSIGNED;
  });
}

bool MayStillWrite(const Reader& store, const TaskPtr& task) {
  return task && IsOnNode(*task) && StateOfNode(store, task->node_id) < Copy::DOWN;
}

// Returns whether the task is kept on an unreachable node, whose machine may still write to the
// share. An operator who knows that the machine is off drains the node.
bool IsOnUnreachableNode(const Reader& store, const Task& task) {
  const NodePtr node = store.Get<pb::Node>(task.node_id);
  return IsOnNode(task) && task.status.state >= pb::STARTING && node && slots::KeepsTasks(*node) &&
         node->spec().availability() != pb::NodeSpec::DRAIN;
}

// Returns a task that writes to the share, and beside which `task` must not start, or null.
TaskPtr WriterOfShare(const Reader& store, const Ties& ties, const Task& task,
                      const VolumeMount& mount) {
  for (auto [at, end] = ties.ending.equal_range(mount.name); at != end; ++at) {
    if (TaskPtr ending = store.GetTask(at->second); MayStillWrite(store, ending)) return ending;
  }
  const ServicePtr service = store.Get<pb::Service>(task.service_id);
  if (mount.templated()) return nullptr;
  volumes::DatabaseUse use = DatabaseUseIn(store, mount.name);
  for (const auto& [node, probe] : ties.ProbesOf(mount.name))
    use = std::max(use, volumes::DatabaseUseOf(probe));
  std::vector<ServicePtr> others = PossibleWriters(store, service);
  others.push_back(service);
  for (const ServicePtr& other : others) {
    if (!CommonDataOf(*other).contains(mount.name)) continue;
    if (!model::Of(*service).IsExclusive() && !model::Of(*other).IsExclusive() &&
        !IsSecondWriter(store, service, other, use))
      continue;
    for (const TaskPtr& writer : TasksOf(store, By::Service(other->id()))) {
      if (writer->id != task.id &&
          (MayStillWrite(store, writer) || IsOnUnreachableNode(store, *writer)))
        return writer;
    }
  }
  return nullptr;
}

// Returns whether the first replica on an empty share may be creating a database that no probe
// shows yet.
bool MayBeCreating(const Reader& store, const Ties& ties, const Task& task,
                   const VolumeMount& mount) {
  constexpr Duration kCreation = std::chrono::seconds(2);
  const auto has_files = [](const auto& probe) { return probe.second.has_files(); };
  if (!mount.is_folder() || mount.templated() || task.slot == 0 ||
      std::ranges::any_of(ties.ProbesOf(mount.name), has_files))
    return false;
  bool is_young = false;
  bool has_run = false;
  (void)store.FindTasks(By::Service(task.service_id), [&](const TaskPtr& other) {
    has_run = IsTerminal(other->status.state) ||
              (other->status.state >= pb::STARTING &&
               ToWallTime(other->updated_at) + kCreation < ties.asked_at);
    is_young = is_young || (MayStillWrite(store, other) && other->status.err.empty());
    return !has_run;
  });
  return is_young && !has_run;
}

// Returns whether `next` takes over the slot of `old`. The tasks' ages are not enough to decide. If
// the old version keeps crashing, each of its restarts is a newer task than `next`, which has not
// started yet.
bool Replaces(const Reader& store, const Task& next, const Task& old) {
  const TaskPtr predecessor = slots::PredecessorOf(next, store);
  if (predecessor && predecessor->id == old.id && old.created_at <= next.created_at) return true;
  const ServicePtr service = store.Get<pb::Service>(next.service_id);
  return service && service->spec().has_replicated() && old.service_id == next.service_id &&
         old.slot == next.slot && IsWanted(old) && !slots::IsStandby(old) &&
         !slots::IsStandby(next) && next.spec_version == service->spec_version().index() &&
         old.spec_version != next.spec_version;
}

bool IsOnShare(const Ties& ties, const VolumeMount& mount) {
  if (!mount.is_folder()) return !mount.binds_to_node;
  const NodeProbes& probes = ties.ProbesOf(mount.name);
  return probes.size() > 1 &&
         (volumes::SeeSameFiles(probes.begin()->second, probes.rbegin()->second) ||
          std::ranges::any_of(probes, [](const auto& probe) { return probe.second.shared(); }));
}

}  // namespace

std::map<std::string, volumes::WrittenData> CommonDataOf(const pb::Service& service) {
  auto written = volumes::WrittenDataOf(service.spec().task().container());
  std::erase_if(written, [](const auto& data) { return data.first.contains("{{"); });
  return written;
}

std::vector<Overlap> NewOverlaps(const Reader& store, const ServicePtr& service,
                                 const pb::ServiceSpec* before,
                                 const std::vector<ServicePtr>& others) {
  auto written = CommonDataOf(*service);
  if (before != nullptr && HasTasks(*before)) {
    for (const auto& [key, data] : volumes::WrittenDataOf(before->task().container()))
      written.erase(key);
  }
  std::vector<Overlap> out;
  if (written.empty() || !HasTasks(service->spec())) return out;
  for (const ServicePtr& other : others) {
    if (ServiceName(*other) == ServiceName(*service) || !HasTasks(other->spec())) continue;
    for (const auto& [key, theirs] : CommonDataOf(*other)) {
      const auto own = written.find(key);
      if (own == written.end() || !MayShareNode(store, *service, *other)) continue;
      out.push_back({service, other, own->second, own->second.target == theirs.target});
    }
  }
  return out;
}

std::vector<ServicePtr> PossibleWriters(const Reader& store, const ServicePtr& service) {
  if (CommonDataOf(*service).empty()) return {};
  std::vector<ServicePtr> out = ServicesOfStack(store, model::StackOf(*service));
  for (const Copy& copy : RelatedCopies(store, service)) {
    for (const Copy::Claim& claim : copy.claims()) {
      ServicePtr other = FindService(store, claim.service());
      if (other && std::ranges::count(out, other) == 0) out.push_back(std::move(other));
    }
  }
  return out;
}

bool HaveSameImage(const pb::Service& a, const pb::Service& b) {
  return volumes::ImageFamily(a.spec().task().container().image()) ==
         volumes::ImageFamily(b.spec().task().container().image());
}

bool HasDatabase(const Reader& store, const std::string& name) {
  return std::ranges::any_of(RankedCopies(store, name),
                             [](const Copy& copy) { return ProbeOf(copy).database(); });
}

bool AreTwoServers(const Reader& store, const Overlap& overlap) {
  return IsSecondWriter(store, overlap.service, overlap.other,
                        DatabaseUseIn(store, overlap.data.name));
}

bool MustStopOtherFirst(const Reader& store, const Overlap& overlap) {
  return (overlap.same_target && !model::Of(*overlap.service).IsJob() && !MayShare(overlap)) ||
         !WhyRefused(store, overlap, Intent::kLeftOut).empty();
}

std::string WhyRefused(const Reader& store, const Overlap& overlap, Intent intent) {
  const std::string& other = ServiceName(*overlap.other);
  const std::string stack = model::StackOf(*overlap.other);
  const std::string both =
      "it would write to " + volumes::DescribeData(overlap.data.name) + " beside service " + other;
  const bool in_stack =
      !stack.empty() && stack == model::StackOf(*overlap.service) && intent != Intent::kInSameFiles;
  const std::string replacement_hint =
      std::string("\nhint: if it replaces that service, ") +
      (in_stack ? "deploy with --prune" : "first run `swarmctl service remove " + other + "`");
  // A second stack is often a copy of the first, such as one for staging.
  std::string own_data;
  if (stack != model::StackOf(*overlap.service)) {
    own_data = std::string("\nhint: if it should have its own data, mount another ") +
               (overlap.data.name.starts_with('/') ? "folder" : "volume");
  }
  if (model::Of(*overlap.service).IsExclusive() || model::Of(*overlap.other).IsExclusive()) {
    const std::string forbidden = both + ", which the label swarm.volumes=exclusive forbids";
    if (own_data.empty() &&
        model::Of(*overlap.service).IsJob() != model::Of(*overlap.other).IsJob()) {
      return forbidden +
             "\nhint: a job cannot write while the server runs; run a migration in the server's "
             "own command instead, as in `sh -c 'migrate && exec serve'`. If the job only reads, "
             "mount the data read-only";
    }
    return forbidden + own_data + replacement_hint +
           "; otherwise mount it read-only in one of them";
  }
  if (!TakesPlaceOfOther(store, overlap, intent)) return "";
  const bool is_other_database = !own_data.empty() && AreTwoServers(store, overlap);
  return both +
         (is_other_database
              ? ", but only the services of one stack may share a database"
                "\nhint: if it only reads the files, as a backup does, mount them read-only"
              : ", which it seems to replace") +
         own_data + replacement_hint +
         "; the data stays. If both should write, add swarm.volumes=shared to deploy.labels";
}

std::string ForeignWriterRefusal(const Reader& store, const Ties& ties, const ServicePtr& service) {
  auto written = CommonDataOf(*service);
  // Skip the data that the stored service already writes, so that it blocks no deployment. A task
  // with such data waits on its node instead.
  if (const ServicePtr stored = store.Get<pb::Service>(service->id())) {
    for (const auto& [key, data] : CommonDataOf(*stored)) written.erase(key);
  }
  const volumes::Writer next(service->spec().annotations(), ContainerOf(service), true);
  for (const auto& [key, data] : written) {
    NodeProbes probes = ties.ProbesOf(data.name);
    for (const Copy& copy : RankedCopies(store, data.name)) {
      if (!IsFolder(copy)) probes[copy.node_id()] = ProbeOf(copy);
    }
    for (const auto& [node_id, probe] : probes) {
      const NodePtr node = store.Get<pb::Node>(node_id);
      if (!CanBeAsked(node.get()) || !Allows(service->spec().task(), *node)) continue;
      for (const FolderProbe::ForeignWriter& foreign : probe.foreign_writers()) {
        if (!foreign.confirmed() ||
            !volumes::MustAwait(next, foreign, volumes::DatabaseUseOf(probe),
                                OwnDatabase(store, *service, {})))
          continue;
        return volumes::DescribeData(data.name) + " on node " + HostnameOf(*node) +
               " is in use by " + volumes::Describe(foreign) +
               "\nhint: " + volumes::HowToStop(foreign) + " on " + HostnameOf(*node) +
               ", and deploy again; the data stays. If both should write, add swarm.volumes=shared "
               "to deploy.labels";
      }
    }
  }
  return "";
}

void MarkStrictWriter(const Reader& store, Task* task) {
  const pb::ContainerSpec& container = task->spec->container();
  if (volumes::WrittenDataOf(container).empty() ||
      volumes::IsLenientWriter(store, task->service_id, container))
    return;
  conditions::MarkStrictWriter(task);
}

Status CheckNoSecondWriter(const Reader& store, const TieCache& cache, const pb::ServiceSpec& spec,
                           const pb::ServiceSpec* before) {
  // Skip the job of `swarmctl run`, because the hints in a refusal would not apply to it. The job's
  // node still checks for a second writer.
  if (!HasVolumeMounts(spec.task()) || model::Of(spec).IsOneOff()) return Status::Ok();
  const ServicePtr service = ServiceWith(spec, "");
  const std::array plans = {cache.DeploymentOf(model::StackOf(*service), false),
                            cache.DeploymentOf(model::StackOf(*service), true)};
  for (const Overlap& overlap :
       NewOverlaps(store, service, before, PossibleWriters(store, service))) {
    // Skip the check if both services were in a data plan, which swarmctl requests before a
    // deployment (data_plan.h). That plan was checked with the version that the other service is
    // about to get.
    const bool planned = std::ranges::any_of(plans, [&](const TieCache::PlannedDeployment& plan) {
      const ServicePtr own = plan.Find(ServiceName(*service));
      return own && plan.Find(ServiceName(*overlap.other)) &&
             CommonDataOf(*own) == CommonDataOf(*service);
    });
    // A path without a record may be a file, such as /etc/timezone. Only a data plan probes the
    // nodes to find out.
    const bool is_data =
        !overlap.data.name.starts_with('/') || !RankedCopies(store, overlap.data.name).empty();
    if (planned || !is_data) continue;
    const std::string why =
        WhyRefused(store, overlap,
                   HasHadNode(store, *overlap.other) ? Intent::kUnknown : Intent::kInSameFiles);
    if (!why.empty())
      return {Code::kInvalidArgument, "service " + ServiceName(*service) + ": " + why};
  }
  return Status::Ok();
}

void AwaitWritersOfShares(const Reader& store, const Ties& ties, const Task& task,
                          const std::vector<VolumeMount>& mounts, constraint::Affinity* affinity) {
  if (!task.node_id.empty() || model::Of(task).SharesData()) return;
  for (const VolumeMount& mount : mounts) {
    if (!mount.writable() || !IsOnShare(ties, mount)) continue;
    const TaskPtr writer = WriterOfShare(store, ties, task, mount);
    if (!writer) {
      affinity->pending = affinity->pending || MayBeCreating(store, ties, task, mount);
      continue;
    }
    // On the writer's node, the task can pull its image while it waits.
    const bool joins = IsWanted(*writer) && StateOfNode(store, writer->node_id) == Copy::READY &&
                       (!affinity->required || affinity->Has(writer->node_id));
    const bool unreachable = IsOnUnreachableNode(store, *writer);
    *affinity = {
        {},
        true,
        conditions::WriterWaitText(mount.name, writer->id, SlotName(*writer), unreachable)};
    if (unreachable) {
      affinity->reason += ": if that machine is off, run `swarmctl node drain " +
                          HostnameOf(*store.Get<pb::Node>(writer->node_id)) + "`";
    }
    if (joins) affinity->nodes = {writer->node_id};
    return;
  }
}

std::string WrittenByText(const std::string& data, const Task& writer) {
  return conditions::WriterWaitText(data, writer.id, SlotName(writer));
}

bool WaitsForWriter(const Task& task) {
  if (!IsWanted(task) || task.status.state > pb::STARTING) return false;
  const auto wait = conditions::DataWaitOf(task.status.err);
  return wait && !wait->writer_id.empty();
}

Status EndAwaitedPredecessor(Transaction& tx, const std::string& task_id) {
  const TaskPtr task = tx.GetTask(task_id);
  if (!task || !WaitsForWriter(*task)) return Status::Ok();
  const TaskPtr old = tx.GetTask(conditions::DataWaitOf(task->status.err).value().writer_id);
  if (!old || !Replaces(tx, *task, *old) || IsOnUnreachableNode(tx, *old)) return Status::Ok();
  auto stopped = std::make_shared<Task>(*old);
  stopped->desired_state = pb::SHUTDOWN;
  return tx.UpdateTask(std::move(stopped));
}

}  // namespace swarm::local_volumes
