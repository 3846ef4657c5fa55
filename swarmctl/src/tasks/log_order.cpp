#include "tasks/log_order.h"

#include <algorithm>

namespace swarm::ctl {
namespace {

constexpr std::size_t kMostBytes = std::size_t{32} << 20;

}  // namespace

std::string SourceOf(const pb::LogMessage& message) {
  return message.context().task_id() + (message.stream() == pb::LOG_STREAM_STDERR ? "!" : "");
}

bool LogOrder::Add(pb::LogMessage message, const TaskOfReplica& task) {
  if (line_limit_per_replica_) tasks_.try_emplace(message.context().task_id(), task);
  Source& source = sources_[SourceOf(message)];
  const Time message_time{message.timestamp().seconds(), message.timestamp().nanos()};
  if (!source.in_line) source.latest = std::max(source.latest, message_time);
  source.in_line = !message.data().ends_with('\n');
  bytes_ += message.ByteSizeLong() + sizeof message;
  held_.emplace_back(source.latest, std::move(message));
  if (line_limit_ && held_.size() / 2 > *line_limit_) Sort();
  return line_limit_ || bytes_ < kMostBytes;
}

void LogOrder::Sort() {
  std::stable_sort(held_.begin(), held_.end(),
                   [](const auto& a, const auto& b) { return a.first < b.first; });
  if (line_limit_ && held_.size() > *line_limit_)
    held_.erase(held_.begin(), held_.end() - static_cast<std::ptrdiff_t>(*line_limit_));
}

void LogOrder::DropLinesOfOldTasks() {
  decltype(held_) kept;
  for (auto held = held_.rbegin(); held != held_.rend(); ++held) {
    const TaskOfReplica& task = tasks_[held->second.context().task_id()];
    std::size_t& lines = lines_[task.replica];
    // The pieces of a long line count once, at the line's end. The loop runs backwards.
    if (held->second.data().ends_with('\n')) ++lines;
    if (!task.is_old || lines <= line_limit_per_replica_) kept.push_back(std::move(*held));
  }
  std::ranges::reverse(kept);
  held_ = std::move(kept);
}

std::vector<pb::LogMessage> LogOrder::Take() {
  Sort();
  if (line_limit_per_replica_) DropLinesOfOldTasks();
  std::vector<pb::LogMessage> out;
  out.reserve(held_.size());
  for (auto& [time, message] : held_) out.push_back(std::move(message));
  held_.clear();
  bytes_ = 0;
  return out;
}

}  // namespace swarm::ctl
