#include "observers.h"

#include <algorithm>
#include <condition_variable>
#include <future>
#include <optional>
#include <utility>

#include "cluster.h"
#include "services.h"
#include "swarmkit/v1/watch.pb.h"

namespace swarm::bench {

Status NodeWatch::Begin(Channel& control) {
  pb::WatchRequest request;
  auto* entry = request.add_entries();
  entry->set_kind("node");
  entry->set_action(pb::WATCH_ACTION_UPDATE);
  CallOptions options;
  options.timeout = std::chrono::hours(24);
  stream_ = control.Open("/docker.swarmkit.v1.Watch/Watch", std::move(options));
  stream_->Send(Payload::Of(std::move(request)), [](bool) {});
  stream_->CloseSend();
  std::promise<void> begun;
  const auto greeted = begun.get_future();
  reader_ = std::thread([this, begun = std::move(begun)]() mutable {
    Status status = ReadMessage();
    begun.set_value();
    while (status.ok()) status = ReadMessage();
    const std::lock_guard lock(mutex_);
    end_status_ = status.WithContext("the watch of the nodes");
  });
  if (greeted.wait_for(std::chrono::minutes(2)) != std::future_status::ready) {
    return {Code::kDeadlineExceeded, "the watch of the nodes does not begin"};
  }
  SWARM_ASSIGN_OR_RETURN(const auto all, Call<pb::ListNodesResponse>(control, "Control/ListNodes",
                                                                     pb::ListNodesRequest()));
  for (const pb::Node& node : all.nodes()) RecordIfDown(node);
  return {};
}

void NodeWatch::End() {
  if (!reader_.joinable()) return;
  stream_->Cancel();
  reader_.join();
  end_status_ = {};
}

Result<NodeWatch::Down> NodeWatch::down() const {
  const std::lock_guard lock(mutex_);
  SWARM_RETURN_IF_ERROR(end_status_);
  return down_;
}

Status NodeWatch::ReadMessage() {
  std::promise<Result<std::optional<Payload>>> promise;
  auto read = promise.get_future();
  stream_->Read([promise = std::move(promise)](Result<std::optional<Payload>> next) mutable {
    promise.set_value(std::move(next));
  });
  SWARM_ASSIGN_OR_RETURN(const auto payload, read.get());
  if (!payload) return {Code::kUnavailable, "the manager has ended it"};
  SWARM_ASSIGN_OR_RETURN(const auto message, payload->As<pb::WatchMessage>());
  for (const auto& event : message->events()) RecordIfDown(event.object().node());
  return {};
}

void NodeWatch::RecordIfDown(const pb::Node& node) {
  if (node.status().state() != pb::NodeStatus::DOWN) return;
  const auto& labels = node.description().engine().labels();
  const auto group_label = labels.find(kGroupLabel);
  const std::lock_guard lock(mutex_);
  const bool lost = loss_expected_ && group_label != labels.end() && group_label->second == kLost;
  (lost ? down_.lost : down_.alive).insert(node.id());
}

SmallServices::SmallServices(std::shared_ptr<Channel> control, std::int64_t limit)
    : thread_([this, control = std::move(control), limit](const std::stop_token& stop) {
        std::mutex mutex;
        std::condition_variable_any stopped;
        std::unique_lock lock(mutex);
        do {
          const Result<double> took = RunSmallService(*control, limit);
          status_ = took.status();
          if (!took.ok()) return;
          seconds_.push_back(*took);
        } while (!stopped.wait_for(lock, stop, std::chrono::seconds(1),
                                   [&stop] { return stop.stop_requested(); }));
      }) {}

Result<std::vector<double>> SmallServices::End() {
  thread_.request_stop();
  thread_.join();
  SWARM_RETURN_IF_ERROR(status_);
  std::ranges::sort(seconds_);
  return seconds_;
}

}  // namespace swarm::bench
