#include "output/display.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "output/output.h"
#include "output/words.h"
#include "tasks/task_reason.h"

namespace swarm::ctl {
namespace {

constexpr std::size_t kBarWidth = 30;
constexpr std::size_t kStateWidth = 12;
constexpr std::size_t kMostTroubles = 5;
constexpr char kThere = '#';
constexpr char kOnItsWay = '-';

std::string Bar(const std::string& name, std::uint64_t count, std::uint64_t total, char mark) {
  const std::uint64_t whole = std::max<std::uint64_t>(total, 1);
  // What there is of something shows.
  std::size_t filled = std::min(kBarWidth, static_cast<std::size_t>(count * kBarWidth / whole));
  if (count > 0) filled = std::max<std::size_t>(filled, 1);
  std::string label = name;
  label.resize(std::max(kStateWidth, label.size()), ' ');
  return "  " + label + "[" + std::string(filled, mark) + std::string(kBarWidth - filled, '.') +
         "] " + std::to_string(count);
}

// Where the first `count` characters of `text` end.
std::size_t EndOf(std::string_view text, int count) {
  for (std::size_t at = 0; at < text.size(); ++at) {
    const bool begins = (static_cast<unsigned char>(text[at]) & 0xc0) != 0x80;
    if (begins && count-- <= 0) return at;
  }
  return text.size();
}

// Takes one line of the terminal, and shows where it was cut; no byte sequences that control it.
std::string Fit(const std::string& text, int columns) {
  const std::string line = Escaped(text);
  const bool whole = EndOf(line, columns - 1) == line.size();
  return whole ? line : line.substr(0, EndOf(line, columns - 2)) + "\u2026";
}

}  // namespace

void WrapReason(std::string text, int columns, std::vector<std::string>* out) {
  constexpr int kIndent = 4;
  const bool whole = WaitsForVolume(text) && columns > 2 * kIndent;
  const int most_lines = whole ? 40 : 8;
  for (int line = 1; line < most_lines; ++line) {
    const std::size_t end = EndOf(text, columns - 1);
    const std::size_t space = text.rfind(' ', end);
    const bool long_word = space == std::string::npos || space <= kIndent;
    if (end == text.size() || (long_word && !whole)) break;
    out->push_back(text.substr(0, long_word ? end : space));
    text = std::string(kIndent, ' ') + text.substr(long_word ? end : space + 1);
  }
  out->push_back(std::move(text));
}

std::string Display::Draw(const std::vector<std::string>& lines) {
  if (lines == block_) return "";
  std::string out;
  if (!block_.empty()) out += "\x1b[" + std::to_string(block_.size()) + "A";
  for (const std::string& line : lines) out += "\r\x1b[K" + Fit(line, columns_) + "\n";
  // What the block was longer before.
  if (block_.size() > lines.size()) out += "\x1b[J";
  block_ = lines;
  return out;
}

std::string Display::Show(const Progress& progress) {
  if (columns_ == 0) return Note(rollout::LogLine(progress));
  std::vector<std::string> lines{title_ + ": " + ProgressText(progress)};
  const std::uint64_t total = progress.wanted + progress.leftover;
  for (auto it = progress.states.rbegin(); it != progress.states.rend(); ++it) {
    const char mark = it->first >= pb::RUNNING ? kThere : kOnItsWay;
    lines.push_back(Bar(ToLower(pb::TaskState_Name(it->first)), it->second, total, mark));
  }
  const auto others = [&](const char* name, std::uint64_t count, char mark) {
    if (count > 0) lines.push_back(Bar(name, count, total, mark));
  };
  others("old running", progress.outdated, kThere);
  others("to create", progress.missing, kOnItsWay);
  others("to stop", progress.leftover, kOnItsWay);
  for (std::size_t i = 0; i < progress.activities.size() && i < kMostTroubles; ++i) {
    lines.push_back("  " + progress.activities[i]);
  }
  for (std::size_t i = 0; i < progress.troubles.size() && i < kMostTroubles; ++i) {
    WrapReason("  " + progress.troubles[i], columns_, &lines);
  }
  return Draw(lines);
}

std::string Display::Note(const std::string& text) {
  const std::string line = title_ + ": " + text;
  if (columns_ != 0) return Draw({line});
  if (line == last_) return "";
  last_ = line;
  return Escaped(line) + "\n";
}

}  // namespace swarm::ctl
