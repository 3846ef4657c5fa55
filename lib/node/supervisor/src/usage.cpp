#include "supervisor/usage.h"

#include <dirent.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <memory>
#include <optional>

#include "base/strings.h"
#include "supervisor/system.h"

namespace swarm::supervisor {
namespace {

using Figure = std::optional<std::uint64_t>;

// cgroup v1 reports "no limit" as the largest number of pages.
constexpr std::uint64_t kNoMemoryLimit = std::uint64_t{1} << 62;
// This limit keeps a task that forks without end from keeping the executor busy.
constexpr std::size_t kMostCountedProcesses = 10'000;

Figure LeadingNumber(std::string_view text) {
  std::uint64_t number = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), number);
  return parsed.ec == std::errc() ? Figure(number) : std::nullopt;
}

// Returns the sum of the numbers after `key`, wherever `key` begins a word.
Figure SumAfter(std::string_view text, std::string_view key) {
  Figure sum;
  for (std::size_t at = text.find(key); at != text.npos; at = text.find(key, at + 1)) {
    if (at > 0 && text[at - 1] != '\n' && text[at - 1] != ' ') continue;
    sum = sum.value_or(0) + LeadingNumber(text.substr(at + key.size())).value_or(0);
  }
  return sum;
}

// Returns the content of the file from the first cgroup that has it.
std::string GroupFile(const std::vector<PlanGroup>& groups, const char* name) {
  for (const PlanGroup& group : groups) {
    std::string text = ReadWhole(group.folder + "/" + name);
    if (!text.empty()) return text;
  }
  return {};
}

Figure GroupCpu(const std::vector<PlanGroup>& groups) {
  if (const Figure nanos = LeadingNumber(GroupFile(groups, "cpuacct.usage"))) return nanos;
  // Try the cpu.stat of every cgroup, because cgroup v1 also has that file, but without usage_usec.
  for (const PlanGroup& group : groups) {
    const Figure micros = SumAfter(ReadWhole(group.folder + "/cpu.stat"), "usage_usec ");
    if (micros) return *micros * 1000;
  }
  return std::nullopt;
}

Figure GroupMemory(const std::vector<PlanGroup>& groups, std::uint64_t* limit) {
  Figure used = LeadingNumber(GroupFile(groups, "memory.usage_in_bytes"));
  const bool is_v1 = used.has_value();
  if (!is_v1) used = LeadingNumber(GroupFile(groups, "memory.current"));
  if (!used) return std::nullopt;
  const Figure most =
      LeadingNumber(GroupFile(groups, is_v1 ? "memory.limit_in_bytes" : "memory.max"));
  *limit = most && *most < kNoMemoryLimit ? *most : 0;
  const Figure cache =
      SumAfter(GroupFile(groups, "memory.stat"), is_v1 ? "total_inactive_file " : "inactive_file ");
  return *used - std::min(*used, cache.value_or(0));
}

void AddDiskUsage(const std::vector<PlanGroup>& groups, TaskUsage* usage) {
  std::string text = GroupFile(groups, "blkio.throttle.io_service_bytes_recursive");
  const bool is_v1 = !text.empty();
  if (!is_v1) text = GroupFile(groups, "io.stat");
  usage->disk_read_bytes = SumAfter(text, is_v1 ? "Read " : "rbytes=");
  usage->disk_written_bytes = SumAfter(text, is_v1 ? "Write " : "wbytes=");
}

// Appends the children of the process to `all`. /proc lists them separately for each thread.
void AddChildren(const std::string& pid, std::vector<std::string>* all) {
  const std::string threads = "/proc/" + pid + "/task/";
  const std::unique_ptr<DIR, int (*)(DIR*)> folder(opendir(threads.c_str()), &closedir);
  while (const dirent* entry = folder ? readdir(folder.get()) : nullptr) {
    if (entry->d_name[0] == '.') continue;
    const auto children =
        base::SplitNonEmpty(ReadWhole(threads + entry->d_name + "/children"), " ");
    all->insert(all->end(), children.begin(), children.end());
  }
}

// Sums the usage of the supervisor's descendants. The CPU time of an exited process is included in
// the figures of the parent that reaped it.
TaskUsage SumOfDescendants(std::int32_t supervisor) {
  const auto tick = static_cast<std::uint64_t>(1'000'000'000 / sysconf(_SC_CLK_TCK));
  const auto page = static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  TaskUsage out;
  std::vector<std::string> all = {std::to_string(supervisor)};
  for (std::size_t i = 0; i < std::min(all.size(), kMostCountedProcesses); ++i) {
    const std::string pid = all[i];
    const std::string stat = ReadWhole("/proc/" + pid + "/stat");
    // The fields are numbered as in proc(5). The second, the name, may contain anything.
    const auto fields = base::SplitNonEmpty(stat.substr(stat.rfind(')') + 1), " ");
    if (fields.size() < 22) continue;
    const auto field = [&](std::size_t n) { return LeadingNumber(fields[n - 3]).value_or(0); };
    out.cpu_nanos += (field(16) + field(17)) * tick;
    if (i > 0) {
      out.cpu_nanos += (field(14) + field(15)) * tick;
      out.processes += field(20);
      out.memory_bytes += field(24) * page;
    }
    AddChildren(pid, &all);
  }
  return out;
}

}  // namespace

TaskUsage ReadUsage(const std::vector<PlanGroup>& groups, std::int32_t supervisor) {
  std::uint64_t limit = 0;
  const Figure cpu = GroupCpu(groups);
  const Figure memory = GroupMemory(groups, &limit);
  const Figure processes = LeadingNumber(GroupFile(groups, "pids.current"));
  TaskUsage out = cpu && memory && processes ? TaskUsage() : SumOfDescendants(supervisor);
  out.cpu_nanos = cpu.value_or(out.cpu_nanos);
  out.memory_bytes = memory.value_or(out.memory_bytes);
  out.processes = processes.value_or(out.processes);
  out.memory_limit_bytes = limit;
  AddDiskUsage(groups, &out);
  return out;
}

std::vector<int> ProcessesOfTask(std::int32_t supervisor, bool container) {
  // Leave out the supervisor's helpers. They run the supervisor's executable. For a container,
  // compare the PID namespace instead, because the OCI runtime must be left out too.
  const auto identity_of = [container](const std::string& pid) {
    std::error_code ignored;
    return std::filesystem::read_symlink("/proc/" + pid + (container ? "/ns/pid" : "/exe"),
                                         ignored);
  };
  std::vector<std::string> all = {std::to_string(supervisor)};
  const std::filesystem::path helper_identity = identity_of(all[0]);
  std::vector<int> out;
  for (std::size_t i = 0; i < all.size() && out.size() < kMostCountedProcesses; ++i) {
    const std::string pid = all[i];
    if (i > 0 && (helper_identity.empty() || identity_of(pid) != helper_identity)) {
      out.push_back(static_cast<int>(LeadingNumber(pid).value_or(0)));
    }
    AddChildren(pid, &all);
  }
  return out;
}

void AddNetworkUsage(std::string_view devices, TaskUsage* usage) {
  if (devices.empty()) return;
  std::uint64_t received = 0;
  std::uint64_t sent = 0;
  for (const std::string& line : base::SplitNonEmpty(devices, "\n")) {
    const std::size_t colon = line.find(':');
    if (colon == std::string::npos || base::Trim(std::string_view(line).substr(0, colon)) == "lo") {
      continue;
    }
    const auto numbers = base::SplitNonEmpty(line.substr(colon + 1), " ");
    if (numbers.size() < 9) continue;
    received += LeadingNumber(numbers[0]).value_or(0);
    sent += LeadingNumber(numbers[8]).value_or(0);
  }
  usage->network_received_bytes = received;
  usage->network_sent_bytes = sent;
}

}  // namespace swarm::supervisor
