#include "wait/drain.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "conditions/task_notes.h"
#include "manager/adapter.h"
#include "manager/resolve.h"
#include "model/service.h"
#include "output/words.h"
#include "rollout/plan_text.h"
#include "wait/pacer.h"

namespace swarm::ctl {
namespace {

struct Undrained {
  std::ptrdiff_t count = 0;
  std::vector<std::string> reasons;  // why tasks still serve, one line for each service
};

// Returns one line per service that says why the replacement of a task in `serving` cannot start.
// `serving` has the tasks that have not been told to stop yet.
Result<std::vector<std::string>> WhyTasksStay(Client& client,
                                              const std::vector<pb::Task>& serving) {
  if (serving.empty()) return std::vector<std::string>();
  std::map<std::pair<std::string, std::uint64_t>, const pb::Task*> slots;
  std::set<std::string> services;
  pb::ListTasksRequest::Filters filters;
  for (const pb::Task& task : serving) {
    slots[{task.service_id(), task.slot()}] = &task;
    if (services.insert(task.service_id()).second) filters.add_service_ids(task.service_id());
  }
  SWARM_ASSIGN_OR_RETURN(const auto tasks, ListTasks(client, filters));
  std::map<std::string, std::string> reasons;  // by service
  for (const pb::Task& next : tasks) {
    const auto old = slots.find({next.service_id(), next.slot()});
    const pb::TaskStatus& status = next.status();
    if (old == slots.end() || old->second->id() == next.id() || status.err().empty()) continue;
    // Skip a replacement that needs its old task's ports, reservations or volumes,
    // because that old task is about to be stopped.
    if (next.desired_state() > pb::RUNNING ||
        !conditions::NoteOf(next.annotations(), conditions::SlotNote::kNeedsEndOf).empty()) {
      continue;
    }
    reasons.try_emplace(next.service_id(),
                        next.service_annotations().name() + "." + std::to_string(next.slot()) +
                            " stays until its replacement can start: " + OneLine(status.err()));
  }
  std::vector<std::string> lines;
  lines.reserve(reasons.size());
  for (auto& [service_id, line] : reasons) lines.push_back(std::move(line));
  return lines;
}

Result<Undrained> FindUndrainedTasks(Client& client, const std::string& node_id) {
  SWARM_ASSIGN_OR_RETURN(const pb::Node node, FindNode(client, node_id));
  const std::string subject = "node " + client.NodeName(node_id);
  if (node.spec().availability() != pb::NodeSpec::DRAIN)
    return Status(Code::kAborted,
                  subject + " is no longer drained: another user has changed its availability");
  pb::ListTasksRequest::Filters filters;
  filters.add_node_ids(node_id);
  SWARM_ASSIGN_OR_RETURN(const auto tasks, ListTasks(client, filters));
  // A drain leaves standalone containers alone, and their tasks have no service.
  const std::ptrdiff_t left = std::ranges::count_if(tasks, [](const pb::Task& task) {
    const pb::TaskState state = task.status().state();
    return !task.service_id().empty() && state >= pb::ASSIGNED && state <= pb::RUNNING;
  });
  if (left == 0 || node.status().state() != pb::NodeStatus::DOWN) {
    std::vector<pb::Task> serving;
    std::ranges::copy_if(tasks, std::back_inserter(serving), [](const pb::Task& task) {
      return task.slot() != 0 && task.desired_state() == pb::RUNNING;
    });
    SWARM_ASSIGN_OR_RETURN(auto reasons, WhyTasksStay(client, serving));
    return Undrained{left, std::move(reasons)};
  }
  return Status(Code::kAborted, subject +
                                    " is drained but down, so its tasks may still run\nhint: shut "
                                    "the machine down, or start swarmd there and wait again");
}

// Adds the services whose next task finds no node to `waiting`. Returns false while the leader has
// yet to decide about one of the services.
Result<bool> FindWaitingServices(Client& client, const std::string& node_id,
                                 const pb::ListTasksRequest::Filters& services,
                                 std::set<std::string>* waiting) {
  SWARM_ASSIGN_OR_RETURN(const auto tasks, ListTasks(client, services));
  std::set<std::string> undecided;
  std::set<std::string> decided;
  for (const pb::Task& task : tasks) {
    if (task.desired_state() > pb::RUNNING || task.status().state() > pb::RUNNING) continue;
    const bool is_refused = task.node_id().empty() && !task.status().err().empty();
    const bool has_moved = !task.node_id().empty() && task.node_id() != node_id;
    (is_refused || has_moved ? decided : undecided).insert(task.service_id());
    if (is_refused) waiting->insert(task.service_annotations().name());
  }
  return std::ranges::includes(decided, undecided);
}

}  // namespace

void WarnOfDowntime(Invocation& run, const pb::Node& node) {
  pb::ListTasksRequest::Filters on_node;
  on_node.add_node_ids(node.id());
  const auto tasks = ListTasks(run.client, on_node);
  if (!tasks.ok()) return;
  std::map<std::string, std::uint64_t> running;  // by service
  for (const pb::Task& task : *tasks) {
    if (task.slot() != 0 && task.status().state() == pb::RUNNING) ++running[task.service_id()];
  }
  for (const auto& [service_id, count] : running) {
    const Result<pb::Service> service = FindService(run.client, service_id);
    if (!service.ok()) continue;
    pb::ServiceSpec spec = service->spec();
    if (!spec.has_replicated() || count < spec.replicated().replicas() ||
        model::Of(spec).MovesWithoutGap() ||
        (model::Of(spec).KeepsLastReplica() && CheckLeaderHas(run.client, peers::kHandovers).ok()))
      continue;
    // A drain replaces all tasks of the node at once, so judge it as an update with unlimited
    // parallelism (0).
    spec.mutable_update()->set_parallelism(0);
    const std::string note = rollout::DowntimeNote(spec, spec, "--update-order start-first");
    if (!note.empty()) run.err += "Note: " + Escaped(note) + "\n";
  }
}

// Waits for the leader's decision, because only the leader knows whether a service can run on
// another node than the rest of its Compose project.
void WarnOfWaitingProjects(Invocation& run, const pb::Node& node) {
  constexpr int kMaxPolls = 20;
  pb::ListTasksRequest::Filters on_node;
  on_node.add_node_ids(node.id());
  const auto tasks = ListTasks(run.client, on_node);
  if (!tasks.ok()) return;
  pb::ListTasksRequest::Filters services;
  for (const pb::Task& task : *tasks) {
    if (model::Of(task).Has(option::kProjectNode) &&
        std::ranges::count(services.service_ids(), task.service_id()) == 0)
      services.add_service_ids(task.service_id());
  }
  if (services.service_ids().empty()) return;
  std::set<std::string> waiting;
  for (int polls = 1;; ++polls) {
    waiting.clear();
    const Result<bool> decided = FindWaitingServices(run.client, node.id(), services, &waiting);
    if (!decided.ok() || *decided || polls == kMaxPolls ||
        !run.environment.pause(std::chrono::milliseconds(100)))
      break;
  }
  if (waiting.empty()) return;
  run.Warn(absl::StrCat("these services cannot move from node ", node.description().hostname(),
                        ", and are waiting: ", Shortened(absl::StrJoin(waiting, ", "), 400),
                        "; `swarmctl service ps ", *waiting.begin(), "` says why"));
}

Status AwaitDrain(Invocation& run, const std::string& node_id) {
  const std::string name = run.client.NodeName(node_id);
  Pacer pacer(run, "node");
  pacer.Describe(name, "");
  SWARM_RETURN_IF_ERROR(pacer.Begin());
  std::set<std::string> printed_reasons;
  for (std::ptrdiff_t shown = -1;;) {
    const SteadyTime began = run.environment.steady();
    const auto left = FindUndrainedTasks(run.client, node_id);
    if (left.ok()) {
      const std::string text =
          left->count == 0 ? "drained" : std::to_string(left->count) + " to be stopped";
      pacer.Answered();
      pacer.Describe(name, text);
      if (std::exchange(shown, left->count) != left->count)
        run.err += Escaped(name) + ": " + text + "\n";
      const bool first = printed_reasons.empty();
      for (const std::string& reason : left->reasons) {
        if (printed_reasons.insert(reason).second)
          run.err += Escaped(absl::StrCat(name, ": ", reason)) + "\n";
      }
      if (first && !printed_reasons.empty()) {
        run.err += "To stop such tasks anyway, use `swarmctl node drain " + node_id +
                   " --force --wait`.\n";
      }
      run.Flush();
      if (left->count == 0) return Status::Ok();
    } else {
      SWARM_RETURN_IF_ERROR(pacer.Tolerate(left.status()));
    }
    SWARM_RETURN_IF_ERROR(pacer.Rest(kPollInterval, run.environment.steady() - began));
  }
}

}  // namespace swarm::ctl
