#include "project_node.h"

#include <google/protobuf/wrappers.pb.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <limits>
#include <set>
#include <tuple>
#include <utility>

#include "claims.h"
#include "constraint/eligibility.h"
#include "constraint/platforms.h"
#include "model/service.h"
#include "privileges/allowance.h"
#include "service/validation.h"
#include "swarm/times.h"

namespace swarm::local_volumes {
namespace {

using constraint::Affinity;

// The ID of each project's node, by the stack's name.
constexpr kit::Records<google::protobuf::StringValue> kProjectNodes(
    {.kind = "swarmd.project-node",
     .prefix = "swarmd.project-node.",
     .description = "The nodes of Compose projects",
     .max_count = kit::kNoLimit});

// Returns the node that a label names by hostname. A machine that has joined again has two nodes
// with that hostname, so prefer the more available node.
NodePtr NodeInLabel(const Reader& store, const pb::Service& service,
                    const option::Option<std::string_view>& label) {
  const std::string hostname(model::Of(service).Value(label));
  if (hostname.empty()) return nullptr;
  NodePtr out;
  const auto nodes = store.Find<pb::Node>(By::Name(hostname));
  for (const NodePtr& node : *nodes) {
    if (!Allows(service.spec().task(), *node)) continue;
    if (!out || StateOfNode(store, node->id()) < StateOfNode(store, out->id())) out = node;
  }
  return out;
}

bool IsReady(const Reader& store, const pb::Node& node) {
  return StateOfNode(store, node.id()) == Copy::READY;
}

// Returns whether the service depends on its machine's files, ports, network or devices.
bool UsesMachine(const Reader& store, const ServicePtr& service, bool counts_volumes) {
  const pb::ServiceSpec& spec = service->spec();
  const model::Service user = model::Of(spec);
  const auto is_local = [&](const model::Mount& mount) {
    const bool is_folder = mount.Is(model::Mount::Kind::kFolder);
    // A path of the system, such as a socket, ties even a disposable service to its machine.
    if (!mount.HoldsDataOnNode()) return is_folder;
    return !user.IsDisposable() && (is_folder || counts_volumes);
  };
  const auto is_host_network = [&store](const pb::NetworkAttachmentConfig& use) {
    const auto network = store.Get<pb::Network>(use.target());
    return network && constraint::DriverOf(*network) == "host";
  };
  const auto asked = privileges::ReadLabels(spec);
  return std::ranges::any_of(user.Mounts(), is_local) ||
         std::ranges::any_of(spec.task().networks(), is_host_network) ||
         std::ranges::any_of(user.container().hosts(),
                             [](const auto& line) { return line.starts_with("host-gateway "); }) ||
         user.HasHostPort() ||
         (asked.ok() &&
          (!privileges::AskedOfNode(*asked).empty() || !asked->publish_address.empty()));
}

// The resources that services or tasks take on a node. The sums are doubles, so absurd values
// cannot overflow.
struct Demand {
  void Add(const pb::TaskSpec& task, const pb::EndpointSpec& endpoint) {
    cpus += static_cast<double>(task.resources().reservations().nano_cpus());
    memory += static_cast<double>(task.resources().reservations().memory_bytes());
    for (const pb::PortConfig& port : endpoint.ports()) {
      if (port.publish_mode() == pb::PortConfig::HOST && port.published_port() != 0)
        ports.emplace(port.protocol(), port.published_port());
    }
  }

  double cpus = 0;
  double memory = 0;
  std::set<std::pair<int, std::uint32_t>> ports;
};

// The services of one stack that belong on one node.
class Project {
 public:
  Project(const Reader& store, std::string stack, Group services)
      : store_(store), stack_(std::move(stack)), services_(std::move(services)) {
    std::erase_if(services_, [](const ServicePtr& service) { return !IsInProject(*service); });
  }

  // Returns the service's project, including the services that a deployment has yet to create.
  static Project Of(const Reader& store, const ServicePtr& service, const TieCache& cache) {
    const std::string stack = TieKeyOf(*service);
    if (stack != model::StackOf(*service)) return {store, "", {service}};
    Group all = ServicesOfStack(store, stack);
    for (const ServicePtr& planned : cache.DeploymentOf(stack, false).services) {
      if (!FindService(store, ServiceName(*planned))) all.push_back(planned);
    }
    return {store, stack, std::move(all)};
  }

  // Returns the project's node if the store alone determines it, even if it is down or drained.
  // Returns null for a new project, and for a project whose node was removed.
  NodePtr KnownNode() const {
    const auto record = kProjectNodes.Get(store_, stack_);
    const NodePtr former = record ? store_.Get<pb::Node>(record->value()) : CommonNode();
    if (NodePtr node = NodeWithData(former)) return node;
    if (NodePtr node = FirstNodeInLabel(option::kMachine)) return node;
    // A project with folders does not follow a network's node here. Only asking the nodes (probing)
    // reveals which node has a folder, so ChooseNode decides for such a project.
    const bool has_folders = std::ranges::any_of(services_, [](const ServicePtr& service) {
      return std::ranges::any_of(MountsOf(service), &VolumeMount::is_folder);
    });
    const NodePtr neighbour = has_folders ? nullptr : NodeOfNetwork();
    return neighbour ? neighbour : former;
  }

  // Chooses a node for a project without a known node. Returns null if no node is available.
  NodePtr ChooseNode(const Ties& ties) const {
    Group all = services_;
    for (const ServicePtr& service : services_) {
      const auto group = ties.groups.find(ServiceName(*service));
      if (group == ties.groups.end()) continue;
      std::ranges::copy_if(*group->second, std::back_inserter(all),
                           [](const ServicePtr& other) { return !IsInProject(*other); });
    }
    std::vector<NodePtr> nodes = NodesForServices(store_, ties, all);
    for (const NodePtr& preference : {NodeOfNetwork(), FirstNodeInLabel(option::kProjectNode)})
      KeepIfAny([&preference](
                    const pb::Node& node) { return preference && preference->id() == node.id(); },
                &nodes);
    KeepIfAny([this](const pb::Node& node) { return WhyUnfit(node).empty(); }, &nodes);
    KeepNodesWithTasks(store_, services_, "", &nodes);
    // Choose the node with the fewest tasks. The stack's own tasks are not counted, so that the
    // result is still the node that the data plan named before those tasks existed.
    NodePtr best;
    std::size_t least = std::numeric_limits<std::size_t>::max();
    for (const NodePtr& node : nodes) {
      std::size_t count = 0;
      ForOtherTasks(*node, [&](const Task&) { return ++count < least; });
      if (count < least) std::tie(best, least) = std::pair(node, count);
    }
    return best;
  }

  // Returns the known node, or else chooses a node. Sets `*pending` while the probes for that
  // choice are outstanding.
  NodePtr Node(const pb::Service& service, TieCache& cache, bool* pending) const {
    if (NodePtr known = KnownNode()) return known;
    const auto ties = cache.Find(service);
    *pending = !ties;
    return ties ? ChooseNode(*ties) : nullptr;
  }

  // Returns why the node cannot run the whole project, or "".
  std::string WhyUnfit(const pb::Node& node) const {
    Demand own;
    for (const ServicePtr& service : services_) {
      const pb::ServiceSpec& spec = service->spec();
      if (!HasTasks(spec) || !Allows(spec.task(), node)) continue;
      const constraint::ExecutorNeed need(spec.task(), &spec.annotations());
      if (need.LackOn(node) != constraint::ExecutorNeed::Lack::kNone ||
          (!spec.task().placement().platforms().empty() &&
           !constraint::HasPlatform(spec.task().placement(), node)))
        return "cannot run service " + ServiceName(*service);
      if (!model::Of(*service).IsJob()) own.Add(spec.task(), spec.endpoint());
    }
    if (own.cpus <= 0 && own.memory <= 0 && own.ports.empty()) return "";
    Demand others;
    ForOtherTasks(node, [&](const Task& task) {
      const ServicePtr service = store_.Get<pb::Service>(task.service_id);
      if (service) others.Add(*task.spec, service->spec().endpoint());
      return true;
    });
    const pb::Resources& has = node.description().resources();
    if (own.cpus > 0 && own.cpus + others.cpus > static_cast<double>(has.nano_cpus()))
      return "has too few free CPUs for the reservations";
    if (own.memory > 0 && own.memory + others.memory > static_cast<double>(has.memory_bytes()))
      return "has too little free memory for the reservations";
    for (const auto& port : own.ports) {
      if (others.ports.contains(port))
        return "has port " + std::to_string(port.second) + " in use by another stack";
    }
    return "";
  }

 private:
  void ForOtherTasks(const pb::Node& node, const std::function<bool(const Task&)>& visit) const {
    (void)store_.FindTasks(By::Node(node.id()), [&](const TaskPtr& task) {
      return !IsWanted(*task) || !IsOnNode(*task) || !task->service_annotations ||
             (!stack_.empty() && model::StackOf(*task) == stack_) || visit(*task);
    });
  }

  NodePtr FirstNodeInLabel(const option::Option<std::string_view>& label) const {
    for (const ServicePtr& service : services_) {
      if (NodePtr node = NodeInLabel(store_, *service, label)) return node;
    }
    return nullptr;
  }

  // Returns the node on which all services last ran, for a stack that has no record in
  // kProjectNodes yet.
  NodePtr CommonNode() const {
    std::set<std::string> ids;
    for (const ServicePtr& service : services_) {
      if (const TaskPtr last = LastTaskOfSlot(store_, service->id(), 1)) ids.insert(last->node_id);
    }
    return ids.size() == 1 ? store_.Get<pb::Node>(*ids.begin()) : nullptr;
  }

  // Returns a node that has data of the project, or null. Prefers `former` as long as any of the
  // data is there.
  NodePtr NodeWithData(const NodePtr& former) const {
    NodePtr first;
    for (const ServicePtr& service : services_) {
      for (const VolumeMount& mount : MountsOf(service)) {
        if (!mount.binds_to_node || model::Of(*service).IsDisposable()) continue;
        const Copies copies = RankedCopies(store_, mount.name);
        auto copy = std::ranges::find_if(
            copies, [&](const Copy& one) { return IsClaimedBy(one, ServiceName(*service)); });
        if (copy == copies.end() && !mount.is_folder()) copy = copies.begin();
        if (copy == copies.end() || IsShare(*copy) || ProbeOf(*copy).shared()) continue;
        if (former && former->id() == copy->node_id()) return former;
        if (!first) first = store_.Get<pb::Node>(copy->node_id());
      }
    }
    return first;
  }

  // Returns the node of the project that owns, or first joined, a network that this project joins.
  // A project follows only older projects, so two projects never follow each other.
  NodePtr NodeOfNetwork() const {
    WallTime oldest = WallTime::max();
    std::set<std::string> networks;
    for (const ServicePtr& service : services_) {
      const ServicePtr stored = store_.Get<pb::Service>(service->id());
      if (stored) oldest = std::min(oldest, ToWallTime(stored->meta().created_at()));
      for (const auto& use : service->spec().task().networks()) networks.insert(use.target());
    }
    std::string stack;
    for (const std::string& id : networks) {
      const auto network = store_.Get<pb::Network>(id);
      if (!network || network->spec().annotations().labels().contains(services::kPredefinedLabel))
        continue;
      const std::string owner = model::StackOf(*network);
      if (owner == stack_) continue;
      const auto users = store_.Find<pb::Service>(By::ReferencedNetwork(id));
      for (const ServicePtr& user : *users) {
        const WallTime created = ToWallTime(user->meta().created_at());
        const std::string other = model::StackOf(*user);
        if (created >= oldest || !IsInProject(*user) || other == stack_ ||
            other != TieKeyOf(*user) || (!owner.empty() && other != owner))
          continue;
        oldest = created;
        stack = other;
      }
    }
    if (stack.empty()) return nullptr;
    return Project(store_, stack, ServicesOfStack(store_, stack)).KnownNode();
  }

  const Reader& store_;
  std::string stack_;  // empty for a service without a stack
  Group services_;
};

std::string WaitingForNode(const Reader& store, const pb::Service& service, const pb::Node& node) {
  const Copy::NodeState state = StateOfNode(store, node.id());
  std::string text = "waiting for node " + HostnameOf(node) + ", which " +
                     (state == Copy::READY ? "cannot take the task" : StateText(state)) +
                     ", because the service uses files, ports or devices of that machine: ";
  if (state == Copy::READY) {
    text += "check the service's constraints, reservations and ports";
  } else {
    text += "bring the node back";
    if (state != Copy::DOWN) text += " (`swarmctl node activate " + HostnameOf(node) + "`)";
  }
  return text + ", or choose another node (`swarmctl service update " + ServiceName(service) +
         " --label-add swarm.machine=NODE`)";
}

}  // namespace

bool IsInProject(const pb::Service& service) {
  const pb::ServiceSpec& spec = service.spec();
  const model::Service asked = model::Of(spec);
  const bool is_labelled =
      asked.Has(option::kProjectNode) ||
      (asked.Has(option::kMachine) && spec.task().placement().constraints().empty());
  return is_labelled && !asked.IsPerNode() && spec.replicated().replicas() <= 1 &&
         spec.replicated_job().max_concurrent() <= 1 && !asked.Value(option::kRebalance);
}

Affinity WithProjectNode(Affinity by_data, const Task& task, const ServicePtr& service,
                         const Reader& store, const Ties& ties, TieCache& cache) {
  if (by_data.required && by_data.nodes.size() < 2) return by_data;
  // A service that shares a new volume with the project must not take it to another node.
  const auto group = ties.groups.find(ServiceName(*service));
  const bool follows =
      IsInProject(*service) || (group != ties.groups.end() &&
                                std::ranges::any_of(*group->second, [](const ServicePtr& other) {
                                  return IsInProject(*other);
                                }));
  // Without the label swarm.project-node, a service waits for a node only if it publishes a port at
  // 127.0.0.1.
  const bool has_project_label = model::Of(*service).Has(option::kProjectNode);
  const bool has_port = HasLoopbackPort(*service);
  NodePtr node = NodeInLabel(store, *service, option::kMachine);
  const bool is_named = node && (has_project_label || has_port || !follows);
  bool fits = true;
  if (follows && !is_named) {
    const Project project = Project::Of(store, service, cache);
    node = project.Node(*service, cache, &by_data.pending);
    fits = node && project.WhyUnfit(*node).empty();
  }
  const TaskPtr last = LastTaskOfSlot(store, service->id(), task.slot);
  if (!node || !Allows(*task.spec, *node)) {
    if (has_port && last && by_data.nodes.empty()) by_data.nodes = {last->node_id};
    return by_data;
  }
  const bool is_ready = IsReady(store, *node);
  const bool allowed = by_data.nodes.empty() || std::ranges::count(by_data.nodes, node->id()) > 0;
  if (by_data.required) {
    if (allowed && is_ready && fits) by_data.nodes = {node->id()};
    return by_data;
  }
  // Ignore volumes if the node is lost: a claimed volume makes the task wait anyway, and after
  // `swarmctl volume forget` the task must not wait.
  const bool counts_volumes = is_named || !last || StateOfNode(store, node->id()) < Copy::DOWN;
  const bool uses_machine = has_project_label ? (is_named || IsInProject(*service)) &&
                                                    UsesMachine(store, service, counts_volumes)
                                              : has_port && is_named;
  // A slot's first task may go elsewhere if the scheduler finds an obstacle that the plan did not
  // foresee.
  const bool belongs = last ? last->node_id == node->id() : !is_ready;
  const bool waits = uses_machine && ((is_named && (has_port || allowed || !is_ready)) ||
                                      (belongs && (!is_ready || (allowed && fits))));
  if (waits || (allowed && is_ready && (fits || uses_machine))) by_data.nodes = {node->id()};
  by_data.required = waits;
  if (waits) by_data.reason = WaitingForNode(store, *service, *node);
  return by_data;
}

Affinity NodeToReturnTo(const Task& task, const ServicePtr& service, const Reader& store,
                        TieCache& cache) {
  Affinity out{{task.node_id}};
  if (store.Count(Table::kNode) == 1) return out;
  const Project project = Project::Of(store, service, cache);
  NodePtr node = NodeInLabel(store, *service, option::kMachine);
  if (!node) node = project.Node(*service, cache, &out.pending);
  if (node && node->id() != task.node_id && IsReady(store, *node) &&
      project.WhyUnfit(*node).empty() && Allows(*task.spec, *node) &&
      constraint::Eligibility(*service, store).CanRun(*node))
    out.nodes = {node->id()};
  return out;
}

bool IsTiedToOtherMachine(const Reader& store, const ServicePtr& service,
                          const std::string& node_id) {
  if (!UsesMachine(store, service, true)) return false;
  NodePtr node = NodeInLabel(store, *service, option::kMachine);
  if (!node && IsInProject(*service)) {
    const std::string stack = model::StackOf(*service);
    node = Project(store, stack, ServicesOfStack(store, stack)).KnownNode();
  }
  return node && node->id() != node_id;
}

void RecordProjectNode(Transaction& tx, const Task& task, TieCache& cache) {
  const ServicePtr service = tx.Get<pb::Service>(task.service_id);
  if (!service || !IsInProject(*service)) return;
  const std::string stack = model::StackOf(*service);
  if (stack != TieKeyOf(*service)) return;
  bool pending = false;
  const NodePtr node = Project::Of(tx, service, cache).Node(*service, cache, &pending);
  google::protobuf::StringValue record;
  record.set_value(node ? node->id() : task.node_id);
  // Errors are ignored: without the record, the project's tasks still show its node.
  (void)kProjectNodes.Put(tx, stack, record);
}

Status ForgetRemovedProjects(Transaction& tx) {
  for (const std::string& stack : kProjectNodes.Keys(tx)) {
    if (ServicesOfStack(tx, stack).empty()) SWARM_RETURN_IF_ERROR(kProjectNodes.Remove(tx, stack));
  }
  return Status::Ok();
}

api::VolumeNotice DescribeProjectNode(const Reader& store, const Ties& ties,
                                      const std::vector<ServicePtr>& planned) {
  api::VolumeNotice out;
  const auto first = std::ranges::find_if(planned, [](const ServicePtr& service) {
    return model::Of(*service).Has(option::kProjectNode) && IsInProject(*service);
  });
  if (first == planned.end() || store.Count(Table::kNode) < 2) return out;
  out.set_stack(model::StackOf(**first));
  const Project project(store, out.stack(), planned);
  NodePtr node = project.KnownNode();
  if (!node) node = project.ChooseNode(ties);
  if (!node) return out;
  const std::string its_node = "its node " + HostnameOf(*node) + " ";
  out.set_kind(api::VolumeNotice::WAITING);
  if (!IsReady(store, *node)) {
    out.set_text(its_node + StateText(StateOfNode(store, node->id())) +
                 "; until it is back, services that use its files, ports or devices have to wait, "
                 "and the other services run on other nodes");
  } else if (const std::string lack = project.WhyUnfit(*node); !lack.empty()) {
    out.set_text(its_node + lack +
                 ", so the services are spread over the cluster; they move to one node once it can "
                 "run all of them");
  } else {
    out.set_kind(api::VolumeNotice::NOTE);
    out.set_text("runs on node " + HostnameOf(*node) +
                 "; to spread a service over the cluster, give it `deploy.replicas`");
  }
  return out;
}

}  // namespace swarm::local_volumes
