// Compares the kernel, the files and the helper programs with the desired state, so that a missed
// event or a failed step leaves nothing wrong for long.
#include <utility>

#include "addresses.h"
#include "conditions/node_report.h"
#include "host_firewall.h"
#include "overlay.h"
#include "subnet_overlaps.h"

namespace swarm::network_overlay {
namespace {

constexpr Duration kBetweenHelperChecks = std::chrono::seconds(3);
constexpr Duration kHungHelperLabelTime = std::chrono::minutes(1);

}  // namespace

void Overlay::RepairHost() {
  if (switch_->open()) {
    if (const Status kept = switch_->Maintain(); !kept.ok()) {
      parts_.log.Warn("Overlay networks are not in the expected state on this node",
                      {{"error", kept.message()}});
    }
    // Save the gossip snapshot again (see overlay_snapshot.cpp), because Maintain may have replaced
    // the helper that holds it in memory.
    SaveSnapshotSoon();
    if (published_.NeedsRepair(*switch_)) ApplyPublished();
    const std::string problem = switch_->firewall_problem();
    parts_.describe(conditions::NodeFact::kFirewallProblem,
                    problem.empty() ? std::nullopt : std::optional(problem));
  }
}

void Overlay::Repair() {
  FollowAddress();
  ReportOverlaps();
  FollowEncryption(encrypts_all_);
  RepairHost();
  AdmitOnlyMembers();
  Reconcile();
  for (auto& [id, network] : networks_) {
    if (!network.installed || catching_up_) continue;
    ReportDisputes(network);
    const auto wrong = switch_->Repair(id, network.peers.Owners(members_));
    if (!wrong.ok()) {
      parts_.log.Warn("An overlay network cannot be checked",
                      {{"network", network.network.name}, {"error", wrong.status().message()}});
    } else if (*wrong > 0) {
      parts_.log.Warn("Entries of an overlay network were wrong in the kernel, and were corrected",
                      {{"network", network.network.name}, {"count", std::to_string(*wrong)}});
    }
  }
  repair_timer_ = parts_.loop->After(parts_.options.repair_interval, [this] { Repair(); });
}

void Overlay::Reconcile() {
  reconcile_timer_.reset();
  std::set<std::string> running;
  std::vector<std::string> held;
  for (auto& [id, task] : tasks_) {
    // A task's namespace may be gone before its executor reports the exit.
    if (IsGone(task.saved.network_namespace()) && !BeginGap(id)) continue;
    running.insert(id);
    if (task.unsaved) (void)Save(task);
    if (HasIngressAddress(task)) held.push_back(task.plan.ingress->address);
  }
  Retain(running);
  saved_.Retain(running);
  if (!switch_->open()) return;
  for (const std::string& id : switch_->Plugged()) {
    if (!tasks_.contains(id)) batch_.unplugged.push_back(id);
  }
  UnplugRemoved();
  for (const std::string& id : switch_->Networks()) {
    if (!networks_.contains(id)) {
      switch_->RemoveNetwork(id);
    } else if (id == ingress_) {
      const auto differed = switch_->HoldOnly(id, held);
      if (!differed.ok()) {
        parts_.log.Warn("The ingress addresses of this node's tasks cannot be checked",
                        {{"error", differed.status().message()}});
      } else if (*differed) {
        parts_.log.Info(
            "The ingress addresses of this node's tasks were out of date, and were corrected");
      }
    }
  }
}

void Overlay::ReconcileSoon() {
  if (!reconcile_timer_ && !stopped_)
    reconcile_timer_ = parts_.loop->After({}, [this] { Reconcile(); });
}

void Overlay::WatchHelpers() {
  hung_.Clear();
  if (names_.TakeHung()) ReportHung("swarm-names");
  if (switch_->EndHungHelper()) {
    ReportHung("swarm-switch");
    RepairHost();
  }
  helper_watch_ = parts_.loop->After(kBetweenHelperChecks, [this] { WatchHelpers(); });
}

void Overlay::ReportHung(const std::string& program) {
  const std::string text =
      program + " hung and was replaced; if that recurs, check this machine's load and memory";
  parts_.log.Warn(text);
  hung_.Raise(text);
  parts_.describe(conditions::NodeFact::kHelperProblem, text + ".");
  hung_label_ = parts_.loop->After(kHungHelperLabelTime, [this] {
    parts_.describe(conditions::NodeFact::kHelperProblem, std::nullopt);
  });
}

void Overlay::ReportOverlaps() {
  std::vector<const TaskPlan*> plans;
  plans.reserve(tasks_.size());
  for (const auto& [id, task] : tasks_) plans.push_back(&task.plan);
  auto routes = plans.empty() ? std::vector<links::Route>() : MachineRoutes();
  if (!routes.ok()) return;
  const auto now = DescribeOverlaps(plans, parts_.options.gateway_subnet, *std::move(routes));
  if (now == std::exchange(overlaps_, now)) return;
  parts_.describe(conditions::NodeFact::kSubnetsProblem, now);
  if (!now) return parts_.log.Info("Subnets no longer overlap");
  parts_.log.Warn("Subnets overlap", {{"problem", *now}});
}

void Overlay::ReportDisputes(Network& network) {
  const std::set<std::string> reported = std::exchange(network.disputed, {});
  for (const auto& [address, nodes] : network.peers.Disputes(members_)) {
    network.disputed.insert(address);
    if (reported.contains(address)) continue;
    parts_.log.Warn(
        "Tasks on two nodes have the same address, so only one of them is reachable; if this "
        "persists, replace one task with `swarmctl service update --force`",
        {{"network", network.network.name},
         {"address", WithoutPrefix(address)},
         {"nodes", *nodes.begin() + " " + *nodes.rbegin()}});
  }
}

}  // namespace swarm::network_overlay
