#include "task_output/log_records.h"

#include <algorithm>
#include <charconv>

#include "base/parse_time.h"
#include "base/time_text.h"

namespace swarm::task_output {
namespace {

constexpr std::uint64_t kBlock = 64 << 10;

}  // namespace

std::optional<LogLine> ParseLogRecord(std::string_view record) {
  constexpr std::size_t kTime = sizeof "2026-01-31T12:00:00.000000001Z" - 1;
  constexpr std::string_view kNames[] = {" stdout ", " stderr "};
  LogLine out;
  const auto time = base::ParseUnixNanos(record.substr(0, kTime));
  if (!time || record.size() < kTime) return std::nullopt;
  out.unix_nanos = *time;
  record.remove_prefix(kTime);
  out.standard_error = record.starts_with(kNames[1]);
  if (!out.standard_error && !record.starts_with(kNames[0])) return std::nullopt;
  record.remove_prefix(kNames[0].size());
  const bool whole = record.starts_with("F ");
  if (!whole && !record.starts_with("P ")) return std::nullopt;
  out.data = record.substr(2);
  if (whole) out.data += '\n';
  return out;
}

std::string LogRecordOf(const LogLine& line) {
  constexpr std::size_t kLongestPiece = 16 << 10;
  constexpr std::int64_t kSecond = 1'000'000'000;
  const std::string head = base::TimeText(line.unix_nanos / kSecond,
                                          static_cast<std::int32_t>(line.unix_nanos % kSecond),
                                          base::Fraction::kNineDigits) +
                           (line.standard_error ? " stderr " : " stdout ");
  std::string out;
  for (std::string_view rest = line.data; !rest.empty();) {
    const std::string_view piece = rest.substr(0, std::min(rest.find('\n'), kLongestPiece));
    const bool whole = rest.substr(piece.size()).starts_with('\n');
    out.append(head).append(whole ? "F " : "P ").append(piece).append("\n");
    rest.remove_prefix(piece.size() + (whole ? 1 : 0));
  }
  return out;
}

std::vector<std::uint64_t> ListLogFiles(FileSystem& files, const std::string& folder) {
  std::vector<std::uint64_t> out;
  const auto names = files.List(folder);
  if (!names.ok()) return out;
  for (const std::string& name : *names) {
    std::uint64_t number = 0;
    const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), number);
    if (error == std::errc() && end == name.data() + name.size()) out.push_back(number);
  }
  std::sort(out.begin(), out.end());
  return out;
}

std::string LogFilePath(const std::string& folder, std::uint64_t number) {
  return folder + "/" + std::to_string(number);
}

LogPosition FindTail(FileSystem& files, const std::string& folder,
                     const std::vector<std::uint64_t>& numbers, std::uint64_t count) {
  // Count newlines backwards from the end. A record begins after each newline except the very last.
  std::uint64_t newlines = 0;
  for (std::size_t i = numbers.size(); i-- > 0;) {
    const auto file = files.Open(LogFilePath(folder, numbers[i]), {});
    if (!file.ok()) continue;
    const auto size = (*file)->Size();
    for (std::uint64_t end = size.ok() ? *size : 0; end > 0;) {
      const std::uint64_t begin = end > kBlock ? end - kBlock : 0;
      const auto block = (*file)->Read(begin, end - begin);
      if (!block.ok()) break;
      for (std::size_t at = block->size(); at-- > 0;) {
        if ((*block)[at] == '\n' && newlines++ == count) return {numbers[i], begin + at + 1};
      }
      end = begin;
    }
  }
  return {numbers.empty() ? 0 : numbers.front(), 0};
}

}  // namespace swarm::task_output
