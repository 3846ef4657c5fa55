// Writes the task log from a loop of its own, which exists only while there is something to write:
// a process may have a thousand idle agents.
// Threading: [loop], the agent's.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "swarm/bind.h"
#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "task_log.h"

namespace swarm::agent {

class TaskWriter : public std::enable_shared_from_this<TaskWriter> {
 public:
  struct Parts {
    Loop& loop;
    std::weak_ptr<Loop> weak_loop;
    Runtime& runtime;
    Logger log;
    std::string directory;  // empty: nothing is kept
    Duration idle;
  };
  explicit TaskWriter(Parts parts);

  // First.
  void Open(Function<void(Result<StoredTasks>)> done);
  // Soon; together with what else gathers. A failed write is repeated, and the agent goes on.
  void Append(TaskRecord record);
  // The ID of the node as which this machine was refused, because it is a clone; or "". It is
  // stored like a record.
  const std::string& refused_as() const { return refused_as_; }
  void SetRefusedAs(std::string node_id);
  // `done` once everything appended is on disk (or has failed) and no thread is left.
  void Close(Function<void()> done);
  // Says what is wrong if writes have hung or failed for long, other than for lack of space.
  std::string Stall() const;
  // Whether everything that was appended is on disk.
  bool written() const { return !busy_ && pending_.empty(); }

 private:
  bool HasNews() const { return !pending_.empty() || refused_as_ != stored_refused_as_; }
  void Flush();
  void Write();
  void OnWritten(const Status& status, std::vector<TaskRecord> lost);
  void EndThread();
  Loop& Worker();

  Parts parts_;
  std::shared_ptr<TaskLog> log_;  // null: nothing is kept
  std::unique_ptr<Loop> worker_;
  std::unique_ptr<Timer> idle_;
  std::unique_ptr<Timer> retry_;
  Status last_write_;
  std::optional<SteadyTime> trying_since_;
  std::vector<TaskRecord> pending_;
  std::string refused_as_;
  std::string stored_refused_as_;
  bool busy_ = false;
  bool scheduled_ = false;
  Function<void()> closed_;
};

}  // namespace swarm::agent
