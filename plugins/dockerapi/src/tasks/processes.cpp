#include "tasks/processes.h"

#include <chrono>
#include <vector>

#include "base/strings.h"
#include "json_message.h"
#include "rights/records.h"
#include "task_io/process_table.h"
#include "task_io/signals.h"
#include "text/json.h"

namespace swarm::dockerapi {
namespace {

constexpr Duration kKillTimeout = std::chrono::seconds(10);
constexpr Duration kKillPoll = std::chrono::milliseconds(20);

Result<std::vector<std::string>> ProcessTitles(std::string options) {
  std::erase_if(options, [](char c) { return c == '-' || c == 'w'; });
  if (options.empty() || options == "ef") return task_io::UsualProcessTitles();
  if (options == "aux")
    return base::Split("USER PID %CPU %MEM VSZ RSS TTY STAT START TIME COMMAND", ' ');
  return Status(Code::kInvalidArgument,
                "for a task, `docker top` takes only the options `-ef` and `aux`");
}

// [blocking]
std::string ProcessTableJson(const std::vector<std::string>& titles, const std::vector<int>& pids,
                             WallTime now) {
  std::string json;
  {
    ObjectWriter out(json);
    {
      ArrayWriter head(out.Key("Titles"));
      for (const std::string& title : titles) text::AppendString(title, head.Next());
    }
    ArrayWriter rows(out.Key("Processes"));
    for (const auto& columns : task_io::ReadProcessTable(titles, pids, now)) {
      ArrayWriter row(rows.Next());
      for (const std::string& column : columns) text::AppendString(column, row.Next());
    }
  }
  return json;
}

// Docker's clients expect a conflict for a container that does not run.
Response ProcessFailure(const Status& status) {
  if (status.code() != Code::kFailedPrecondition) return ErrorResponse(status);
  return ErrorResponse(409, status.message());
}

}  // namespace

AsyncResponse SignalContainer(Api& api, const Call& call, const TaskContainer& container) {
  const std::string name(call.request.Query("signal"));
  const std::optional<int> number = name.empty() ? SIGKILL : task_io::SignalNumber(name);
  if (!number) {
    co_return Status(Code::kInvalidArgument,
                     "invalid signal: " + name + "; use a name such as HUP, or 1 to 64");
  }
  const Future<Status> sent;
  api.own.tasks->Signal(container.task->id(), *number, sent.Callback());
  const Status status = co_await sent;
  RecordTaskCall(api, *container.task, "Kill", "signal " + std::to_string(*number), status);
  if (!status.ok()) co_return ProcessFailure(status);
  // An engine answers SIGKILL only after the container has exited, so wait too.
  for (Duration waited{}; *number == SIGKILL && waited < kKillTimeout; waited += kKillPoll) {
    const std::optional<TaskContainer> now = FindOwnTask(api, container.task->id());
    if (!now || !now->CheckIsRunning().ok()) break;
    SWARM_CO_RETURN_IF_ERROR(co_await Pause(api.scope, kKillPoll));
  }
  co_return EmptyResponse(204);
}

AsyncResponse ListContainerProcesses(Api& api, const Call& call, const TaskContainer& container) {
  SWARM_CO_ASSIGN_OR_RETURN(const auto titles,
                            ProcessTitles(std::string(call.request.Query("ps_args"))));
  const Future<Result<std::vector<int>>> listed;
  api.own.tasks->ListProcesses(container.task->id(), listed.Callback());
  const Result<std::vector<int>> pids = co_await listed;
  if (!pids.ok()) co_return ProcessFailure(pids.status());
  // Use the blocking loop: reading a process's command line blocks if the process hangs in the
  // kernel.
  const Future<std::string> table;
  api.aside().Post([titles, pids, now = api.clock.Now(), done = table.Callback()] {
    done(ProcessTableJson(titles, *pids, now));
  });
  std::string json = co_await table;
  co_return JsonResponse(std::move(json));
}

}  // namespace swarm::dockerapi
