#include "monitoring/findings.h"

#include <fmt/core.h>

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "access/remote.h"
#include "base/strings.h"
#include "cli/errors.h"
#include "manager/adapter.h"
#include "monitoring/problem_text.h"
#include "peers/peers.h"
#include "plugin_list/plugin_list.h"
#include "swarm/problems.h"
#include "swarmd/v1/problems.calls.h"

namespace swarm::ctl {
namespace {

using swarmd::v1::ListedProblem;
using swarmd::v1::ListManagersResponse;
using Manager = ListManagersResponse::Manager;

// Longer than the two seconds that the leader allows a plugin's check, and than a usual election.
constexpr Duration kListProblemsTimeout = std::chrono::seconds(3);
constexpr Duration kListManagersTimeout = std::chrono::seconds(2);

std::optional<ListManagersResponse> ManagersKnownTo(Client& client) {
  const auto list =
      client.CallWithin(kListManagersTimeout, swarmd::v1::Problems::kListManagers, {});
  return list.ok() && !(*list)->managers().empty() ? std::optional(**list) : std::nullopt;
}

// Returns the list of managers from the first address that answers. It connects to each address
// directly, because a context's client skips managers that have no leader.
std::optional<ListManagersResponse> ManagersKnownToAny(Invocation& run) {
  const std::string socket = run.flags.String("socket");
  if (!IsRemoteAddress(socket)) return ManagersKnownTo(run.client);
  for (const std::string& address : base::SplitNonEmpty(socket, ", ")) {
    Client client([&] { return run.environment.connect_unchecked(address); }, {});
    if (auto list = ManagersKnownTo(client)) return list;
  }
  return std::nullopt;
}

void ExplainMissingLeader(const ListManagersResponse& list, ListedProblem* out) {
  std::vector<std::string> answering;
  std::vector<std::string> unreachable;
  const Manager* self = &list.managers(0);
  const Manager* first_unreachable = nullptr;
  for (const Manager& manager : list.managers()) {
    if (manager.self()) self = &manager;
    if (!manager.reachable() && first_unreachable == nullptr) first_unreachable = &manager;
    (manager.reachable() ? answering : unreachable)
        .push_back(manager.name() + " (" + manager.address() + ")");
  }
  const Manager* run_on_manager = self;
  std::string text;
  std::string command = "journalctl --unit swarmd --priority warning --lines 20";
  if (!list.log_error().empty()) {
    text = list.log_error();
  } else if (!list.own_address().empty() && list.own_address() != self->address()) {
    text = absl::StrCat("the address of ", self->name(), " has changed from ", self->address(),
                        " to ", list.own_address(),
                        ".\n"
                        "Only one manager at a time can change its address. Give a majority of the "
                        "managers their former addresses back.");
  } else if (answering.size() > unreachable.size()) {
    text = "a majority of the managers is reachable, but the election has not finished.";
  } else {
    text =
        absl::StrCat("it needs ", (list.managers_size() / 2) + 1, " of its ", list.managers_size(),
                     " managers.\n", self->name(), " cannot reach ", base::Join(unreachable, ", "),
                     ".\n"
                     "Start those managers, or open their port. Only if they are permanently lost, "
                     "run `swarmctl init --force-new-cluster` on ",
                     self->name(), ".");
    run_on_manager = first_unreachable;
    command = "systemctl restart swarmd";
  }
  out->set_text("The cluster has no leader: " + text +
                "\nTasks keep running, but nothing can be changed.");
  out->set_command(command + "   # on " + run_on_manager->name());
  out->set_run_on(run_on_manager->node_id());
}

// Returns the findings for a cluster without a leader. `managers` is nullopt if the answering
// manager is a Docker Engine. Then only `error` describes the problem.
Findings WithoutLeader(const std::optional<ListManagersResponse>& managers, const Status& error) {
  Findings out{.list = {}, .has_leader = false};
  ListedProblem& problem = *out.list.add_problems();
  problem.set_key(ProblemKey("cluster", "leader", "missing"));
  problem.set_severity("outage");
  problem.set_urgent(true);
  problem.set_text(error.message());
  problem.set_command("systemctl restart swarmd   # on each manager that does not answer");
  if (managers) ExplainMissingLeader(*managers, &problem);
  out.list.add_unchecked("all nodes and services, because only a leader knows their state");
  return out;
}

// A Docker Engine reports no problems, but its leadership is one.
swarmd::v1::ListProblemsResponse ProblemsUnder(const pb::Node& engine,
                                               const std::vector<pb::Node>& managers) {
  swarmd::v1::ListProblemsResponse out;
  ListedProblem& problem = *out.add_problems();
  problem.set_key(ProblemKey("cluster", "leader", "docker-engine"));
  problem.set_severity("degraded");
  problem.set_urgent(true);
  problem.set_text(fmt::format(
      "The leader {} is a Docker Engine, so swarmd's rules for data and access do not hold: a task "
      "can start without its data, admission servers are not asked, and a task that mounts "
      "Docker's socket gets full access. "
      "Start or promote a swarmd manager. It takes over the leadership by itself.",
      plugin_list::NameOf(engine)));
  const auto ours =
      std::ranges::find_if_not(managers, &peers::IsDockerEngine, &pb::Node::description);
  if (ours == managers.end()) {
    problem.set_command("swarmctl node promote NODE   # a node that runs swarmd");
  } else {
    problem.set_command("systemctl restart swarmd   # on " + plugin_list::NameOf(*ours));
    problem.set_run_on(ours->id());
  }
  out.add_unchecked("all nodes and services, because a Docker Engine reports no problems");
  return out;
}

Result<Findings> FindingsIn(Invocation& run,
                            const ReplyOf<swarmd::v1::ListProblemsResponse>& answer) {
  if (IsLacking(answer.status())) {
    SWARM_ASSIGN_OR_RETURN(const auto managers, ListManagerNodes(run.client));
    const pb::Node* engine = LeadingEngineAmong(managers);
    if (engine == nullptr)
      return ExplainLack(run.client, swarmd::v1::Problems::kListProblems.path, answer.status());
    return Findings{ProblemsUnder(*engine, managers)};
  }
  if (answer.status().cause() == Cause::kNoLeader)
    return WithoutLeader(ManagersKnownToAny(run), answer.status());
  SWARM_RETURN_IF_ERROR(answer.status());
  return Findings{**answer};
}

}  // namespace

Result<Findings> AskForFindings(Invocation& run) {
  const auto ask = [&run] { return run.client.Begin(swarmd::v1::Problems::kListProblems, {}); };
  const auto first = ask();
  if (!first.ok()) return FindingsIn(run, first.status());
  if ((*first)->Wait(kListProblemsTimeout)) return FindingsIn(run, (*first)->Take());

  const auto managers = ManagersKnownTo(run.client);
  std::string slow = "the manager at " + run.flags.String("socket");
  if (managers) {
    const auto leader = std::ranges::find_if(managers->managers(), &Manager::leader);
    if (leader == managers->managers().end()) return WithoutLeader(managers, Status::Ok());
    slow = "the leader " + leader->name();
  }
  // The first call may be stuck at a former leader that hangs, so make a second call.
  const bool has_user_timeout = run.client.timeout().has_value();
  if (const auto second = managers ? ask() : first; second.ok() && !(*first)->Wait({})) {
    if (has_user_timeout || (*second)->Wait(managers ? kListProblemsTimeout : Duration()))
      return FindingsIn(run, (*second)->Take());
  }
  if ((*first)->Wait({})) return FindingsIn(run, (*first)->Take());
  return Bad("nothing was checked, because " + slow +
             " does not answer\nhint: ask another manager, or wait longer with --timeout 1m. If it "
             "hangs, run `systemctl restart swarmd` on its machine");
}

}  // namespace swarm::ctl
