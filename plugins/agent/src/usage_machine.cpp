#include "usage_machine.h"

#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <string>
#include <vector>

#include "base/strings.h"
#include "proc_files.h"

namespace swarm::agent {
namespace {

// Returns the numbers that follow `key` on the line that begins with it.
std::vector<std::uint64_t> NumbersAfter(std::string_view text, std::string_view key) {
  while (!text.starts_with(key)) {
    const std::size_t end = text.find('\n');
    if (end == std::string_view::npos) return {};
    text.remove_prefix(end + 1);
  }
  text.remove_prefix(key.size());
  std::vector<std::uint64_t> out;
  for (;;) {
    text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
    std::uint64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc()) return out;
    out.push_back(number);
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  }
}

// Files of /proc have no size, so ReadFile would read nothing.
std::string BeginningOf(FileSystem& files, std::string_view path, std::size_t size = 512) {
  const auto file = files.Open(path, {});
  if (!file.ok()) return {};
  auto text = (*file)->Read(0, size);
  return text.ok() ? *std::move(text) : std::string();
}

// Replaces the sample's memory figures with those of the cgroup in `folder`, if the cgroup has less
// memory left. Only anonymous memory counts as used, because the kernel can drop the page cache.
void ApplyGroupLimit(FileSystem& files, const std::string& folder, bool version1,
                     MachineSample* sample) {
  const auto limit = NumbersAfter(
      BeginningOf(files, folder + (version1 ? "/memory.limit_in_bytes" : "/memory.max")), "");
  if (limit.empty() || limit[0] >= *sample->memory_bytes + sample->available_bytes) return;
  const std::string stat = BeginningOf(files, folder + "/memory.stat", 4096);
  std::uint64_t used = 0;
  for (const std::string key : {"active_anon ", "inactive_anon "}) {
    for (const std::uint64_t bytes : NumbersAfter(stat, version1 ? "total_" + key : key))
      used += bytes;
  }
  used = std::min(used, limit[0]);
  if (limit[0] - used >= sample->available_bytes) return;
  sample->memory_bytes = used;
  sample->available_bytes = limit[0] - used;
}

}  // namespace

MachineSample ParseMachineSample(std::string_view stat, std::string_view meminfo,
                                 std::uint64_t ticks_per_second) {
  enum : unsigned char { kUser, kNice, kSystem, kIdle, kIoWait, kIrq, kSoftIrq };
  MachineSample out;
  if (const auto ticks = NumbersAfter(stat, "cpu "); ticks.size() > kSoftIrq) {
    out.cpu_nanos = (ticks[kUser] + ticks[kNice] + ticks[kSystem] + ticks[kIrq] + ticks[kSoftIrq]) *
                    (1'000'000'000 / ticks_per_second);
  }
  const auto total = NumbersAfter(meminfo, "MemTotal:");
  const auto available = NumbersAfter(meminfo, "MemAvailable:");
  if (!total.empty() && !available.empty() && total[0] >= available[0]) {
    out.memory_bytes = (total[0] - available[0]) * 1024;
    out.available_bytes = available[0] * 1024;
  }
  return out;
}

MachineSample SampleMachine(FileSystem& files) {
  return ParseMachineSample(BeginningOf(files, "/proc/stat"), BeginningOf(files, "/proc/meminfo"),
                            static_cast<std::uint64_t>(sysconf(_SC_CLK_TCK)));
}

MachineSample TightestMemory(FileSystem& files, MachineSample machine) {
  if (!machine.memory_bytes) return machine;
  for (const std::string& line : base::SplitNonEmpty(ReadProc(files, "self/cgroup"), "\n")) {
    const std::size_t slash = line.find('/');
    const std::string_view head = std::string_view(line).substr(0, slash);
    const bool version1 = head.ends_with(":memory:");
    if (slash == std::string::npos || (!version1 && head != "0::")) continue;
    const std::string root = version1 ? "/sys/fs/cgroup/memory" : "/sys/fs/cgroup";
    for (std::string folder = root + line.substr(slash); folder.size() >= root.size();
         folder.resize(folder.rfind('/')))
      ApplyGroupLimit(files, folder, version1, &machine);
  }
  return machine;
}

std::string JudgeMemory(const MachineSample& sample, bool held) {
  constexpr std::uint64_t kEnough = 512 << 20;
  if (!sample.memory_bytes) return {};
  const std::uint64_t total = *sample.memory_bytes + sample.available_bytes;
  const std::uint64_t least = std::min(total / 20, kEnough);
  if (sample.available_bytes >= (held ? least + (least / 4) : least)) return {};
  return "only " + std::to_string(sample.available_bytes >> 20) + " of " +
         std::to_string(total >> 20) +
         " MiB are available, so the kernel may kill processes: limit, move or stop a service";
}

std::string LargestService(const MemoryByService& services, const std::string& former) {
  const auto largest = std::ranges::max_element(services, {}, &MemoryByService::value_type::second);
  if (largest == services.end()) return "";
  const auto held = services.find(former);
  const bool stays = held != services.end() && largest->second < held->second + (held->second / 4);
  return stays ? former : largest->first;
}

}  // namespace swarm::agent
