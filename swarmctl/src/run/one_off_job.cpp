#include "run/one_off_job.h"

#include <absl/strings/str_replace.h>

#include <algorithm>
#include <map>
#include <random>
#include <tuple>
#include <utility>

#include "base/encoding.h"
#include "conditions/node_report.h"
#include "kit/caller.h"
#include "manager/adapter.h"
#include "manager/resolve.h"
#include "model/service.h"
#include "stacks/cluster_state.h"
#include "stacks/obstacles.h"
#include "template/expand.h"

namespace swarm::ctl {
namespace {

// These labels say who owns a task and what it may do. Any other label could make a proxy or
// automation act on the job.
bool IsInheritedByOneOff(const std::string& label) {
  if (const option::Declaration* own = option::Find(label)) return own->inherited;
  return label == access::kStackLabel || label == "com.docker.swarm.constraints" ||
         label == "com.docker.swarm.whitelists";
}

void KeepInheritedLabels(option::Labels* labels) {
  for (auto label = labels->begin(); label != labels->end();)
    label = IsInheritedByOneOff(label->first) ? std::next(label) : labels->erase(label);
}

// Returns a name such as "web-run-4f1c0a". It truncates `service`, because the job's name may have
// at most 63 characters.
std::string NewRunName(const std::string& service) {
  return service.substr(0, 52) + "-run-" + base::FormatHex(std::random_device()() & 0xffffff, 6);
}

bool MountsByName(const pb::ServiceSpec& spec, const std::string& source) {
  return std::ranges::contains(model::Of(spec).Mounts(), source, &model::Mount::source);
}

Status ListCopiesOf(Client& client, const pb::Service& service, const pb::ServiceSpec& deployed,
                    Replica* replica) {
  const auto listed = ListLocalVolumes(client, {});
  if (IsLacking(listed.status())) return Status::Ok();
  SWARM_RETURN_IF_ERROR(listed.status());
  for (const LocalVolume& copy : listed->volumes()) {
    const NodeVolume& volume = copy.volume();
    // The leader knows only the deployed mounts, so check the others here.
    const bool mounts_now = MountsByName(service.spec(), volume.name());
    const bool mounted_before = MountsByName(deployed, volume.name());
    if (mounted_before && !mounts_now) continue;
    const bool mounts_by_name = mounts_now && !mounted_before;
    const bool uses = mounts_by_name ||
                      std::ranges::count(copy.services(), service.spec().annotations().name()) > 0;
    if (!uses || copy.state() == LocalVolume::SET_ASIDE) continue;
    // A folder that the service only reads, or reaches through a share, does not tie it to a node.
    const bool ties_to_node =
        !volume.probe().shared() &&
        (mounts_by_name || std::ranges::count(copy.claims(), service.spec().annotations().name(),
                                              &LocalVolume::Claim::service) > 0);
    if (volume.kind() == NodeVolume::FOLDER && !ties_to_node) continue;
    if (volume.has_slot()) {
      replica->unshared_paths.insert(volume.slot().target());
    } else if (model::IsOnLocalDisk(volume.driver(), volume.options())) {
      replica->copies.push_back(copy);
    }
  }
  return Status::Ok();
}

enum class Holder : std::uint8_t { kThisService, kOtherService, kJob, kNobody };

// Returns whose data the volume copy holds, and in which slot. Another service's claim takes
// precedence over a job's claim.
std::pair<Holder, std::uint64_t> HolderOf(const LocalVolume& copy, const pb::Service& service) {
  const bool slots_start_at_one = service.spec().has_replicated();
  std::pair<Holder, std::uint64_t> best(Holder::kNobody, slots_start_at_one ? 1 : 0);
  for (const LocalVolume::Claim& claim : copy.claims()) {
    if (claim.slots().empty() && !claim.global()) continue;
    if (claim.service() == service.spec().annotations().name() && !claim.job()) {
      return {Holder::kThisService, claim.slots().empty() ? 0 : std::ranges::min(claim.slots())};
    }
    best.first = std::min(best.first, claim.job() ? Holder::kJob : Holder::kOtherService);
  }
  return best;
}

// Returns the service's tasks. If it is not deployed, returns the tasks of its stack instead.
Result<std::vector<pb::Task>> TasksToRunBeside(Client& client, const pb::Service& service) {
  pb::ListTasksRequest::Filters filters;
  if (service.id().empty()) {
    SWARM_ASSIGN_OR_RETURN(const auto stack, ServicesOf(client, model::StackOf(service)));
    for (const pb::Service& other : stack.services()) {
      if (model::Of(other).Has(option::kProjectNode) && other.spec().replicated().replicas() == 1)
        filters.add_service_ids(other.id());
    }
  } else {
    filters.add_service_ids(service.id());
  }
  if (filters.service_ids().empty()) return std::vector<pb::Task>();
  return ListTasks(client, filters);
}

bool CanRunOneOff(const pb::ServiceSpec& spec, const pb::Node& node) {
  services::ClusterFacts facts;
  facts.nodes = {node};
  return conditions::Has(node.description(), conditions::Ability::kRunsOneOffJobs) &&
         !FindObstacle(spec, facts);
}

bool AcceptsTasks(const pb::Node& node) {
  return node.status().state() == pb::NodeStatus::READY &&
         node.spec().availability() == pb::NodeSpec::ACTIVE;
}

// Returns the node that the service's labels name, where its first deployment is going to put it.
Result<std::optional<pb::Node>> NodeOfLabels(Client& client, const pb::Service& service) {
  const model::Service wanted = model::Of(service);
  const std::string hostname(
      wanted.Get(option::kMachine).value_or(wanted.Value(option::kProjectNode)));
  if (hostname.empty()) return std::optional<pb::Node>();
  auto node = FindNode(client, hostname);
  if (IsUnanswered(node.status())) return node.status();
  if (!node.ok() || !AcceptsTasks(*node) || !CanRunOneOff(service.spec(), *node))
    return std::optional<pb::Node>();
  return std::optional(*std::move(node));
}

// Returns the node to use if no volume copy decides. Bind mounts and network shares have no copies,
// but may exist only where the service runs. A service with the label swarm.project-node prefers
// the node of its Compose project, if that node can run the job.
Result<std::optional<pb::Node>> NodeOfService(Client& client, const pb::Service& service) {
  using Kind = model::Mount::Kind;
  const model::Service wanted = model::Of(service);
  const bool follows_mounts =
      !service.id().empty() && (wanted.HasMount(Kind::kFolder) || wanted.HasMount(Kind::kVolume) ||
                                wanted.HasMount(Kind::kAnonymous));
  if (!follows_mounts && !wanted.Has(option::kProjectNode)) return std::optional<pb::Node>();
  SWARM_ASSIGN_OR_RETURN(auto tasks, TasksToRunBeside(client, service));
  std::ranges::sort(tasks, {}, [](const pb::Task& task) {
    return std::pair(task.status().state() != pb::RUNNING, -task.meta().created_at().seconds());
  });
  std::string unusable;
  for (const pb::Task& task : tasks) {
    if (task.node_id().empty()) continue;
    auto node = FindNode(client, task.node_id());
    if (IsUnanswered(node.status())) return node.status();
    if (!node.ok() || (!follows_mounts && !CanRunOneOff(service.spec(), *node))) continue;
    if (AcceptsTasks(*node)) return std::optional(*std::move(node));
    if (unusable.empty()) unusable = node->description().hostname();
  }
  // With a bind mount, refuse other nodes: their folder of the same name has other data.
  if (unusable.empty() || !wanted.HasMount(Kind::kFolder)) return NodeOfLabels(client, service);
  return Status(Code::kFailedPrecondition,
                "service " + service.spec().annotations().name() + " mounts folders of node " +
                    unusable + ", which does not accept tasks\nhint: see `swarmctl node ls`");
}

// Expands the placeholders with the values of the service and its replica. Placeholders that only
// the node can fill are kept.
Status ExpandAsReplica(const pb::Service& service, const Replica& replica,
                       pb::ContainerSpec* container) {
  pb::Task task;
  task.set_id("{{.Task.ID}}");
  task.set_service_id(service.id());
  task.set_slot(replica.slot);
  *task.mutable_service_annotations() = service.spec().annotations();
  task.set_node_id(replica.node ? replica.node->id() : "{{.Node.ID}}");
  templates::Context context =
      templates::ContextOf(task, replica.node ? &replica.node->description() : nullptr);
  if (!replica.node) {
    context.node = {task.node_id(), "{{.Node.Hostname}}", "{{.Node.Platform.Architecture}}",
                    "{{.Node.Platform.OS}}"};
  }
  SWARM_RETURN_IF_ERROR(templates::ExpandContainer(context, container));
  // The node expands the values again, so escape all other braces, which are plain text by now.
  std::map<std::string, std::string> escapes = {{"{", kEscapedBrace}};
  for (const std::string& kept : {context.task.id, context.node.id, context.node.hostname,
                                  context.node.architecture, context.node.os}) {
    if (kept.starts_with("{{")) escapes[kept] = kept;
  }
  for (std::string& variable : *container->mutable_env()) {
    const std::size_t value = variable.find('=');
    if (variable.find("{{", value) == std::string::npos) continue;
    variable = variable.substr(0, value) + absl::StrReplaceAll(variable.substr(value), escapes);
  }
  return Status::Ok();
}

Status DataUnavailableError(const LocalVolume& copy, const std::string& why) {
  const char* noun = copy.volume().kind() == NodeVolume::FOLDER ? "folder " : "volume ";
  return {Code::kFailedPrecondition, noun + copy.volume().name() + " is on node " +
                                         HostOfCopy(copy) + ", " + why +
                                         "\nhint: see `swarmctl volume ls` and `swarmctl node ls`"};
}

// Fails if the replica's node lacks a volume that has data, because the node would silently create
// an empty volume of that name.
Status CheckNodeHasVolume(const Replica& replica, const std::string& name) {
  const LocalVolume* elsewhere = nullptr;
  for (const LocalVolume& copy : replica.copies) {
    if (copy.volume().name() != name) continue;
    if (copy.node_id() != replica.node->id()) {
      elsewhere = &copy;
    } else {
      return copy.state() == LocalVolume::MISSING
                 ? DataUnavailableError(copy, "which no longer has it")
                 : Status::Ok();
    }
  }
  return elsewhere == nullptr
             ? Status::Ok()
             : DataUnavailableError(*elsewhere, "but the service's other data is on node " +
                                                    replica.node->description().hostname());
}

}  // namespace

Result<Replica> ChooseReplica(Client& client, const pb::Service& service,
                              const pb::ServiceSpec& deployed) {
  Replica replica;
  replica.slot = HolderOf({}, service).second;
  if (!model::Of(service).IsDisposable()) {
    SWARM_RETURN_IF_ERROR(ListCopiesOf(client, service, deployed, &replica));
  }
  if (replica.copies.empty()) {
    SWARM_ASSIGN_OR_RETURN(replica.node, NodeOfService(client, service));
    replica.has_data = model::Of(deployed).HasMount(model::Mount::Kind::kFolder);
    return replica;
  }
  // Prefer the service's own data, then a ready node, then the lowest slot, then the largest copy.
  const LocalVolume& best = *std::ranges::min_element(replica.copies, {}, [&](const auto& copy) {
    const auto [holder, slot] = HolderOf(copy, service);
    return std::tuple(holder, copy.node_state(), slot, ~copy.volume().size().disk_bytes());
  });
  if (best.node_state() != LocalVolume::READY)
    return DataUnavailableError(best, "which does not accept tasks");
  if (best.state() == LocalVolume::MISSING)
    return DataUnavailableError(best, "which no longer has it");
  replica.slot = HolderOf(best, service).second;
  replica.has_data = true;
  SWARM_ASSIGN_OR_RETURN(replica.node, FindNode(client, best.node_id()));
  return replica;
}

Result<pb::ServiceSpec> OneOffJob(const pb::Service& service, const Replica& replica) {
  const pb::ServiceSpec& original = service.spec();
  pb::ServiceSpec job;
  job.mutable_annotations()->set_name(NewRunName(original.annotations().name()));
  auto& labels = *job.mutable_annotations()->mutable_labels();
  labels = original.annotations().labels();
  KeepInheritedLabels(&labels);
  option::kRunOf.Set(&labels, original.annotations().name());
  // With the policy "disposable", the leader does not record the volumes as the job's data. A
  // constraint, added below, places the job on the node that has the data.
  option::kVolumes.Set(&labels, "disposable");
  job.mutable_replicated_job()->set_max_concurrent(1);
  job.mutable_replicated_job()->set_total_completions(1);
  job.mutable_endpoint()->set_mode(pb::EndpointSpec::DNSRR);

  pb::TaskSpec& task = *job.mutable_task() = original.task();
  task.mutable_restart()->Clear();
  task.mutable_restart()->set_condition(pb::RestartPolicy::NONE);
  // The output may be a database dump, which must not end up in a log.
  task.mutable_log_driver()->Clear();
  task.mutable_log_driver()->set_name("none");
  // Drop the reservations: the node with the data may lack the resources for a second replica.
  if (task.resources().has_reservations()) {
    task.mutable_resources()->mutable_reservations()->clear_nano_cpus();
    task.mutable_resources()->mutable_reservations()->clear_memory_bytes();
  }
  pb::Placement& placement = *task.mutable_placement();
  placement.add_constraints(conditions::ConstraintFor(conditions::Ability::kRunsOneOffJobs));
  if (replica.node) placement.add_constraints("node.id==" + replica.node->id());
  // Services of old clients have their networks in the deprecated field.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  if (task.networks().empty()) *task.mutable_networks() = original.networks();
#pragma GCC diagnostic pop
  for (pb::NetworkAttachmentConfig& network : *task.mutable_networks()) {
    network.clear_aliases();
    network.clear_addresses();
  }

  pb::ContainerSpec& container = *task.mutable_container();
  KeepInheritedLabels(container.mutable_labels());
  // Drop the hostname: Docker Engines resolve it in DNS, which would send traffic to the job.
  container.clear_hostname();
  container.mutable_healthcheck()->Clear();
  container.mutable_healthcheck()->add_test("NONE");
  SWARM_RETURN_IF_ERROR(ExpandAsReplica(service, replica, &container));
  for (const model::Mount& mount : model::MountsOf(container)) {
    SWARM_RETURN_IF_ERROR(CheckNodeHasVolume(replica, mount.source()));
  }
  return job;
}

}  // namespace swarm::ctl
