// Sorts the log messages of several tasks by time. Unsorted, they arrive grouped by task.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "manager/client.h"
#include "swarmkit/v1/logbroker.pb.h"

namespace swarm::ctl {

// What comes after such a pause is new, or from a node that takes its time.
inline constexpr std::chrono::milliseconds kEndOfHistory(300);
// The longest time for which earlier lines are held back to be sorted.
inline constexpr std::chrono::seconds kMostHistory(3);

struct TaskOfReplica {
  std::string replica;  // identifies the slot, or the node for a global service
  bool is_old = false;  // the task has ended, and was replaced or removed
};

// Buffers messages until Take is called. The messages of one task and stream keep their order even
// if the task's clock jumped, and the pieces of one line stay together. Threading: one thread.
class LogOrder {
 public:
  void KeepOnlyLast(std::size_t count) { line_limit_ = count; }
  // Keeps the lines of old tasks only until their replica has `count` lines. Lines that were
  // already taken count too.
  void KeepOnlyLastOfReplica(std::size_t count) { line_limit_per_replica_ = count; }
  // Returns false once the buffer is full.
  bool Add(pb::LogMessage message, const TaskOfReplica& task);
  // Removes and returns all buffered messages, oldest first.
  std::vector<pb::LogMessage> Take();

 private:
  void Sort();
  void DropLinesOfOldTasks();

  using Time = std::pair<std::int64_t, std::int32_t>;
  struct Source {
    Time latest;
    bool in_line = false;  // the last message did not end its line
  };
  std::map<std::string, Source> sources_;  // by task and stream
  std::vector<std::pair<Time, pb::LogMessage>> held_;
  std::size_t bytes_ = 0;
  std::optional<std::size_t> line_limit_;
  std::optional<std::size_t> line_limit_per_replica_;
  std::map<std::string, TaskOfReplica> tasks_;  // by ID
  std::map<std::string, std::size_t> lines_;    // the number of lines, by replica
};

// Returns a key that identifies the message's task and stream.
std::string SourceOf(const pb::LogMessage& message);

}  // namespace swarm::ctl
