#include "output/wrap.h"

#include <algorithm>
#include <initializer_list>
#include <vector>

#include "base/strings.h"
#include "gotext/runes.h"

namespace swarm::ctl {
namespace {

constexpr std::size_t kNone = std::string_view::npos;

bool StartsWithAny(std::string_view text, std::initializer_list<std::string_view> starts) {
  return std::ranges::any_of(starts, [text](auto start) { return text.starts_with(start); });
}

std::size_t IndentOf(std::string_view line) {
  return std::min(line.find_first_not_of(' '), line.size());
}

// Returns the end of the word or command that begins at `start`. A command is either in backticks,
// or it follows a colon or two spaces and fills the rest of the line.
std::size_t EndOfUnit(std::string_view line, std::size_t start) {
  const std::string_view before = line.substr(0, start);
  const bool set_off = before.ends_with(": ") || before.ends_with("  ");
  if (set_off && StartsWithAny(line.substr(start), {"swarmctl ", "sudo ", "ufw ", "firewall-cmd "}))
    return line.size();
  std::size_t end = start;
  for (; end < line.size() && line[end] != ' '; ++end) {
    if (line[end] != '`') continue;
    if (const std::size_t closing = line.find('`', end + 1); closing != kNone) end = closing;
  }
  return end;
}

template <class Wrap>
std::string EachLine(std::string_view text, Wrap wrap) {
  std::vector<std::string> lines = base::Split(text, '\n');
  for (std::string& line : lines) line = wrap(line);
  return base::Join(lines, "\n");
}

// Joins the lines of each sentence that spans several lines of the help text.
std::string JoinBrokenSentences(std::string_view help) {
  std::string out;
  bool in_sentence = false;
  for (const std::string& line : base::Split(help, '\n')) {
    const bool prose = !line.empty() && line.front() != ' ';
    if (in_sentence && prose) out.back() = ' ';
    out += line + "\n";
    in_sentence = prose && !line.ends_with('.') && !line.ends_with(':');
  }
  out.pop_back();
  return out;
}

}  // namespace

std::string WrappedLine(std::string_view line, std::size_t width, std::size_t indent) {
  if (width == 0) return std::string(line);
  std::string out;
  std::size_t column = 0;
  for (std::size_t end = 0; end < line.size();) {
    const std::size_t start = end + IndentOf(line.substr(end));
    const std::size_t gap = start - end;
    end = EndOfUnit(line, start);
    const std::string_view unit = line.substr(start, end - start);
    const std::size_t length = gotext::CountRunes(unit);
    const bool breaks = length > 0 && column > indent && column + gap + length > width;
    out += breaks ? "\n" + std::string(indent, ' ') : std::string(gap, ' ');
    out += unit;
    column = (breaks ? indent : column + gap) + length;
  }
  return out;
}

std::string WrappedError(std::string_view text, std::size_t width) {
  return EachLine(text, [width](const std::string& line) {
    return WrappedLine(line, width, IndentOf(line) + 2);
  });
}

std::string WrappedNotices(std::string_view text, std::size_t width) {
  return EachLine(text, [width](const std::string& line) {
    const bool notice = StartsWithAny(line, {"Error: ", "Warning: ", "Note: ", "hint: "});
    return notice ? WrappedLine(line, width, 2) : line;
  });
}

std::string WrappedHelp(std::string_view text, std::size_t width) {
  constexpr std::size_t kMinDescriptionWidth = 30;
  constexpr std::size_t kNarrowIndent = 10;
  if (width == 0) return std::string(text);
  return EachLine(JoinBrokenSentences(text), [width](const std::string& line) {
    const std::size_t indent = IndentOf(line);
    if (indent == 0) return WrappedLine(line, width, 0);
    // An indented line is either a row of two columns, or an example, which is not wrapped.
    const std::size_t gap = line.find("  ", indent);
    if (gap == kNone || line.find("  swarmctl ") != kNone) return line;
    const std::size_t column = gap + IndentOf(line.substr(gap));
    if (column + kMinDescriptionWidth <= width) return WrappedLine(line, width, column);
    return line.substr(0, gap) + "\n" +
           WrappedLine(std::string(kNarrowIndent, ' ') + line.substr(column), width, kNarrowIndent);
  });
}

}  // namespace swarm::ctl
