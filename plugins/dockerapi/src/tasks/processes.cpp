#include "tasks/processes.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/sysinfo.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <ctime>
#include <map>
#include <vector>

#include "base/fd.h"
#include "base/strings.h"
#include "json_message.h"
#include "rights/records.h"
#include "task_io/signals.h"
#include "text/json.h"

namespace swarm::dockerapi {
namespace {

constexpr Duration kKillTimeout = std::chrono::seconds(10);
constexpr Duration kKillPoll = std::chrono::milliseconds(20);
constexpr unsigned kPseudoTerminalMajor = 136;

// Reads at most 4 KiB of /proc/PID/NAME.
std::string ReadProcFile(int pid, const char* name) {
  const std::string path = "/proc/" + std::to_string(pid) + "/" + name;
  const base::Fd file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::array<char, 4096> bytes{};
  const ssize_t size = file ? read(file.get(), bytes.data(), bytes.size()) : 0;
  return {bytes.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))};
}

std::string PercentText(std::int64_t part, std::int64_t whole) {
  const std::int64_t tenths = part * 1000 / std::max<std::int64_t>(whole, 1);
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10);
}

// Uses the C library, because std::chrono would load the whole database of time zones.
std::string StartTimeText(std::time_t now, std::int64_t age) {
  constexpr std::int64_t kDay = 86'400;
  const std::time_t start = now - age;
  std::tm parts{};
  localtime_r(&start, &parts);
  std::array<char, 16> out{};
  return {out.data(), std::strftime(out.data(), out.size(), age < kDay ? "%H:%M" : "%b%d", &parts)};
}

// Returns the columns of ps(1) by their titles, or nothing if the process has exited.
std::map<std::string, std::string> DescribeProcess(int pid, std::time_t now) {
  const std::string stat = ReadProcFile(pid, "stat");
  const std::string status = ReadProcFile(pid, "status");
  // The name may have spaces and parentheses.
  const std::size_t name_at = stat.find('(') + 1;
  const std::size_t name_end = stat.rfind(')');
  const auto fields = base::SplitNonEmpty(stat.substr(name_end + 1), " ");
  const auto users =
      base::SplitNonEmpty(status.substr(std::min(status.find("\nUid:"), status.size())), "\t\n");
  if (fields.size() < 22 || users.size() < 3) return {};
  // The numbers are those of proc_pid_stat(5).
  const auto field = [&fields](std::size_t number) -> std::int64_t {
    return std::atoll(fields[number - 3].c_str());
  };
  struct sysinfo machine{};
  sysinfo(&machine);
  const std::int64_t tick_rate = sysconf(_SC_CLK_TCK);
  const std::int64_t age = machine.uptime * tick_rate - field(22);
  const std::int64_t seconds = (field(14) + field(15)) / tick_rate;
  const std::int64_t resident = field(24) * sysconf(_SC_PAGESIZE);
  const auto terminal = static_cast<dev_t>(field(7));
  std::string command(base::Trim(base::Join(base::Split(ReadProcFile(pid, "cmdline"), 0), " ")));
  if (command.empty()) command = "[" + stat.substr(name_at, name_end - name_at) + "]";
  // A container must not send escape sequences to the operator's terminal.
  std::ranges::replace_if(command, [](unsigned char c) { return c < ' '; }, ' ');

  std::map<std::string, std::string> out;
  out["UID"] = out["USER"] = users[2] == "0" ? "root" : users[2];
  out["PID"] = std::to_string(pid);
  out["STAT"] = fields[0];
  out["PPID"] = fields[1];
  out["%CPU"] = PercentText(field(14) + field(15), age);
  out["C"] = base::Split(out["%CPU"], '.')[0];
  out["%MEM"] =
      PercentText(resident, static_cast<std::int64_t>(machine.totalram) * machine.mem_unit);
  out["VSZ"] = std::to_string(field(23) / 1024);
  out["RSS"] = std::to_string(resident / 1024);
  out["TTY"] =
      major(terminal) == kPseudoTerminalMajor ? "pts/" + std::to_string(minor(terminal)) : "?";
  out["STIME"] = out["START"] = StartTimeText(now, age / tick_rate);
  out["TIME"] = fmt::format("{:02}:{:02}:{:02}", seconds / 3600, seconds / 60 % 60, seconds % 60);
  out["CMD"] = out["COMMAND"] = command;
  return out;
}

Result<std::vector<std::string>> ProcessTitles(std::string options) {
  std::erase_if(options, [](char c) { return c == '-' || c == 'w'; });
  if (options.empty() || options == "ef")
    return base::Split("UID PID PPID C STIME TTY TIME CMD", ' ');
  if (options == "aux")
    return base::Split("USER PID %CPU %MEM VSZ RSS TTY STAT START TIME COMMAND", ' ');
  return Status(Code::kInvalidArgument,
                "for a task, `docker top` takes only the options `-ef` and `aux`");
}

// [blocking]
std::string ProcessTable(const std::vector<std::string>& titles, std::vector<int> pids,
                         WallTime now) {
  std::ranges::sort(pids);
  std::string json;
  {
    ObjectWriter out(json);
    {
      ArrayWriter head(out.Key("Titles"));
      for (const std::string& title : titles) text::AppendString(title, head.Next());
    }
    ArrayWriter rows(out.Key("Processes"));
    for (const int pid : pids) {
      const auto columns = DescribeProcess(pid, now.time_since_epoch() / std::chrono::seconds(1));
      if (columns.empty()) continue;
      ArrayWriter row(rows.Next());
      for (const std::string& title : titles) text::AppendString(columns.at(title), row.Next());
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
    done(ProcessTable(titles, *pids, now));
  });
  std::string json = co_await table;
  co_return JsonResponse(std::move(json));
}

}  // namespace swarm::dockerapi
