// Reads the files of several tasks for one subscription, in steps of bounded work and memory.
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
  OutputScan(FileSystem& files, const KeptOutputs& kept, LogRequest request,
             std::deque<Source> present)
      : files_(files), kept_(kept), request_(std::move(request)), sources_(std::move(present)) {}

  // Puts the removed tasks that the subscription selects before the present ones, the oldest first.
  void AddKept(const pb::SubscriptionMessage& subscription, const std::string& node_id);
  // It may have no lines although the scan has not ended.
  pb::PublishLogsMessage Next();
  bool ended() const { return sources_.empty(); }

 private:
  bool OpenNextFile(pb::PublishLogsMessage* out);
  // Returns whether later records of the task may be wanted.
  bool AddLines(std::string_view records, pb::PublishLogsMessage* out) const;
  void EndSource();

  FileSystem& files_;
  const KeptOutputs& kept_;
  const LogRequest request_;
  std::deque<Source> sources_;
  // Of the first source.
  task_output::LogPosition position_;
  std::uint64_t last_file_ = 0;  // so a task that writes quickly does not prolong the scan
  std::unique_ptr<File> file_;
};

}  // namespace swarm::agent
