#include "task_io/messages.h"

#include <limits.h>

#include <algorithm>

#include "gotext/runes.h"
#include "text/utf8.h"

namespace swarm::task_io {
namespace {

// How many characters to keep of a health check's output. The reason for a failure is usually last.
constexpr std::size_t kOutputHead = 100;
constexpr std::size_t kOutputTail = 300;

bool HasNul(std::string_view text) { return text.contains('\0'); }

// Each run of spaces and control characters becomes one space.
std::string OneLine(std::string_view raw) {
  const std::string valid = text::Repaired(raw);
  std::string out;
  for (std::string_view rest = valid; !rest.empty();) {
    const std::string_view rune = gotext::FirstRune(rest);
    rest.remove_prefix(rune.size());
    if (rune != " " && gotext::IsPrintable(gotext::DecodeRune(rune))) {
      out += rune;
    } else if (!out.empty() && out.back() != ' ') {
      out += ' ';
    }
  }
  while (out.ends_with(' ') || out.ends_with(':')) out.pop_back();
  return out;
}

}  // namespace

Status NotRunning() { return {Code::kFailedPrecondition, "the task is not running"}; }

Status CheckExec(const ExecOptions& options) {
  if (options.command.empty() || options.command.front().empty()) {
    return {Code::kInvalidArgument, "no command was given"};
  }
  if (std::ranges::any_of(options.command, HasNul) || std::ranges::any_of(options.env, HasNul) ||
      HasNul(options.user) || HasNul(options.working_dir)) {
    return {Code::kInvalidArgument, "a command and its settings cannot contain the character NUL"};
  }
  for (const std::string& variable : options.env) {
    if (variable.starts_with('=') || !variable.contains('=')) {
      return {Code::kInvalidArgument, "the variable \"" + variable + "\" must be NAME=VALUE"};
    }
  }
  if (!options.working_dir.empty() && !options.working_dir.starts_with('/')) {
    return {Code::kInvalidArgument,
            "the working directory \"" + options.working_dir + "\" must be an absolute path"};
  }
  return Status::Ok();
}

Status CheckPath(std::string_view path) {
  if (!path.empty() && path.size() < PATH_MAX && !HasNul(path)) return Status::Ok();
  return {Code::kInvalidArgument, "a path must have 1 to 4095 bytes, and no NUL among them"};
}

std::string ShortLine(std::string_view output) {
  std::string line = OneLine(output);
  const std::size_t length = gotext::CountRunes(line);
  if (length > kOutputHead + kOutputTail) {
    const std::size_t head = gotext::FirstRunes(line, kOutputHead).size();
    line.replace(head, gotext::FirstRunes(line, length - kOutputTail).size() - head, " ... ");
  }
  return line;
}

std::string WithHealthOutput(std::string error, std::string_view health_output) {
  const std::string line = ShortLine(health_output);
  if (line.empty()) return error;
  return error.append("; the last health check said: ").append(line);
}

}  // namespace swarm::task_io
