#include "tasks/service_reports.h"

#include <memory>
#include <string_view>
#include <utility>

#include "manager/adapter.h"
#include "output/words.h"
#include "stacks/cluster_state.h"
#include "storage/volume_notices.h"
#include "swarmd/v1/task_lists.calls.h"
#include "swarmkit/v1/control.calls.h"
#include "task_counts/list_view.h"
#include "task_counts/tally.h"
#include "volumes/verdicts.h"

namespace swarm::ctl {
namespace {

using ::swarmd::v1::GetTaskSummaryRequest;
using ::swarmd::v1::GetTaskSummaryResponse;
using ::swarmd::v1::ServiceTaskCounts;
using task_counts::State;

ServiceReport ReportOfRow(const ServiceTaskCounts& row) {
  const ::swarmd::v1::ServiceVerdict& verdict = row.verdict();
  ServiceReport out;
  // A later release may report a state that is unknown here. Count it as degraded if it has a
  // reason, and otherwise as running.
  out.state = task_counts::StateNamed(verdict.state())
                  .value_or(verdict.reason().empty() ? State::kRunning : State::kDegraded);
  out.reason = verdict.reason();
  out.task_id = verdict.task_id();
  out.warning = verdict.warning();
  out.counts = {
      .running = row.running(), .wanted = verdict.wanted(), .completed = verdict.completed()};
  if (verdict.has_next_run()) out.next_run = ToWallTime(verdict.next_run());
  return out;
}

// Judges the services on the client, because a Docker Engine has no verdicts.
Result<ServiceReports> JudgeHere(Invocation& run, const std::vector<const pb::Service*>& services) {
  // Limit the filter, because a manager compares each task with each ID in it.
  constexpr std::size_t kMostFiltered = 100;
  pb::ListTasksRequest::Filters filters;
  if (services.size() <= kMostFiltered) {
    for (const pb::Service* service : services) filters.add_service_ids(service->id());
  }
  SWARM_ASSIGN_OR_RETURN(const auto tasks, ListTasks(run.client, filters));
  KnownObjects known{services, PointersTo(tasks), {}};
  const auto nodes = run.client.Call(pb::Control::kListNodes, pb::ListNodesRequest());
  if (IsUnanswered(nodes.status())) return nodes.status();
  if (nodes.ok()) known.nodes = PointersTo(nodes->nodes());
  return JudgeServices(known, {}, run.environment.now());
}

}  // namespace

ServiceReports JudgeServices(const KnownObjects& known, const GetTaskSummaryResponse& summary,
                             WallTime now) {
  std::map<std::string_view, const ServiceTaskCounts*> rows;
  for (const ServiceTaskCounts& row : summary.services()) rows[row.service_id()] = &row;
  task_counts::Nodes nodes;
  for (const pb::Node* node : known.nodes) nodes[node->id()] = {std::shared_ptr<void>(), node};
  std::vector<TaskPtr> tasks;
  tasks.reserve(known.tasks.size());
  for (const pb::Task* task : known.tasks)
    tasks.push_back(std::make_shared<const Task>(TaskFromProto(*task)));
  const task_counts::ListView view(tasks, std::move(nodes));
  task_counts::Tally tally;
  tally.Begin(view);
  ServiceReports out;
  for (const pb::Service* service : known.services) {
    const auto row = rows.find(service->id());
    ServiceReport& report = out[service->id()];
    if (row != rows.end() && row->second->has_verdict()) {
      report = ReportOfRow(*row->second);
      continue;
    }
    const task_counts::Verdict verdict =
        task_counts::Judge({std::shared_ptr<void>(), service}, tally, view, now);
    report.state = verdict.state;
    report.reason = verdict.reason;
    report.counts = verdict.counts;
    if (verdict.task) report.task_id = verdict.task->id;
  }
  return out;
}

Result<ServiceReports> AskForReports(Invocation& run,
                                     const std::vector<const pb::Service*>& services) {
  if (services.empty()) return ServiceReports();
  GetTaskSummaryRequest request;
  request.set_verdicts(true);
  for (const pb::Service* service : services) request.add_service_ids(service->id());
  const auto summary = run.client.Call(swarmd::v1::TaskLists::kGetTaskSummary, request);
  if (IsLacking(summary.status())) return JudgeHere(run, services);
  if (!summary.ok()) return summary.status();
  ServiceReports out = JudgeServices({services, {}, {}}, *summary, run.environment.now());
  for (const auto& notice : AskForVolumeNotices(run.client, services)) {
    const auto report = out.find(notice.service_id());
    if (report != out.end()) volumes::AddNotice(notice, &report->second);
  }
  return out;
}

Result<ServiceReport> AskForReport(Invocation& run, const pb::Service& service) {
  SWARM_ASSIGN_OR_RETURN(ServiceReports reports, AskForReports(run, {&service}));
  return std::move(reports[service.id()]);
}

void PrintWarnings(Invocation& run, const std::vector<const pb::Service*>& services,
                   const ServiceReports& reports) {
  constexpr int kMostPrinted = 5;
  int count = 0;
  for (const pb::Service* service : services) {
    const auto report = reports.find(service->id());
    if (report == reports.end() || report->second.warning.empty() || ++count > kMostPrinted)
      continue;
    run.Warn("service " + NameOf(*service) + ": " + OneLine(report->second.warning));
  }
  if (count > kMostPrinted)
    run.Warn("further services with such a warning: " + std::to_string(count - kMostPrinted));
}

}  // namespace swarm::ctl
