#include "output/meter.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "output/words.h"

namespace swarm::ctl {
namespace {

constexpr Duration kQuietOnTerminal = std::chrono::milliseconds(500);
constexpr Duration kRedrawInterval = std::chrono::milliseconds(100);
constexpr Duration kQuietInLog = std::chrono::seconds(2);
constexpr Duration kLogLineInterval = std::chrono::seconds(5);

// The cursor rests below the line, so that a prompt or another program does not overwrite it.
constexpr std::string_view kErasePreviousLine = "\x1b[1A\r\x1b[K";

SteadyTime SteadyNow(const Invocation& run) {
  return run.environment.steady ? run.environment.steady() : SteadyTime();
}

}  // namespace

Meter::Meter(Invocation& run, std::string title)
    : run_(run),
      title_(std::move(title)),
      columns_(run.environment.columns ? run.environment.columns() : 0),
      began_(SteadyNow(run)),
      due_(began_ + (columns_ > 0 ? kQuietOnTerminal : kQuietInLog)) {}

void Meter::Bytes(std::uint64_t done, std::uint64_t total, std::string_view more) {
  if (!IsDue()) return;
  const auto bytes = static_cast<double>(done);
  std::string text = IecBytes(done);
  if (total > 0 && done <= total) {
    const auto percent = static_cast<int>(100 * bytes / static_cast<double>(total));
    text += fmt::format(" of {} ({}%)", IecBytes(total), percent);
  }
  if (!more.empty()) text += fmt::format(", {}", more);
  const double seconds = std::chrono::duration<double>(SteadyNow(run_) - began_).count();
  if (done > 0 && seconds > 0)
    text += fmt::format(", {}/s", IecBytes(static_cast<std::uint64_t>(bytes / seconds)));
  Show(text);
}

void Meter::Text(std::string_view text) {
  if (IsDue()) Show(text);
}

void Meter::Step(std::string_view text) { Show(text); }

void Meter::Erase() {
  if (!std::exchange(drawn_, false)) return;
  shown_.clear();
  run_.err.AppendRaw(kErasePreviousLine);
  run_.Flush();
}

bool Meter::IsDue() const { return SteadyNow(run_) >= due_; }

void Meter::Show(std::string_view text) {
  std::string line = Escaped(fmt::format("{}: {}", title_, text));
  if (line == shown_) return;
  due_ = SteadyNow(run_) + (columns_ > 0 ? kRedrawInterval : kLogLineInterval);
  shown_ = line;
  if (columns_ > 0) {
    if (std::exchange(drawn_, true)) run_.err.AppendRaw(kErasePreviousLine);
    line = Shortened(line, static_cast<std::size_t>(columns_ - 1));
  }
  run_.err += line + "\n";
  run_.Flush();
}

std::string CountText(std::uint64_t done, std::uint64_t total, std::string_view plural) {
  if (total == 0) return fmt::format("{} {}", done, plural);
  return fmt::format("{} of {} {}", done, total, plural);
}

}  // namespace swarm::ctl
