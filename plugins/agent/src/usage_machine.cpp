#include "usage_machine.h"

#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <string>
#include <vector>

namespace swarm::agent {
namespace {

// The numbers that follow `key` on the line that begins with it.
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
std::string BeginningOf(FileSystem& files, std::string_view path) {
  constexpr std::size_t kEnough = 512;
  const auto file = files.Open(path, {});
  if (!file.ok()) return {};
  auto text = (*file)->Read(0, kEnough);
  return text.ok() ? *std::move(text) : std::string();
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

}  // namespace swarm::agent
