// Reads the log files of several tasks for one subscription, in steps of bounded work and memory.
// Threading: [blocking]; one user at a time.
#pragma once

#include <deque>
#include <memory>
#include <string>

#include "kept_output.h"
#include "log_reader.h"
#include "task_output/log_records.h"

namespace swarm::agent {

class OutputScan {
 public:
  struct Source {
    pb::LogContext context;
    std::string folder;
  };
  OutputScan(FileSystem& files, const RetainedLogs& kept, LogRequest request,
             std::deque<Source> present)
      : files_(files), kept_(kept), request_(std::move(request)), sources_(std::move(present)) {}

  // Adds the removed tasks that the subscription selects, oldest first, before the tasks that are
  // still on the node (`present`).
  void AddKept(const pb::SubscriptionMessage& subscription, const std::string& node_id);
  // Returns the next lines. The result may be empty although the scan has not ended.
  pb::PublishLogsMessage Next();
  bool ended() const { return sources_.empty(); }

 private:
  bool OpenNextFile(pb::PublishLogsMessage* out);
  // Returns whether later records of the task may be wanted.
  bool AddLines(std::string_view records, pb::PublishLogsMessage* out) const;
  void EndSource();

  FileSystem& files_;
  const RetainedLogs& kept_;
  const LogRequest request_;
  std::deque<Source> sources_;
  // The read position in the first source.
  task_output::LogPosition position_;
  // The number of the last log file to read. It is set once per task, so that a task that writes
  // fast cannot prolong the scan.
  std::uint64_t last_file_ = 0;
  std::unique_ptr<File> file_;
};

}  // namespace swarm::agent
