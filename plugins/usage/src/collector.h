// Holds the agents' report streams, and answers usage queries from their reports.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "reports.h"
#include "swarm/metrics.h"
#include "swarm/rpc.h"
#include "usage/reader.h"
#include "usage_metrics.h"

namespace swarm::usage {

struct Options {
  Duration interval{};
  std::uint64_t tasks_per_second = 1;
  std::size_t named_metrics = 0;
};

// Threading: [loop], but the destructor runs elsewhere, after the loop has stopped.
class Collector : public std::enable_shared_from_this<Collector> {
 public:
  // `own` is a channel to this node. It may be null.
  Collector(const std::shared_ptr<Loop>& loop, const Clock& clock, Store& store, Metrics& metrics,
            task_counts::Monitor& monitor, std::shared_ptr<Channel> own, const Options& options);
  ~Collector();

  void Begin();
  // Replaces an earlier stream of the same node.
  void Open(ServerStreamPtr stream);
  api::GetUsageResponse Answer(const api::GetUsageRequest& request) const;
  std::vector<TaskSample> SamplesOf(const std::string& service_id) const;

 private:
  struct Reporter {
    ServerStreamPtr stream;
    std::uint64_t serial = 0;
    // A rate limit: reports that arrive before this time are dropped unread.
    SteadyTime accepted_from = SteadyTime::min();
  };

  void FollowStore();
  void OnCommit(const Commit& commit);
  void Read(const std::string& node_id, const Reporter& reporter);
  void OnReport(const std::string& node_id, std::uint64_t serial,
                const std::optional<Payload>& message);
  // Returns the UsageSchedule message, which tells a node how often to report.
  Payload Schedule() const;
  void Tick();
  void AskForNotices();
  void AdaptInterval();
  void SendSchedules();

  const std::shared_ptr<Loop> loop_;
  const Clock& clock_;
  Store& store_;
  task_counts::Monitor& monitor_;
  const std::shared_ptr<Channel> own_channel_;
  bool notices_requested_ = false;  // a request for volume notices is in progress
  const Options options_;
  Duration interval_;  // a multiple of `options_.interval`
  Reports reports_;
  std::unordered_map<std::string, Reporter> reporters_;  // by node
  std::uint64_t serials_ = 0;
  const std::unique_ptr<UsageMetrics> usage_metrics_;  // null if metrics are not published
  std::unique_ptr<Subscription> subscription_;
  std::unique_ptr<Subscription> verdicts_;
  std::unique_ptr<Timer> timer_;
  std::vector<std::string> outdated_nodes_;  // nodes that still have an earlier schedule
  std::unique_ptr<Timer> schedule_timer_;
};

}  // namespace swarm::usage
