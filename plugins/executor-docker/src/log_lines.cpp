#include "log_lines.h"

#include <algorithm>
#include <utility>

#include "base/parse_time.h"

namespace swarm::executor_docker {
namespace {

// A terminal may write for ever without a newline.
constexpr std::size_t kLongestLine = 64 << 10;

}  // namespace

void LogLines::Emit(std::string_view text, bool standard_error) {
  LogLine line;
  const auto blank = text.find(' ');
  if (const auto time = base::ParseUnixNanos(text.substr(0, blank)); time && blank != text.npos) {
    last_ = std::max(last_, *time);
    text.remove_prefix(blank + 1);
  }
  line.unix_nanos = last_;
  line.standard_error = standard_error;
  line.data = text;
  line_(std::move(line));
}

void LogLines::Add(const engine::Frame& frame) {
  if (frame.stream == engine::Frame::kEngineError) {
    error_.assign(frame.data.substr(0, frame.data.find('\n')));
    return;
  }
  if (!terminal_) return Emit(frame.data, frame.stream == engine::Frame::kStderr);
  rest_.append(frame.data);
  for (auto end = rest_.find('\n'); end != rest_.npos; end = rest_.find('\n')) {
    Emit(std::string_view(rest_).substr(0, end + 1), false);
    rest_.erase(0, end + 1);
  }
  if (rest_.size() > kLongestLine) Finish();
}

void LogLines::Finish() {
  if (rest_.empty()) return;
  Emit(rest_, false);
  rest_.clear();
}

}  // namespace swarm::executor_docker
