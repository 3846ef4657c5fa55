#include "allocator.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/cluster_name.h"
#include "constraint/nodes.h"
#include "round.h"
#include "service/limits.h"
#include "swarm/times.h"

namespace swarm::allocator {
namespace {

using google::protobuf::util::MessageDifferencer;

constexpr Duration kRetry = std::chrono::minutes(5);
// A round is written before the next begins, so a task that comes meanwhile waits for this many.
constexpr std::size_t kTasksOfRound = 400;
constexpr const char* kPredefinedLabel = "com.docker.swarm.predefined";
constexpr std::uint32_t kDefaultSubnetSize = 24;

std::shared_ptr<const pb::Cluster> FindCluster(const Reader& reader) {
  const auto found = reader.Find<pb::Cluster>(By::Name(base::kClusterName));
  return found.ok() && !found->empty() ? found->front() : nullptr;
}

// Whether the node's engine can be on overlay networks at all: others need no address there.
bool CanOverlay(const pb::Node& node) { return constraint::HasPlugin(node, "Network", "overlay"); }

// Whoever is on the way out needs nothing any more.
bool IsWanted(const Task& task) {
  return task.status.state < pb::PENDING && task.desired_state <= pb::COMPLETE;
}

// It is the scheduler who says that a task which never got to a node has ended. One that is to be
// removed just goes.
bool IsGivenUp(const Task& task) {
  return task.status.state < pb::PENDING && task.desired_state == pb::SHUTDOWN;
}

bool HasNetworks(const Task& task) { return task.extras && !task.extras->networks.empty(); }

bool SameList(const google::protobuf::RepeatedPtrField<pb::NetworkAttachment>& a,
              const std::vector<pb::NetworkAttachment>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](const auto& x, const auto& y) { return MessageDifferencer::Equals(x, y); });
}

bool Fits(const pb::Service& service, const pb::Endpoint& endpoint) {
  constexpr std::size_t kFramingBytes = 1024;
  return service.ByteSizeLong() - service.endpoint().ByteSizeLong() + endpoint.ByteSizeLong() <
         kMaxEntryBytes - kFramingBytes;
}

Status CheckSize(const Task& task, const std::shared_ptr<const pb::Endpoint>& endpoint,
                 const std::vector<pb::NetworkAttachment>& networks) {
  if (!endpoint && networks.empty()) return Status::Ok();
  Task allocated = task;
  if (endpoint) allocated.endpoint = endpoint;
  std::size_t bytes = services::TaskBytes(allocated);
  for (const pb::NetworkAttachment& network : networks) bytes += network.ByteSizeLong();
  return services::CheckStoredTaskBytes(bytes);
}

// A node has a copy of each of its networks, and its state cannot be written once it is too large.
// Returns the id of a network that was dropped from `ids`, or "".
std::string DropLargestNetworks(const Reader& reader, std::set<std::string>* ids) {
  constexpr std::size_t kMaxNetworkBytesOfNode = std::size_t{1} << 20;
  constexpr std::size_t kAddressBytes = 64;
  std::vector<std::pair<std::size_t, std::string>> by_size;
  std::size_t total = 0;
  for (const std::string& id : *ids) {
    const auto network = reader.Get<pb::Network>(id);
    by_size.emplace_back(network ? network->ByteSizeLong() + kAddressBytes : 0, id);
    total += by_size.back().first;
  }
  std::sort(by_size.begin(), by_size.end());
  std::string dropped;
  for (; total > kMaxNetworkBytesOfNode; by_size.pop_back()) {
    total -= by_size.back().first;
    dropped = by_size.back().second;
    ids->erase(dropped);
  }
  return dropped;
}

}  // namespace

Allocator::Allocator(ComponentContext& context)
    : ScanningLogic(context.loop()), context_(context) {}

void Allocator::ReadPools(const Reader& reader) {
  const auto cluster = FindCluster(reader);
  if (!cluster || cluster->defaultaddresspool().empty()) return;
  DefaultPools pools;
  const std::uint32_t size = cluster->subnetsize();
  pools.prefix = static_cast<int>(size == 0 ? kDefaultSubnetSize : size);
  for (const std::string& text : cluster->defaultaddresspool()) {
    const auto pool = ParseSubnet(text);
    if (pool && pools.prefix <= pool->width()) {
      pools.pools.push_back(*pool);
    } else {
      context_.logger().Warn("default address pool is not usable", {{"pool", text}});
    }
  }
  if (!pools.pools.empty()) ledger_.networks().SetDefaultPools(std::move(pools));
}

void Allocator::Report(const char* what, const std::string& id, const Status& status) {
  if (status.ok()) return;
  context_.logger().Warn("stored addresses or ports are not usable",
                         {{what, id}, {"error", status.message()}});
}

void Allocator::BeforeScan(const View& view) {
  ReadPools(view);
  (void)view.ForEach<pb::Network>(By::All(), [this](const pb::Network& network) {
    if (IsAllocated(network)) {
      Report("network.id", network.id(), ledger_.networks().Restore(network));
    } else {
      networks_.insert(network.id());
    }
  });
  (void)view.ForEach<pb::Node>(By::All(), [this](const pb::Node& node) {
    Report("node.id", node.id(), ledger_.RestoreNode(node));
    nodes_.insert(node.id());
  });
  (void)view.ForEach<pb::Service>(By::All(), [this](const pb::Service& service) {
    Report("service.id", service.id(), ledger_.RestoreService(service));
    services_.insert(service.id());
  });
}

void Allocator::OnScanned(const TaskPtr& task, const View& view) {
  if (IsTerminal(task->status.state)) return;
  if (task->status.state < pb::PENDING) MakeDue(GroupOf(*task)).tasks.insert(task->id);
  if (!HasNetworks(*task)) return;
  Report("task.id", task->id, ledger_.RestoreTask(*task));
  (void)usage_.Set(*task);
  (void)lost_.Note(*task, view);
}

void Allocator::AfterScan(const View& view) {
  ledger_.Resume();
  if (FindCluster(view)) MakePredefinedNetworks();
  ArmRetry();
  Pump();
}

// Networks that every engine has, so that services can name them.
void Allocator::MakePredefinedNetworks() {
  const std::vector<std::pair<std::string, std::string>> wanted = {{"bridge", context_.NewId()},
                                                                   {"host", context_.NewId()}};
  context_.Update(
      [wanted](Transaction& tx) {
        for (const auto& [name, id] : wanted) {
          SWARM_ASSIGN_OR_RETURN(const auto taken, tx.Find<pb::Network>(By::Name(name)));
          if (!taken.empty()) continue;
          auto network = std::make_shared<pb::Network>();
          network->set_id(id);
          auto& annotations = *network->mutable_spec()->mutable_annotations();
          annotations.set_name(name);
          (*annotations.mutable_labels())[kPredefinedLabel] = "true";
          network->mutable_spec()->mutable_driver_config()->set_name(name);
          SWARM_RETURN_IF_ERROR(tx.Create(std::move(network)));
        }
        return Status::Ok();
      },
      [this](const Status& status) {
        if (!status.ok()) {
          context_.logger().Warn("cannot create the predefined networks",
                                 {{"error", status.ToString()}});
        }
      });
}

void Allocator::Follow(const Commit& commit) {
  for (const Event& event : commit.events) {
    switch (event.table) {
      case Table::kCluster:
        if (event.change != Change::kCreate) break;
        ReadPools(*context_.Read());
        MakePredefinedNetworks();
        break;
      case Table::kNetwork:
        OnNetwork(event);
        break;
      case Table::kService:
        OnService(event);
        break;
      case Table::kNode:
        OnNode(event);
        break;
      case Table::kTask:
        OnTask(event);
        break;
      default:
        break;
    }
  }
  Pump();
}

void Allocator::OnNetwork(const Event& event) {
  const auto& network = *event.As<pb::Network>();
  const std::string& id = network.id();
  if (event.change == Change::kRemove) {
    networks_.erase(id);
    waiting_networks_.erase(id);
    freed_ = ledger_.FreeNetwork(id) || freed_;
  } else if (!IsAllocated(network)) {
    networks_.insert(id);
    return;
  } else {
    ledger_.networks().NoteName(network);
    // Services and tasks may have waited for it.
    freed_ = true;
  }
  // Whose addresses on it go, or come.
  (void)context_.Read()->ForEach<pb::Node>(
      By::All(), [this](const pb::Node& node) { nodes_.insert(node.id()); });
}

void Allocator::OnService(const Event& event) {
  const auto& service = *event.As<pb::Service>();
  if (event.change == Change::kRemove) {
    services_.erase(service.id());
    waiting_services_.erase(service.id());
    freed_ = ledger_.FreeService(service.id()) || freed_;
    return;
  }
  freed_ = ledger_.ReserveAddresses(service.id(), service.spec()) || freed_;
  services_.insert(service.id());
  WakeTasksOf(service.id());
}

void Allocator::OnNode(const Event& event) {
  const auto& node = *event.As<pb::Node>();
  if (event.change == Change::kRemove) {
    nodes_.erase(node.id());
    waiting_nodes_.erase(node.id());
    freed_ = ledger_.FreeNode(node.id()) || freed_;
    return;
  }
  // Nodes change often, with every report of their state.
  const auto* before = event.OldAs<pb::Node>();
  const bool known = before && CanOverlay(*before) == CanOverlay(node) &&
                     before->attachments_size() == node.attachments_size();
  if (!known) nodes_.insert(node.id());
  if (node.status().state() != pb::NodeStatus::DOWN) return;
  const ViewPtr view = context_.Read();
  (void)view->FindTasks(By::Node(node.id()), [&](const TaskPtr& task) {
    freed_ = lost_.Note(*task, *view) || freed_;
    return true;
  });
}

void Allocator::OnTask(const Event& event) {
  const Task& task = *event.task;
  const bool gone = event.change == Change::kRemove;
  const bool detached = event.old_task && HasNetworks(*event.old_task) && !HasNetworks(task);
  if (gone || detached || IsTerminal(task.status.state)) {
    lost_.Forget(detached ? *event.old_task : task);
    StopWaiting(task);
    freed_ = ledger_.FreeTask(task.id) || freed_;
    nodes_.merge(usage_.Remove(task.id));
    return;
  }
  if (HasNetworks(task)) {
    nodes_.merge(usage_.Set(task));
    if (task.desired_state > pb::COMPLETE) freed_ = lost_.Note(task, *context_.Read()) || freed_;
  }
  if (IsGivenUp(task)) MakeDue(GroupOf(task)).tasks.insert(task.id);
  if (!IsWanted(task)) return;
  // Its waiting is written already: only a change elsewhere can help.
  if (event.change == Change::kUpdate && !task.status.err.empty()) return;
  MakeDue(GroupOf(task)).tasks.insert(task.id);
}

Allocator::Due& Allocator::MakeDue(const TaskGroup& group) {
  const auto [due, added] = due_.try_emplace(group);
  if (added) fresh_.push_back(group);
  return due->second;
}

void Allocator::WakeAll() {
  networks_.merge(waiting_networks_);
  waiting_networks_.clear();
  for (auto& [id, why] : std::exchange(waiting_services_, {})) services_.insert(id);
  nodes_.merge(waiting_nodes_);
  waiting_nodes_.clear();
  for (const auto& [group, tasks] : waiting_tasks_) MakeDue(group).woken = true;
}

void Allocator::WakeTasksOf(const std::string& service_id) {
  for (auto found = waiting_tasks_.lower_bound({service_id, 0});
       found != waiting_tasks_.end() && found->first.first == service_id; ++found) {
    MakeDue(found->first).woken = true;
  }
}

void Allocator::StopWaiting(const Task& task) {
  if (waiting_tasks_.empty()) return;
  const auto found = waiting_tasks_.find(GroupOf(task));
  if (found == waiting_tasks_.end()) return;
  found->second.erase(task.id);
  if (found->second.empty()) waiting_tasks_.erase(found);
}

// What failed for a reason that no event tells the end of.
void Allocator::ArmRetry() {
  retry_ = context_.loop().After(kRetry, [this] {
    WakeAll();
    Pump();
    ArmRetry();
  });
}

void Allocator::Pump() {
  if (busy_) return;
  freed_ = ledger_.TakeFreed() || freed_;
  if (std::exchange(freed_, false)) WakeAll();
  if (networks_.empty() && services_.empty() && nodes_.empty() && due_.empty()) return;
  auto round = std::make_shared<Round>();
  round->now = ToTaskTime(context_.Now());
  const ViewPtr view = context_.Read();
  AllocateNetworks(view, round.get());
  // The rest gets copies of the networks as they are stored, so networks are stored first.
  if (round->networks.empty()) {
    AllocateServices(view, round.get());
    AllocateNodes(view, round.get());
    AllocateTasks(view, round.get());
  }
  for (const std::string& network_id : ledger_.networks().TakeExhausted()) {
    const std::set<std::string> tasks = lost_.Take(network_id);
    if (tasks.empty()) continue;
    context_.logger().Info("a full network reclaims the addresses of tasks on nodes that are down",
                           {{"network.id", network_id}, {"tasks", std::to_string(tasks.size())}});
    round->lost.insert(round->lost.end(), tasks.begin(), tasks.end());
  }
  if (!round->empty()) return Write(std::move(round));
  if (due_.empty()) return;
  busy_ = true;
  context_.loop().Post([this] {
    busy_ = false;
    Pump();
  });
}

void Allocator::AllocateNetworks(const ViewPtr& view, Round* round) {
  std::vector<std::shared_ptr<const pb::Network>> wanted;
  for (const std::string& id : std::exchange(networks_, {})) {
    auto network = view->Get<pb::Network>(id);
    if (network && !IsAllocated(*network)) wanted.push_back(std::move(network));
  }
  // The ingress network has the first choice.
  std::stable_partition(wanted.begin(), wanted.end(), [](const auto& n) { return IsIngress(*n); });
  for (const auto& network : wanted) {
    auto allocated = ledger_.networks().Allocate(*network);
    if (allocated.ok()) {
      round->networks.push_back(*std::move(allocated));
      continue;
    }
    waiting_networks_.insert(network->id());
    context_.logger().Warn("a network is waiting for allocation",
                           {{"network.id", network->id()},
                            {"network", network->spec().annotations().name()},
                            {"error", allocated.status().message()}});
  }
}

void Allocator::AllocateServices(const ViewPtr& view, Round* round) {
  for (const std::string& id : std::exchange(services_, {})) {
    const ServicePtr service = view->Get<pb::Service>(id);
    if (!service) continue;
    auto endpoint = ledger_.Service(*service, *view);
    if (!endpoint.ok()) {
      waiting_services_.insert_or_assign(id, endpoint.status());
      continue;
    }
    if (*endpoint && !Fits(*service, **endpoint)) {
      waiting_services_.insert_or_assign(
          id, Status(Code::kInvalidArgument,
                     "the service is too large to be stored with its ports and addresses; recreate "
                     "it with its large values in configs, or with fewer ports"));
      continue;
    }
    waiting_services_.erase(id);
    if (!*endpoint) continue;
    auto shared = std::make_shared<const pb::Endpoint>(**std::move(endpoint));
    round->settled[id] = {service, shared};
    round->services.push_back({id, std::move(shared)});
  }
}

void Allocator::AllocateNodes(const ViewPtr& view, Round* round) {
  if (nodes_.empty()) return;
  const auto ingress = ledger_.Ingress(*view);
  std::set<std::string> short_of;
  for (const std::string& id : std::exchange(nodes_, {})) {
    const auto node = view->Get<pb::Node>(id);
    if (!node) continue;
    std::set<std::string> needed = usage_.NetworksOf(id);
    // Attachments that another maker of manager gave are kept.
    if (ingress && (CanOverlay(*node) || node->attachments_size() > 0))
      needed.insert(ingress->id());
    if (const std::string left_out = DropLargestNetworks(*view, &needed); !left_out.empty()) {
      context_.logger().Warn(
          "a node's record is too large for another network, so tasks cannot start on it there; "
          "use fewer networks on the node, or give them fewer labels",
          {{"node.id", id}, {"network.id", left_out}});
    }
    const std::size_t had = short_of.size();
    auto attachments = ledger_.Node(*node, needed, *view, &short_of);
    if (short_of.size() > had) waiting_nodes_.insert(id);
    if (SameList(node->attachments(), attachments)) continue;
    round->nodes.push_back({id, std::move(attachments)});
  }
  for (const std::string& network : short_of) {
    context_.logger().Warn(
        "network has no addresses left for nodes: their tasks cannot start on it",
        {{"network", network}});
  }
}

void Allocator::AllocateTasks(const ViewPtr& view, Round* round) {
  for (TaskGroup& group : std::exchange(fresh_, {})) {
    const auto waiting = waiting_tasks_.find(group);
    const std::size_t size = due_.at(group).tasks.size() +
                             (waiting == waiting_tasks_.end() ? 0 : waiting->second.size());
    turns_.Push(std::move(group), size);
  }
  for (std::size_t left = kTasksOfRound; left > 0;) {
    const auto turn = turns_.Pop();
    if (!turn) return;
    Due& due = due_.at(turn->item);
    const std::size_t work = ServeGroup(view, turn->item, due, left, round);
    turns_.Charge(*turn, work);
    left -= work;
    if (due.tasks.empty() && !due.woken && !due.retried) {
      due_.erase(turn->item);
    } else {
      fresh_.push_back(turn->item);
    }
  }
}

// Every address that becomes free wakes all groups, and one may have 100,000 tasks on a full
// network. If one of them gets no further, the others would not either.
std::size_t Allocator::ServeGroup(const ViewPtr& view, const TaskGroup& group, Due& due,
                                  std::size_t most, Round* round) {
  std::size_t looks = 0;
  for (; looks < most && !due.tasks.empty(); ++looks) {
    const TaskPtr task = view->GetTask(due.tasks.extract(due.tasks.begin()).value());
    if (task) AllocateTask(view, task, round);
  }
  // Attachments have no service, and each needs something else.
  const bool alike = !group.first.empty();
  if (!due.retried && std::exchange(due.woken, false)) due.retried = "";
  for (; looks < most && due.retried; ++looks) {
    const std::string last = *std::exchange(due.retried, std::nullopt);
    const auto waiting = waiting_tasks_.find(group);
    if (waiting == waiting_tasks_.end()) break;
    const auto next = waiting->second.upper_bound(last);
    if (next == waiting->second.end()) break;
    std::string id = *next;
    const TaskPtr task = view->GetTask(id);
    if (!task || AllocateTask(view, task, round) || !alike) due.retried = std::move(id);
  }
  return looks;
}

bool Allocator::AllocateTask(const ViewPtr& view, const TaskPtr& task, Round* round) {
  if (IsGivenUp(*task)) round->tasks.push_back({task->id, nullptr, {}, ""});
  const Status status = IsWanted(*task) ? GiveTask(view, task, round) : Status::Ok();
  if (status.ok()) {
    StopWaiting(*task);
    return true;
  }
  waiting_tasks_[GroupOf(*task)].insert(task->id);
  if (task->status.err == status.message()) return false;
  round->tasks.push_back({task->id, nullptr, {}, status.message()});
  return true;
}

Status Allocator::GiveTask(const ViewPtr& view, const TaskPtr& task, Round* round) {
  Round::TaskChange change;
  change.id = task->id;
  const pb::Service* service = nullptr;
  if (!task->service_id.empty()) {
    const auto waiting = waiting_services_.find(task->service_id);
    if (waiting != waiting_services_.end()) return waiting->second;
    auto [settled, fresh] = round->settled.try_emplace(task->service_id);
    if (fresh) {
      // The view may know more of the service than the events so far.
      services_.insert(task->service_id);
      AllocateServices(view, round);
      if (const auto now = waiting_services_.find(task->service_id);
          now != waiting_services_.end()) {
        return now->second;
      }
      settled = round->settled.find(task->service_id);
    }
    if (!settled->second.service) {
      settled->second.service = view->Get<pb::Service>(task->service_id);
      if (settled->second.service && settled->second.service->has_endpoint()) {
        settled->second.endpoint =
            std::make_shared<const pb::Endpoint>(settled->second.service->endpoint());
      }
    }
    service = settled->second.service.get();
    // Its tasks go with it.
    if (!service) return Status::Ok();
    change.endpoint = settled->second.endpoint;
  }
  SWARM_ASSIGN_OR_RETURN(change.networks, ledger_.Task(*task, service, *view));
  if (const Status size = CheckSize(*task, change.endpoint, change.networks); !size.ok()) {
    ledger_.FreeTask(task->id);
    return size;
  }
  if (change.endpoint) ledger_.NotePorts(*task, *change.endpoint);
  round->tasks.push_back(std::move(change));
  return Status::Ok();
}

void Allocator::Write(std::shared_ptr<Round> round) {
  busy_ = true;
  context_.Batch([round](Transaction& tx) { return round->Step(tx); },
                 [this, round](const Status& status) {
                   busy_ = false;
                   if (!status.ok()) Undo(*round, status);
                   Pump();
                 });
}

// Tried again later: what was given in vain is given back or found again.
void Allocator::Undo(const Round& round, const Status& why) {
  context_.logger().Warn("cannot store an allocation", {{"error", why.ToString()}});
  const ViewPtr view = context_.Read();
  for (const auto& network : round.networks) {
    const auto stored = view->Get<pb::Network>(network->id());
    if (stored && IsAllocated(*stored)) continue;
    ledger_.FreeNetwork(network->id());
    waiting_networks_.insert(network->id());
  }
  for (const auto& change : round.services) {
    // The failure may have been that of another object.
    const ServicePtr stored = view->Get<pb::Service>(change.id);
    if (stored && MessageDifferencer::Equals(stored->endpoint(), *change.endpoint)) continue;
    waiting_services_.emplace(change.id, why);
  }
  for (const std::string& id : round.lost) {
    if (const TaskPtr task = view->GetTask(id)) (void)lost_.Note(*task, *view);
  }
  for (const auto& change : round.nodes) waiting_nodes_.insert(change.id);
  for (const auto& change : round.tasks) {
    if (const TaskPtr task = view->GetTask(change.id); task && task->status.state < pb::PENDING) {
      waiting_tasks_[GroupOf(*task)].insert(change.id);
    }
  }
}

}  // namespace swarm::allocator
