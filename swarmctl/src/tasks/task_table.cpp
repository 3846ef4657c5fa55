#include "tasks/task_table.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "cli/filters.h"
#include "conditions/task_status.h"
#include "manager/resolve.h"
#include "output/listing.h"
#include "output/table.h"
#include "output/words.h"
#include "stacks/short_names.h"
#include "swarmkit/v1/control.calls.h"
#include "tasks/task_reason.h"

namespace swarm::ctl {
namespace {

// Services and nodes are named as everywhere else.
FilterKey ServiceFilter(Invocation& run, pb::ListTasksRequest::Filters* filters) {
  return {"service", [&run, filters](const std::string& text) {
            SWARM_ASSIGN_OR_RETURN(const pb::Service service,
                                   FindNamedService(run, text, Purpose::kShow));
            filters->add_service_ids(service.id());
            return Status::Ok();
          }};
}

FilterKey NodeFilter(Client& client, pb::ListTasksRequest::Filters* filters) {
  return {"node", [&client, filters](const std::string& text) {
            SWARM_ASSIGN_OR_RETURN(const pb::Node node, FindNode(client, text));
            filters->add_node_ids(node.id());
            return Status::Ok();
          }};
}

FilterKey UpToDateFilter(pb::ListTasksRequest::Filters* filters) {
  return {"up-to-date", [filters](const std::string& text) {
            if (text != "true") {
              return Status(Code::kInvalidArgument, "\"" + text + "\" is not true");
            }
            filters->set_up_to_date(true);
            return Status::Ok();
          }};
}

// What the manager does not filter by.
using States = google::protobuf::RepeatedField<int>;

Status ReadTaskFilters(Invocation& run, pb::ListTasksRequest::Filters* filters, States* observed) {
  auto keys = CommonFilters(filters);
  keys.push_back(ServiceFilter(run, filters));
  keys.push_back(NodeFilter(run.client, filters));
  keys.push_back(
      WordFilter("desired-state", *pb::TaskState_descriptor(), filters->mutable_desired_states()));
  keys.push_back(WordFilter("state", *pb::TaskState_descriptor(), observed));
  keys.push_back(TextFilter("runtime", filters->mutable_runtimes()));
  keys.push_back(UpToDateFilter(filters));
  return ReadFilters(run, keys);
}

// Where a task stands in a list: by service, then by slot, or by node where a service has one task
// on each. The newest of a place comes first.
struct Place {
  explicit Place(pb::Task* t)
      : service(t->service_annotations().name()),
        service_id(t->service_id()),
        slot(t->slot()),
        node(t->slot() == 0 ? std::string_view(t->node_id()) : std::string_view()),
        age(-t->meta().created_at().seconds(), -t->meta().created_at().nanos()),
        id(t->id()),
        task(t) {}

  const std::string& service;
  std::string_view service_id;
  std::uint64_t slot;
  std::string_view node;
  std::pair<std::int64_t, std::int64_t> age;
  std::string_view id;
  pb::Task* task;
};

bool InOnePlace(const pb::Task& a, const pb::Task& b) {
  return a.service_id() == b.service_id() && a.slot() == b.slot() &&
         (a.slot() != 0 || a.node_id() == b.node_id());
}

// Returns the tasks with which slots of a job's newest run have failed for good. Without them, a
// list would show only the runs that have completed.
std::set<const pb::Task*> FailuresOfNewestRuns(const std::vector<pb::Task*>& sorted) {
  std::map<std::string_view, std::uint64_t> newest;
  for (const pb::Task* task : sorted) {
    if (!task->has_job_iteration()) continue;
    std::uint64_t& run = newest[task->service_id()];
    run = std::max(run, task->job_iteration().index());
  }
  std::set<const pb::Task*> out;
  for (std::size_t i = 0; i < sorted.size(); ++i) {
    const pb::Task& task = *sorted[i];
    if (!task.has_job_iteration() || !HasFailed(task)) continue;
    const bool replaced = i > 0 && InOnePlace(task, *sorted[i - 1]);
    if (!replaced && task.job_iteration().index() == newest[task.service_id()]) out.insert(&task);
  }
  return out;
}

std::string PlaceName(const std::string& service, const pb::Task& task) {
  return service + "." + std::to_string(task.slot());
}

}  // namespace

void SortTasks(std::vector<pb::Task*>& tasks) {
  std::vector<const Place*> order;
  std::vector<Place> places(tasks.begin(), tasks.end());
  for (const Place& place : places) order.push_back(&place);
  std::sort(order.begin(), order.end(), [](const Place* a, const Place* b) {
    if (a->service != b->service) return Precedes(a->service, b->service);
    return std::tie(a->service_id, a->slot, a->node, a->age, a->id) <
           std::tie(b->service_id, b->slot, b->node, b->age, b->id);
  });
  std::transform(order.begin(), order.end(), tasks.begin(), [](const Place* p) { return p->task; });
}

std::map<std::string, std::string> ReasonsOf(const std::vector<pb::Task*>& tasks) {
  std::map<std::string, std::string> out;
  // Where there is no text, the state says all that is known.
  const auto note = [&out](const pb::Task& task, const pb::Task& failed) {
    if (!failed.status().err().empty() || !failed.status().message().empty()) {
      out[task.id()] = ReasonOf(failed);
    }
  };
  for (auto it = tasks.begin(); it != tasks.end(); ++it) {
    const pb::Task& task = **it;
    const pb::TaskState state = task.status().state();
    using conditions::TaskReason;
    const TaskReason why = conditions::ReasonOfMessage(task.status().message());
    if (why == TaskReason::kRestartedLocally || why == TaskReason::kReboot) {
      note(task, task);
      continue;
    }
    const bool held = why == TaskReason::kExecutorMissing;
    if ((state == pb::RUNNING && !held) || state == pb::COMPLETE) continue;
    if (HasFailed(task) || !task.status().err().empty()) {
      note(task, task);
    } else if (state < pb::RUNNING && it + 1 != tasks.end() && InOnePlace(task, **(it + 1)) &&
               HasFailed(**(it + 1))) {
      note(task, **(it + 1));
    }
  }
  return out;
}

std::vector<FlagSpec> TaskListFlags() {
  auto out = ListFlags(std::string(kCommonFilters) +
                       ", service, node, state, desired-state, runtime, up-to-date");
  out.push_back(AllTasksFlag());
  return out;
}

Status ShowTasks(Invocation& run, pb::ListTasksRequest request) {
  using Use = Column::Use;
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  States states;
  SWARM_RETURN_IF_ERROR(ReadTaskFilters(run, request.mutable_filters(), &states));
  SWARM_ASSIGN_OR_RETURN(const auto found,
                         run.client.CallForMany(pb::Control::kListTasks, request));
  auto& list = *found->mutable_tasks();
  std::vector<pb::Task*> tasks(list.pointer_begin(), list.pointer_end());
  SortTasks(tasks);
  const auto reasons = ReasonsOf(tasks);
  const auto failures = FailuresOfNewestRuns(tasks);
  // Who asks for a state wants to see it.
  const bool all = run.flags.Bool("all") || !request.filters().desired_states().empty();
  const auto hidden = std::stable_partition(tasks.begin(), tasks.end(), [&](const pb::Task* t) {
    if (!states.empty()) {
      return std::find(states.begin(), states.end(), t->status().state()) != states.end();
    }
    return all || t->desired_state() <= pb::COMPLETE ||
           (form == Form::kText && failures.contains(t));
  });
  const auto shown = static_cast<int>(hidden - tasks.begin());
  std::copy(tasks.begin(), tasks.end(), list.pointer_begin());
  list.DeleteSubrange(shown, list.size() - shown);
  const bool any_progress =
      std::ranges::any_of(list, [](const pb::Task& t) { return !ProgressOf(t).empty(); });
  ShowObjects(run, form, list, ListTable(),
              {"ID",
               "Service",
               {"Desired State", Use::kExpendable},
               "Last State",
               "Node",
               "Error",
               {"Name", Use::kField},
               {"Image", Use::kField},
               {"Current State", Use::kField},
               {"Progress", any_progress ? Use::kShown : Use::kField}},
              [&run, &reasons](const pb::Task& t) {
                const std::string name = PlaceName(run.client.ServiceName(t.service_id()), t);
                const std::string state = LastState(t, run.now);
                const auto reason = reasons.find(t.id());
                return std::vector<std::string>{t.id(),
                                                name,
                                                pb::TaskState_Name(t.desired_state()),
                                                state,
                                                run.client.NodeName(t.node_id()),
                                                reason == reasons.end() ? "" : reason->second,
                                                name,
                                                t.spec().container().image(),
                                                state,
                                                ProgressOf(t)};
              });
  return Status::Ok();
}

// The clock of a node may be wrong: the manager knows when it made the task and heard of the state.
WallTime ReportedAt(const pb::Task& task) {
  const pb::TaskStatus& status = task.status();
  const WallTime told =
      std::max(ToWallTime(status.timestamp()), ToWallTime(task.meta().created_at()));
  return status.has_applied_at() ? std::min(told, ToWallTime(status.applied_at())) : told;
}

std::string LastState(const pb::Task& task, WallTime now) {
  std::string out = pb::TaskState_Name(task.status().state()) + " ";
  if (task.status().has_timestamp()) out += RelativeTime(ReportedAt(task), now);
  return out;
}

std::string TaskTable(Invocation& run, std::vector<pb::Task> tasks, bool all) {
  std::vector<pb::Task*> sorted;
  for (pb::Task& task : tasks) sorted.push_back(&task);
  SortTasks(sorted);
  const auto reasons = ReasonsOf(sorted);
  const auto failures = FailuresOfNewestRuns(sorted);
  Table table = InnerTable();
  table.Header(
      {"Task ID", "Service", "Slot", "Image", "Desired State", "Last State", "Node", "Error"});
  for (const pb::Task* task : sorted) {
    if (!all && task->desired_state() > pb::COMPLETE && !failures.contains(task)) continue;
    const auto reason = reasons.find(task->id());
    table.Row({task->id(), task->service_annotations().name(), std::to_string(task->slot()),
               task->spec().container().image(), pb::TaskState_Name(task->desired_state()),
               LastState(*task, run.now), run.client.NodeName(task->node_id()),
               reason == reasons.end() ? "" : reason->second});
  }
  table.Fit(run.Width(), {"Desired State", "Image"});
  return table.Text();
}

}  // namespace swarm::ctl
