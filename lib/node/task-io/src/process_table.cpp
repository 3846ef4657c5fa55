#include "task_io/process_table.h"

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

namespace swarm::task_io {
namespace {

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

}  // namespace

std::vector<std::string> UsualProcessTitles() {
  return {"UID", "PID", "PPID", "C", "STIME", "TTY", "TIME", "CMD"};
}

ProcessTable ReadProcessTable(const std::vector<std::string>& titles, std::vector<int> pids,
                              WallTime now) {
  std::ranges::sort(pids);
  ProcessTable out;
  for (const int pid : pids) {
    const auto columns = DescribeProcess(pid, now.time_since_epoch() / std::chrono::seconds(1));
    if (columns.empty()) continue;
    std::vector<std::string>& row = out.emplace_back();
    for (const std::string& title : titles) row.push_back(columns.at(title));
  }
  return out;
}

}  // namespace swarm::task_io
