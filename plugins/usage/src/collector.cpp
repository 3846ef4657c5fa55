#include "collector.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <utility>

#include "query.h"
#include "swarm/bind.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/local_volumes.calls.h"

namespace swarm::usage {
namespace {

// A node without tasks reports this many times less often.
constexpr int kIdleFactor = 6;
// A node's figures become unknown after this many missed reports.
constexpr int kMissedReports = 3;
// Even with a very short interval, a busy node or leader may be this late.
constexpr Duration kAllowedDelay = std::chrono::seconds(2);
constexpr Duration kLongestInterval = std::chrono::hours(1);
// A new reporting interval (UsageSchedule) is sent to the nodes in batches, because messages to
// thousands of nodes at once would block all other calls for a second.
constexpr int kSchedulesAtOnce = 10;
constexpr Duration kSchedulePause = std::chrono::milliseconds(20);

std::uint32_t Milliseconds(Duration time) {
  return static_cast<std::uint32_t>(time / std::chrono::milliseconds(1));
}

}  // namespace

Collector::Collector(const std::shared_ptr<Loop>& loop, const Clock& clock, Store& store,
                     Metrics& metrics, task_counts::Monitor& monitor, std::shared_ptr<Channel> own,
                     const Options& options)
    : loop_(loop),
      clock_(clock),
      store_(store),
      monitor_(monitor),
      own_channel_(std::move(own)),
      options_(options),
      interval_(options.interval),
      usage_metrics_(metrics.shown()
                         ? std::make_unique<UsageMetrics>(metrics, options.named_metrics)
                         : nullptr) {}

Collector::~Collector() {
  for (const auto& [id, reporter] : reporters_) {
    reporter.stream->Finish({Code::kUnavailable, "this manager is no longer the leader"});
  }
}

void Collector::Begin() {
  FollowStore();
  if (usage_metrics_) {
    verdicts_ =
        monitor_.Watch(Bind(loop_, weak_from_this(), [this](const task_counts::Changes& changes) {
          usage_metrics_->OnVerdicts(changes);
        }));
  }
  Tick();
}

void Collector::FollowStore() {
  auto [view, subscription] =
      store_.ReadAndWatch({{Table::kNode, Table::kTask}}, *loop_,
                          [this](const CommitPtr& commit) { OnCommit(*commit); });
  subscription_ = std::move(subscription);
  reports_.Begin(*view);
}

void Collector::OnCommit(const Commit& commit) {
  // A store may omit a task's previous version from an event. In that case, start again from a
  // view.
  const bool unknown = std::ranges::any_of(commit.events, [](const Event& event) {
    return event.task && event.change == Change::kUpdate && !event.old_task;
  });
  if (unknown) return FollowStore();
  reports_.OnCommit(commit);
  if (usage_metrics_) usage_metrics_->OnCommit(commit);
}

Payload Collector::Schedule() const {
  api::UsageSchedule schedule;
  schedule.set_interval_milliseconds(Milliseconds(interval_));
  schedule.set_idle_interval_milliseconds(Milliseconds(interval_ * kIdleFactor));
  return Payload::Of(std::move(schedule));
}

void Collector::Open(ServerStreamPtr stream) {
  const std::optional<Identity>& caller = stream->context()->caller();
  if (!caller) return stream->Finish({Code::kPermissionDenied, "only nodes report their usage"});
  const std::string node_id = caller->node_id;
  Reporter& reporter = reporters_[node_id];
  if (reporter.stream) {
    reporter.stream->Finish({Code::kAborted, "node " + node_id + " reports on a newer stream"});
  }
  reporter.stream = std::move(stream);
  reporter.serial = ++serials_;
  reporter.stream->Send(Schedule(), [](bool) {});
  Read(node_id, reporter);
}

void Collector::Read(const std::string& node_id, const Reporter& reporter) {
  reporter.stream->Read(
      Bind(loop_, weak_from_this(),
           [this, node_id, serial = reporter.serial](const std::optional<Payload>& message) {
             OnReport(node_id, serial, message);
           }));
}

void Collector::OnReport(const std::string& node_id, std::uint64_t serial,
                         const std::optional<Payload>& message) {
  const auto found = reporters_.find(node_id);
  if (found == reporters_.end() || found->second.serial != serial) return;
  Reporter& reporter = found->second;
  const auto end = [&](Status status) {
    reporter.stream->Finish(std::move(status));
    reporters_.erase(found);
  };
  if (!message) return end(Status::Ok());
  if (const SteadyTime now = clock_.SteadyNow(); now >= reporter.accepted_from) {
    reporter.accepted_from = now + options_.interval / 4;
    const auto report = message->As<api::UsageReport>();
    if (!report.ok()) return end(report.status());
    reports_.Take(*store_.Read(), node_id, **report, now, clock_.Now());
  }
  Read(node_id, reporter);
}

void Collector::Tick() {
  timer_ = loop_->After(options_.interval, [this] { Tick(); });
  const SteadyTime now = clock_.SteadyNow();
  const ViewPtr view = store_.Read();
  reports_.DropStale(now, interval_ * kMissedReports + kAllowedDelay,
                     interval_ * kIdleFactor * kMissedReports + kAllowedDelay);
  reports_.ExtendHistories(*view, clock_.Now());
  if (usage_metrics_) usage_metrics_->Publish(*view, reports_);
  AskForNotices();
  if (outdated_nodes_.empty()) AdaptInterval();
}

// Asks local-volumes for its notices, such as that a service runs without its data. They affect the
// state that the metrics show for a service.
void Collector::AskForNotices() {
  using Notices = swarmd::v1::ListVolumeNoticesResponse;
  if (!usage_metrics_ || !own_channel_ || std::exchange(notices_requested_, true)) return;
  CallOptions options;
  options.timeout = std::chrono::seconds(10);
  CallUnary(
      *own_channel_, api::LocalVolumes::kListVolumeNotices, std::move(options),
      swarmd::v1::ListVolumeNoticesRequest(),
      Bind(loop_, weak_from_this(), [this](const Result<std::shared_ptr<const Notices>>& answer) {
        notices_requested_ = false;
        if (answer.ok()) usage_metrics_->OnNotices(**answer);
      }));
}

void Collector::AdaptInterval() {
  const double per_interval = static_cast<double>(options_.tasks_per_second) *
                              std::chrono::duration<double>(options_.interval).count();
  const double needed = static_cast<double>(reports_.task_count()) / per_interval;
  const auto present = static_cast<double>(interval_ / options_.interval);
  // The interval shrinks only once half of it would suffice, so that a count near a threshold does
  // not change it back and forth.
  if (needed <= present && needed > present / 2) return;
  const auto most = static_cast<double>(kLongestInterval / options_.interval);
  // The interval grows by at least half, because each change costs a message to every node.
  const double least = needed > present ? std::floor(present * 1.5) : 1.0;
  const double factor = std::min(std::max(std::ceil(needed), least), most);
  const Duration interval = options_.interval * static_cast<std::int64_t>(factor);
  if (std::exchange(interval_, interval) == interval) return;
  for (const auto& [id, reporter] : reporters_) outdated_nodes_.push_back(id);
  SendSchedules();
}

void Collector::SendSchedules() {
  for (int i = 0; i < kSchedulesAtOnce && !outdated_nodes_.empty();
       ++i, outdated_nodes_.pop_back()) {
    const auto found = reporters_.find(outdated_nodes_.back());
    if (found != reporters_.end()) found->second.stream->Send(Schedule(), [](bool) {});
  }
  if (!outdated_nodes_.empty())
    schedule_timer_ = loop_->After(kSchedulePause, [this] { SendSchedules(); });
}

api::GetUsageResponse Collector::Answer(const api::GetUsageRequest& request) const {
  const ViewPtr view = store_.Read();
  api::GetUsageResponse response = Query(*view, reports_).Answer(request, options_.interval);
  response.set_interval_milliseconds(Milliseconds(interval_));
  return response;
}

std::vector<TaskSample> Collector::SamplesOf(const std::string& service_id) const {
  const ViewPtr view = store_.Read();
  return Query(*view, reports_).SamplesOf(service_id);
}

}  // namespace swarm::usage
