#include "run/one_off_run.h"

#include <signal.h>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "base/foreign_texts.h"
#include "cli/interrupt_count.h"
#include "jobs/one_off.h"
#include "manager/resolve.h"
#include "output/meter.h"
#include "run/task_wait.h"
#include "streams/exec_command.h"
#include "swarmd/v1/task_streams.calls.h"
#include "swarmkit/v1/control.calls.h"
#include "tasks/task_reason.h"

namespace swarm::ctl {
namespace {

// How long to wait for a node to accept the task. A pull has no time limit.
constexpr Duration kTimeToGetNode = std::chrono::seconds(30);
constexpr Duration kTimeToReportFailure = std::chrono::seconds(3);
constexpr Duration kUsualTimeToStart = std::chrono::milliseconds(500);

class OneOffRun {
 public:
  OneOffRun(Invocation& run, const pb::Service& job) : run_(run), job_(job) {}

  Status Attach(const StreamRequest::Exec& exec) {
    Status status = StartAndAttach(exec);
    Remove();
    return status;
  }

  Result<pb::Task> Detach() {
    auto task = AwaitTask(pb::RUNNING, kTimeToGetNode);
    if (task.ok() && HasNeverRun(*task)) task = NotStarted(*task);
    if (!task.ok()) Remove();
    return task;
  }

 private:
  Status StartAndAttach(const StreamRequest::Exec& exec) {
    SWARM_ASSIGN_OR_RETURN(const pb::Task task, AwaitTask(pb::STARTING, kTimeToGetNode));
    if (task.status().state() > pb::RUNNING) return NotStarted(task);
    StreamRequest::Exec attach;
    attach.add_command(jobs::kAttachProgram);
    attach.set_standard_input(exec.standard_input());
    if (exec.has_terminal()) attach.mutable_terminal();
    if (!run_.environment.pause(Duration::zero())) return Interrupted();
    const InterruptCount interrupts;
    next_explanation_ = run_.environment.steady() + kUsualTimeToStart;
    const Status status = ExecInTask(
        run_, task.id(), std::move(attach),
        {.before_start = [&] { return interrupts.Value() > 0 ? Interrupted() : ExplainDelay(); },
         .goes_on = [&] { return PassInterrupts(task, interrupts.Value()); }});
    if (status.code() == Code::kCancelled && passed_interrupts_ > 1)
      return {Code::kCancelled, "the command was killed"};
    if (status.code() != Code::kFailedPrecondition) return status;
    // The stream reports only that the task is not running, so get the reason from the task.
    const auto ended = AwaitTask(pb::COMPLETE, kTimeToReportFailure);
    return ended.ok() && HasNeverRun(*ended) ? NotStarted(*ended) : status;
  }

  static Status Interrupted() { return {Code::kCancelled, "the command has not started"}; }
  static bool HasNeverRun(const pb::Task& task) {
    return HasFailed(task) &&
           (task.status().container().exit_code() == 0 ||
            foreign::Says(task.status().err(), foreign::Phrase::kProgramMissing));
  }
  static Status NotStarted(const pb::Task& task) {
    return {Code::kFailedPrecondition, "the command has not started: " + ReasonOf(task)};
  }

  // The first Ctrl-C goes to the command, and the second kills it. Returns whether it may go on.
  bool PassInterrupts(const pb::Task& task, int count) {
    if (std::exchange(passed_interrupts_, count) != 0 || count != 1) return count < 2;
    run_.err += "Interrupting the command. Press Ctrl-C again to kill it.\n";
    run_.Flush();
    // An older node passes no signals on, but sends the stop signal when the job goes.
    if (!SendInterrupt(task).ok()) Remove();
    return true;
  }

  Status SendInterrupt(const pb::Task& task) {
    StreamRequest first;
    first.set_task_id(task.id());
    first.mutable_signal()->set_number(SIGINT);
    SWARM_ASSIGN_OR_RETURN(
        const auto call,
        TaskCall::Open(run_.client, swarmd::v1::TaskStreams::kSignal, std::move(first)));
    return call->Exchange(Status::Ok, [](const StreamResponse&) { return Status::Ok(); });
  }

  // The node may hold the start back after the client has attached, for example for a volume.
  Status ExplainDelay() {
    if (run_.environment.steady() < next_explanation_) return Status::Ok();
    next_explanation_ = run_.environment.steady() + kUsualTimeToStart;
    pb::ListTasksRequest::Filters filters;
    filters.add_service_ids(job_.id());
    const auto tasks = ListTasks(run_.client, filters);
    if (tasks.ok() && !tasks->empty()) ShowError(tasks->front());
    return Status::Ok();
  }

  void ShowError(const pb::Task& task) {
    const std::string& error = task.status().err();
    if (error.empty() || std::exchange(shown_error_, error) == error) return;
    run_.Warn(error);
    if (run_.arguments.size() == 1 && !run_.flags.Given("entrypoint")) {
      run_.Warn(
          "no command was given, so the service's own command would run; press Ctrl-C and name a "
          "command, or enter the running task with `swarmctl exec " +
          run_.arguments[0] + " -- sh`");
    }
    run_.Flush();
  }

  // Waits until the job's task has reached `state`.
  Result<pb::Task> AwaitTask(pb::TaskState state, Duration timeout) {
    SteadyTime deadline = run_.environment.steady() + timeout;
    Meter meter(run_, "Preparing the container");
    const bool is_quiet = run_.flags.Bool("quiet") || run_.flags.Bool("quiet-pull");
    pb::Task out;
    const auto judge = [&](const std::vector<pb::Task>& tasks) -> Result<bool> {
      Status waiting(Code::kFailedPrecondition, "the job has no task, or was removed");
      for (const pb::Task& task : tasks) {
        out = task;
        if (task.status().state() >= state) return true;
        waiting = NotStarted(task);
        if (task.status().state() == pb::PREPARING && task.status().err().empty()) {
          deadline = run_.environment.steady() + timeout;
          if (!is_quiet) meter.Text(Escaped(task.status().message()));
        } else {
          meter.Erase();
          ShowError(task);
        }
      }
      if (run_.environment.steady() > deadline) return waiting;
      return false;
    };
    SWARM_RETURN_IF_ERROR(AwaitTasks(run_, job_.id(), judge));
    return out;
  }

  // Errors are ignored, because the leader removes a leftover job by itself.
  void Remove() {
    pb::RemoveServiceRequest request;
    request.set_service_id(job_.id());
    if (!std::exchange(removed_, true))
      (void)run_.client.Call(pb::Control::kRemoveService, request);
  }

  Invocation& run_;
  const pb::Service& job_;
  std::string shown_error_;
  SteadyTime next_explanation_;
  int passed_interrupts_ = 0;
  bool removed_ = false;
};

}  // namespace

Status AttachToJob(Invocation& run, const pb::Service& job, const StreamRequest::Exec& exec) {
  return OneOffRun(run, job).Attach(exec);
}

Result<pb::Task> AwaitDetachedJob(Invocation& run, const pb::Service& job) {
  return OneOffRun(run, job).Detach();
}

}  // namespace swarm::ctl
