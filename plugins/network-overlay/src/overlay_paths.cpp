// Checks whether clients reach the tasks through this node, and reports the failures.
#include <algorithm>
#include <utility>

#include "addresses.h"
#include "base/strings.h"
#include "conditions/node_report.h"
#include "network_report/failing_ports.h"
#include "overlay.h"
#include "syn_probe.h"

namespace swarm::network_overlay {
namespace {

// A node reports that it is alone only after this time without an answer. Shorter gaps are normal
// when it starts, or when its only peer restarts.
constexpr Duration kAloneAfter = std::chrono::seconds(15);
// After a restart, it takes some seconds until nodes whose swarmd is stopped appear as peers.
constexpr Duration kPeersKnownAfter = std::chrono::seconds(10);
// The lists of failures are limited, because they go into node labels, which are replicated to all
// managers.
constexpr std::size_t kMostFailingNodes = 16;
constexpr std::size_t kMostFailingPorts = 16;

std::string FailingEntry(std::string_view where, const std::set<std::uint16_t>& ports) {
  std::vector<std::string> numbers;
  for (const std::uint16_t port : ports) {
    if (numbers.size() < kMostFailingPorts) numbers.push_back(std::to_string(port));
  }
  return std::string(where) + "/" + base::Join(numbers, ",");
}

TaskTarget TargetOf(const PublishedService& service, const PublishedTask& task, std::string node) {
  const std::string& ingress = task.ingress_address;
  if (service.internal) {
    // The domain proxy reaches one particular task at 127.76.x.y, where x.y is the end of the
    // task's ingress address. See mesh::kMeshSubnet.
    const std::string own = "127.76" + ingress.substr(ingress.find('.', ingress.find('.') + 1));
    return {std::move(node), service.published, true, own, service.published};
  }
  if (node.empty()) return {"", service.published, false, task.gateway_address, task.target};
  return {std::move(node), service.published, false, ingress, service.published};
}

}  // namespace

std::unique_ptr<SynProbe> Overlay::SendProbe(bool from_switch, const std::string& address,
                                             std::uint16_t port) {
  if (!from_switch) return SendSyn(address, port);
  std::unique_ptr<SynProbe> probe;
  const Status sent = switch_->InSwitch([&] { probe = SendSyn(address, port); });
  return sent.ok() ? std::move(probe) : nullptr;
}

void Overlay::CheckTasksOf(const std::vector<PublishedService>& services) {
  std::map<std::string, std::string> nodes;  // by the task's address on the ingress network
  std::set<std::string> lost;
  if (const auto ingress = networks_.find(ingress_); ingress != networks_.end()) {
    for (const RemotePeer& peer : ingress->second.peers.Owners(members_))
      nodes[WithoutPrefix(peer.address)] = peer.node;
    for (const auto& [id, endpoint] : ingress->second.endpoints) {
      if (endpoint.lost) lost.insert(endpoint.address);
    }
  }
  std::set<TaskTarget> targets;
  for (const PublishedService& service : services) {
    if (service.protocol != Protocol::kTcp) continue;
    for (const PublishedTask& task : service.tasks) {
      const auto node = nodes.find(task.ingress_address);
      const bool is_here = !task.gateway_address.empty();
      const bool is_ipv4 = std::ranges::count(task.ingress_address, '.') == 3;
      if (!task.ready || (!is_here && node == nodes.end()) || (service.internal && !is_ipv4))
        continue;
      TaskTarget target = TargetOf(service, task, is_here ? "" : node->second);
      target.lost = !is_here && lost.contains(task.ingress_address);
      targets.insert(std::move(target));
    }
  }
  task_checks_.Set(targets);
}

void Overlay::WatchPaths() {
  paths_watch_ = parts_.loop->After(std::chrono::seconds(1), [this] { WatchPaths(); });
  if (switch_->open()) task_checks_.Tick();
  const auto failing = task_checks_.FailingPorts();
  DescribeFailingPorts(failing);
  const bool alone = NoteWhetherAlone();

  auto report = std::make_shared<attachment::PathReport>();
  const SteadyTime now = parts_.runtime.clock().SteadyNow();
  if (!exchange_ || tunnels_since_ == SteadyTime()) tunnels_since_ = now;
  report->has_tunnels = now - tunnels_since_ >= kPeersKnownAfter;
  report->broken_ports = task_checks_.UnreachedPorts();
  const std::vector<ReachPeer> none;
  const std::vector<ReachPeer>& peers = path_monitor_ ? path_monitor_->peers() : none;
  bool any_answers = false;
  for (const ReachPeer& peer : peers) {
    const bool silent = path_monitor_->reach().IsSilent(peer.node);
    any_answers = any_answers || !silent;
    report->lacks_contact = report->lacks_contact || silent || peer.lost;
    if (!path_monitor_->reach().HasAnswered(peer.node)) continue;
    report->answering.insert(peer.ingress_address);
    if (peer.lost) KeepRoutesTo(peer);
  }
  const bool has_lost_services = ForgetLostServices(any_answers);
  report->cut_off = (alone || has_lost_services || !peers.empty()) && !any_answers;
  report->can_serve = !task_checks_.AllDomainsFail() && (!report->cut_off || ServesADomainAlone());
  if (parts_.report_paths) parts_.report_paths(std::move(report));
}

void Overlay::DescribeFailingPorts(const std::map<std::string, std::set<std::uint16_t>>& failing) {
  std::vector<std::string> entries;
  for (const auto& [protocol, word] : {std::pair(Protocol::kTcp, network_report::kTakenTcp),
                                       std::pair(Protocol::kUdp, network_report::kTakenUdp)}) {
    if (const auto ports = published_.Refused(protocol); !ports.empty())
      entries.push_back(FailingEntry(word, ports));
  }
  for (const auto& [node, ports] : failing) {
    if (entries.size() < kMostFailingNodes)
      entries.push_back(FailingEntry(node.empty() ? network_report::kOwnTasks : node, ports));
  }
  parts_.describe(conditions::NodeFact::kFailingPorts,
                  entries.empty() ? std::nullopt : std::optional(base::Join(entries, " ")));
}

bool Overlay::NoteWhetherAlone() {
  const SteadyTime now = parts_.runtime.clock().SteadyNow();
  const auto is_other = [this](const std::string& manager) { return manager != address_; };
  const bool expects_others = exchange_ && (std::ranges::any_of(managers_, is_other) ||
                                            (path_monitor_ && !path_monitor_->peers().empty()));
  // Gossip probes a member every second. Use the time of the last answer, because a node that hears
  // nobody is slow to declare the others dead.
  if (!expects_others || last_answer_time_ == SteadyTime()) last_answer_time_ = now;
  const bool alone = now - last_answer_time_ >= kAloneAfter;
  parts_.describe(conditions::NodeFact::kAlone,
                  alone ? std::optional<std::string>("true") : std::nullopt);
  return alone;
}

// Keeps the routes to a node whose tunnel works. Its tasks still serve even if gossip is blocked.
void Overlay::KeepRoutesTo(const ReachPeer& peer) {
  const auto ingress = networks_.find(ingress_);
  if (!exchange_ || ingress == networks_.end()) return;
  for (const auto& [id, record] : ingress->second.swarmds) {
    if (record.value == peer.ingress_address) exchange_->NoteAnswer(record.owner);
  }
}

// Removes entries from Network::lost_services: all of them, or else those of nodes that the
// managers have given up. Returns whether any entries are left.
bool Overlay::ForgetLostServices(bool all) {
  bool any = false;
  for (auto& [id, network] : networks_) {
    std::erase_if(network.lost_services, [&](const auto& service) {
      return all || std::ranges::contains(given_up_addresses_, service.second);
    });
    any = any || !network.lost_services.empty();
  }
  return any;
}

// Whether this node runs a task that serves a domain, and also a task of each service on that
// task's networks.
bool Overlay::ServesADomainAlone() const {
  const auto is_complete = [this](const PlannedNetwork& planned) {
    const auto network = networks_.find(planned.network.id);
    if (network == networks_.end()) return true;
    std::set<std::string> here;
    std::set<std::string> elsewhere;
    for (const auto& service : network->second.lost_services) elsewhere.insert(service.first);
    for (const auto& [id, endpoint] : network->second.endpoints) {
      if (endpoint.ready && !endpoint.service_id.empty())
        (endpoint.member.empty() ? here : elsewhere).insert(endpoint.service_id);
    }
    return std::ranges::includes(here, elsewhere);
  };
  return std::ranges::any_of(tasks_, [&is_complete](const auto& entry) {
    const TaskPlan& plan = entry.second.plan;
    return entry.second.saved.announced() && plan.ingress &&
           std::ranges::any_of(plan.ingress->endpoint.ports, &PublishedPort::internal) &&
           std::ranges::all_of(plan.networks, is_complete);
  });
}

}  // namespace swarm::network_overlay
