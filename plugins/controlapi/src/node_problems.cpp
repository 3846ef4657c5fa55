#include "node_problems.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "base/host_port.h"
#include "base/plugin_faults.h"
#include "base/strings.h"
#include "conditions/faults.h"
#include "conditions/node_status.h"
#include "kit/text.h"
#include "plugin_list/plugin_list.h"
#include "swarm/times.h"

namespace swarm::controlapi {
namespace {

// This is longer than a manager's restart takes, so a restart is not reported.
constexpr std::chrono::milliseconds kUnreachableAfter = std::chrono::seconds(15);

class NodeReview {
 public:
  // `argument` names the node in a command.
  NodeReview(const pb::Node& node, std::string argument, const LeaderFacts& facts, WallTime now,
             ProblemList* out)
      : node_(node), argument_(std::move(argument)), facts_(facts), now_(now), out_(out) {}

  void Run() {
    const auto state = node_.status().state();
    // The health of a node that is not ready is undecided: a new leader does not know yet which
    // nodes are alive, and only live nodes report conditions.
    if (state != pb::NodeStatus::READY) out_->undecided.insert("node/" + node_.id());
    // The leader sets the condition `cloned` itself, so it is valid even if the node is not ready.
    const conditions::Fault cloned{FaultKind::kCondition, std::string(conditions::kCloned)};
    const std::string& clone = conditions::MessageOf(node_.description(), cloned);
    if (state != pb::NodeStatus::READY && !clone.empty()) AddFault(cloned, clone);
    // A leader in safe mode accepts no reports, so no restart of the node would help.
    if (state != pb::NodeStatus::READY && facts_.safe_mode) return AddIfUnreachable();
    if (state == pb::NodeStatus::DOWN) return AddDown();
    // Report the node early, because the leader waits much longer before it marks a node as down.
    if (state == pb::NodeStatus::UNKNOWN && Since() < now_ - std::chrono::seconds(10))
      AddNotReporting();
    AddIfUnreachable();
    AddIfLacksLocalVolumes();
    conditions::Faults faults;
    if (node_.id() == facts_.node_id) faults = facts_.own_faults;
    if (state == pb::NodeStatus::READY) {
      for (const auto kind : {FaultKind::kCondition, FaultKind::kLogged, FaultKind::kOutage}) {
        for (const auto& [name, text] : conditions::FaultsOf(node_.description(), kind))
          faults.try_emplace({kind, name}, text);
      }
    }
    for (const auto& [fault, text] : faults) AddFault(fault, text);
  }

 private:
  using FaultKind = conditions::FaultKind;

  // Estimates when the node's state changed. The node has no timestamp for that, but is rarely
  // updated for another reason.
  WallTime Since() const { return ToWallTime(node_.meta().updated_at()); }

  Problem& Add(std::string key, std::string summary, std::string detail, std::string recovery) {
    return out_->problems.emplace_back(Problem{.key = std::move(key),
                                               .subject = "Node",
                                               .name = plugin_list::NameOf(node_),
                                               .summary = std::move(summary),
                                               .detail = std::move(detail),
                                               .recovery = std::move(recovery),
                                               .urgent = true,
                                               .severity = Severity::kDegraded,
                                               .since = Since()});
  }
  void SuggestCommandOnNode(std::string command, Problem& problem) const {
    problem.command = std::move(command);
    problem.run_on = node_.id();
  }
  void AdviseReconnecting(Problem& problem) const {
    SuggestCommandOnNode(
        conditions::HasMissedMove(node_) ? "swarmctl join " + facts_.address : kRestartSwarmd,
        problem);
  }

  void AddDown() {
    std::string detail =
        node_.status().message().empty() ? "it has stopped reporting" : node_.status().message();
    if (facts_.TunnelTo(node_) == LeaderFacts::Tunnel::kAnswers &&
        !conditions::HasMissedMove(node_)) {
      detail +=
          ". Its machine answers, so its swarmd is stopped or cannot connect to " + facts_.address;
    }
    detail +=
        ". If the machine is gone for good, run `swarmctl node retire " + argument_ + " --if-down`";
    AdviseReconnecting(Add(ProblemKey("node", node_.id(), "down"), "is down", std::move(detail),
                           "is ready again"));
  }

  void AddNotReporting() {
    Problem& problem =
        Add(ProblemKey("node", node_.id(), "silent"), "has not reported to the leader",
            conditions::HasMissedMove(node_) ? "the manager's address has changed" : "",
            "has a known state again");
    problem.notify_after = std::chrono::days(1);
    AdviseReconnecting(problem);
  }

  void AddIfUnreachable() {
    const auto member = std::ranges::find(facts_.members, node_.id(), &Member::node_id);
    if (member == facts_.members.end() || member->self || member->reachable) return;
    const std::chrono::milliseconds silence(member->unreachable_ms);
    if (silence < kUnreachableAfter) return;
    const std::string& seen_at = node_.status().addr();
    const std::string old = base::HostOf(member->address);
    std::string detail =
        absl::StrCat("the leader ", facts_.hostname, " cannot connect to ", member->address,
                     ", so the cluster tolerates one failure fewer. If its swarmd works, open that "
                     "TCP port between the managers");
    if (!seen_at.empty() && seen_at != old)
      absl::StrAppend(&detail, ". If the node's address has changed to ", seen_at,
                      ", restart its swarmd");
    Problem& problem =
        Add(ProblemKey("node", node_.id(), "unreachable"), "is an unreachable manager",
            std::move(detail), "is a reachable manager again");
    problem.notify_after = std::chrono::seconds(30);
    problem.since = now_ - silence;
    problem.command = "swarmctl node ls";
    if (!seen_at.empty() && seen_at != old) SuggestCommandOnNode(kRestartSwarmd, problem);
  }

  // Nodes report the names of their plugins, but not their roles.
  void AddIfLacksLocalVolumes() {
    if (node_.spec().desired_role() != pb::MANAGER) return;
    const auto list = plugin_list::Of(node_);
    if (!list || list->plugins.contains("local-volumes")) return;
    Problem& problem =
        Add(ProblemKey("node", node_.id(), "no-local-volumes"),
            "is a manager without the plugin local-volumes",
            "while it leads, tasks do not wait for their data, and may start with empty volumes on "
            "other nodes. Add {use: local-volumes} to plugins.components in its swarmd.yaml, and "
            "restart its swarmd",
            "no longer lets tasks leave their data");
    problem.urgent = false;
    if (node_.id() != facts_.node_id) problem.severity = Severity::kWarning;
    SuggestCommandOnNode(kRestartSwarmd, problem);
  }

  // The fault's name is sanitized, because a node can send any name.
  void AddFault(const conditions::Fault& fault, const std::string& text) {
    constexpr std::size_t kLongestName = 40;
    const std::string name = kit::PrintableLine(fault.name, kLongestName);
    if (fault.kind == FaultKind::kCondition) {
      if (std::ranges::count(conditions::kNames, name) > 0) AddCondition(name, text);
    } else if (fault.kind == FaultKind::kLogged && name.starts_with(base::kFailedPluginModule)) {
      const std::string plugin = name.substr(base::kFailedPluginModule.size());
      Problem& problem = Add(ProblemKey("node", node_.id(), "plugin-" + plugin),
                             "has a failing plugin", text, "runs its plugin " + plugin + " again");
      problem.urgent = false;
      SuggestCommandOnNode("journalctl --unit swarmd --priority warning --lines 20", problem);
    } else if (fault.kind == FaultKind::kLogged) {
      Problem& problem = Add(ProblemKey("node", node_.id(), "logged-" + name),
                             "keeps logging a fault", name + ": " + text, "no longer logs a fault");
      problem.urgent = false;
      problem.severity = Severity::kWarning;
      problem.notify_after = std::chrono::minutes(2);
      SuggestCommandOnNode("journalctl --unit swarmd --priority warning --lines 20", problem);
    } else {
      Problem& problem =
          Add(ProblemKey("node", node_.id(), "executor-" + name), "cannot start tasks",
              "executor " + name + ": " + text, "can start tasks again");
      problem.notify_after = std::chrono::minutes(1);
      problem.command = "swarmctl node inspect " + argument_;
    }
  }

  void AddCondition(const std::string& name, const std::string& message) {
    Problem& problem = Add(ProblemKey("node", node_.id(), name), "has the fault " + name, message,
                           "no longer has the fault " + name);
    const bool low_on_disk = name == conditions::kLowDiskSpace || name == conditions::kLowInodes;
    const bool stops_tasks = name == conditions::kDiskFull || name == conditions::kDiskStalled ||
                             name == conditions::kGatewayFailed;
    if (stops_tasks) problem.severity = Severity::kOutage;
    if (low_on_disk || name == conditions::kLowMemory) problem.severity = Severity::kWarning;
    problem.command = "swarmctl node inspect " + argument_;
    if (low_on_disk || name == conditions::kDiskFull)
      problem.command = "swarmctl image prune; swarmctl volume ls --node " + argument_;
    if (name == conditions::kLowMemory) {
      problem.command = "swarmctl stats";
      problem.notify_after = std::chrono::minutes(1);
    }
  }

  const pb::Node& node_;
  const std::string argument_;
  const LeaderFacts& facts_;
  const WallTime now_;
  ProblemList* const out_;
};

void AddSafeMode(const LeaderFacts& facts, ProblemList* out) {
  out->problems.push_back(
      {.key = ProblemKey("cluster", "leader", "safe-mode"),
       .subject = "The leader",
       .name = facts.hostname,
       .summary = "is in safe mode",
       .detail = "it starts and replaces no task, and keeps your own plugins off. Nodes cannot "
                 "report, so the states of nodes and tasks are out of date. When your repairs are "
                 "done, restart every manager without --safe-mode or node.safe_mode",
       .recovery = "has left safe mode",
       .urgent = true,
       .severity = Severity::kDegraded,
       .command = std::string("sed -i s/--safe-mode// /etc/default/swarmd; ") + kRestartSwarmd,
       .run_on = facts.node_id});
  out->unchecked.emplace_back("whether nodes and tasks run, because the leader is in safe mode");
}

void AddIfManagersDiffer(std::vector<const pb::Node*> nodes, ProblemList* out) {
  // Managers also differ during an upgrade, so the notification waits this long.
  constexpr Duration kUpgradeTime = std::chrono::hours(1);
  std::erase_if(nodes,
                [](const pb::Node* node) { return node->spec().desired_role() != pb::MANAGER; });
  const std::vector<std::string> differences = plugin_list::DifferencesOfManagers(nodes);
  if (differences.empty()) return;
  out->may_lack_checks = true;
  out->problems.push_back({ProblemKey("cluster", "plugins", "differ"), "The managers", "",
                           "differ, as `swarmctl plugin ls --cluster` shows", differences.front(),
                           "match again", kUpgradeTime});
}

// Reports ready nodes that share a hostname. A node that is not ready is left out: it has its own
// problem, and may be the old entry of a machine that has rejoined.
void AddEqualNames(const std::vector<const pb::Node*>& nodes, ProblemList* out) {
  std::map<std::string_view, std::vector<std::string>> ids_by_name;
  for (const pb::Node* node : nodes) {
    if (node->status().state() == pb::NodeStatus::READY && !node->description().hostname().empty())
      ids_by_name[node->description().hostname()].push_back(node->id());
  }
  for (const auto& [name, ids] : ids_by_name) {
    if (ids.size() < 2) continue;
    out->problems.push_back(
        {.key = ProblemKey("node", std::ranges::min(ids), "same-name"),
         .subject = "Node",
         .name = std::string(name),
         .summary = "shares its name with another node",
         .detail = "commands and constraints cannot tell " + SomeNames(ids) +
                   " apart by name. On all but one of them, change the machine's hostname or set "
                   "node.hostname in swarmd.yaml, and restart swarmd",
         .recovery = "has a unique name again",
         .notify_after = std::chrono::hours(1),
         .severity = Severity::kWarning,
         .command = "swarmctl node ls --format '{{.ID}} {{.Hostname}} {{.Address}}'"});
  }
}

}  // namespace

void FindNodeProblems(const std::vector<const pb::Node*>& nodes, const LeaderFacts& facts,
                      WallTime now, ProblemList* out) {
  if (facts.safe_mode) AddSafeMode(facts, out);
  std::map<std::string_view, int> uses;
  for (const pb::Node* node : nodes) ++uses[node->description().hostname()];
  std::vector<std::string> not_ready;
  for (const pb::Node* node : nodes) {
    // A node chooses its own name, which must not reach a shell unchecked.
    const std::string& name = node->description().hostname();
    const bool is_usable = uses[name] == 1 && node->spec().annotations().name().empty() &&
                           kit::CheckName(name, "").ok();
    NodeReview(*node, is_usable ? name : node->id(), facts, now, out).Run();
    if (node->status().state() != pb::NodeStatus::READY)
      not_ready.push_back(plugin_list::NameOf(*node));
  }
  if (!not_ready.empty())
    out->unchecked.push_back("the tasks and the visitors of " + SomeNames(not_ready) +
                             ", from which the leader has no report");
  AddEqualNames(nodes, out);
  AddIfManagersDiffer(nodes, out);
}

std::string SomeNames(std::vector<std::string> names) {
  std::ranges::sort(names);
  constexpr std::ptrdiff_t kShown = 3;
  if (std::ssize(names) <= kShown) return base::Join(names, ", ");
  return absl::StrCat(base::Join(std::vector(names.begin(), names.begin() + kShown), ", "), " and ",
                      std::ssize(names) - kShown, " more");
}

}  // namespace swarm::controlapi
