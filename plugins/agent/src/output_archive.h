// Archives the logs of a task before its executor removes them, and runs log scans. All file access
// happens on a separate loop.
// Threading: [loop], the agent's.
#pragma once

#include <deque>
#include <memory>
#include <string>

#include "output_scan.h"
#include "swarm/plugin.h"

namespace swarm::agent {

class OutputArchive {
 public:
  OutputArchive(InstanceContext& context, const std::string& folder, std::weak_ptr<Loop> loop);
  // [blocking]
  ~OutputArchive() { disk_->Stop(); }

  // Archives the task's logs. `done` runs once, within a minute. `controller` is not used
  // afterwards.
  void Keep(const pb::Task& task, Controller& controller, Function<void()> done);

  // The scan includes all logs that Keep has moved before this call.
  std::shared_ptr<OutputScan> BeginScan(const pb::SubscriptionMessage& subscription,
                                        const std::string& node_id, LogRequest request,
                                        std::deque<OutputScan::Source> present);
  // Reads the scan's next lines. `done` runs on any thread.
  void Continue(std::shared_ptr<OutputScan> scan,
                Function<void(pb::PublishLogsMessage lines, bool ended)> done);

 private:
  struct Job;

  void SetTimeout(Job& job, Duration timeout);
  void Copy(Job& job);
  void CopyNext();
  void Finish(Job& job, const Status& status);
  // [disk]
  void TrimSoon();
  void Trim();

  InstanceContext& context_;
  const Duration max_age_;
  const std::weak_ptr<Loop> loop_;
  const std::shared_ptr<Loop> disk_;
  std::map<const Job*, std::shared_ptr<Job>> jobs_;
  // Jobs that must copy logs instead of moving their folder. Only the first runs at any time, which
  // bounds the memory: an executor delivers logs without flow control.
  std::deque<std::weak_ptr<Job>> copies_;
  // [disk]
  RetainedLogs kept_;
  std::unique_ptr<Timer> trim_timer_;
  bool trim_scheduled_ = false;
};

}  // namespace swarm::agent
