#include "stream_listener.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <ranges>

#include "stream_server.h"
#include "swarmd/v1/task_streams.calls.h"

namespace swarm::agent {
namespace {

// The longest pause in a cluster whose managers have no broker, such as one of Docker Engines.
constexpr Duration kPauseWithoutBroker = std::chrono::minutes(5);
// Managers are picked at random. This many picks almost surely reach each of seven managers.
constexpr int kManagerPicks = 64;

}  // namespace

StreamListener::StreamListener(Parts parts)
    : parts_(std::move(parts)),
      orders_(parts_.weak_loop, parts_.log, swarmd::v1::TaskStreamBroker::kListen,
              {.request = Payload(), .on_end = [this](const Status& why) { OnListeningEnd(why); }},
              [this](const auto& order) {
                failed_rounds_ = 0;
                if (!order->id().empty()) Attach(order->id());
              }) {}

void StreamListener::Begin(std::shared_ptr<Channel> session) {
  session_ = std::move(session);
  failed_rounds_ = 0;
  tried_.clear();
  no_broker_ = true;
  orders_.Attach(session_);
}

void StreamListener::OnListeningEnd(const Status& why) {
  const bool has_none = why.code() == Code::kUnimplemented;
  no_broker_ = no_broker_ && has_none;
  // Try the other managers if this manager has no broker, or if they are already being tried. Any
  // other failure of the session's manager ends the session, and the next session starts over.
  if (has_none || !tried_.empty()) {
    if (auto other = NextManager()) return orders_.ReopenOn(std::move(other));
  }
  const Backoff backoff(parts_.options.backoff_initial,
                        no_broker_ ? kPauseWithoutBroker : parts_.options.backoff_maximum);
  orders_.ReopenAfter(backoff.At(failed_rounds_++));
  tried_.clear();
  no_broker_ = true;
}

std::shared_ptr<Channel> StreamListener::NextManager() {
  for (int pick = 0; pick < kManagerPicks; ++pick) {
    const auto manager = parts_.managers.PickRemote();
    if (!manager) break;
    if (!tried_.insert(manager->address).second) continue;
    if (auto channel = parts_.dial(*manager); channel.ok()) return std::move(*channel);
  }
  return nullptr;
}

void StreamListener::OnManagersChanged() {
  if (!orders_.channel()) Begin(session_);
}

void StreamListener::Attach(const std::string& order_id) {
  const std::uint64_t key = next_key_++;
  const auto admit = [this, key](const std::string& task_id) -> Result<Controller*> {
    if (admitted_.size() >= kMaxTaskStreams) {
      return Status(Code::kResourceExhausted,
                    "the node of task " + task_id + " has " + std::to_string(kMaxTaskStreams) +
                        " streams to its tasks open, which is its limit\nclose some and try again");
    }
    admitted_.insert(key);
    return parts_.find_controller(task_id);
  };
  const auto stream = std::make_shared<StreamServer>(StreamServer::Parts{
      parts_.loop, parts_.weak_loop, orders_.channel(), admit, std::ref(parts_.serve_volumes),
      [this, key] {
        admitted_.erase(key);
        detached_.erase(key);
        streams_.erase(key);
      },
      std::bind_front(&StreamListener::Detach, this, key), std::ref(parts_.read_processes)});
  streams_.emplace(key, stream);
  stream->Attach(order_id);
}

Status StreamListener::Detach(std::uint64_t key, const std::string& task_id) {
  if (std::cmp_greater_equal(std::ranges::count(detached_ | std::views::values, task_id),
                             kMaxDetachedPerTask)) {
    return {Code::kResourceExhausted,
            "task " + task_id + " runs " + std::to_string(kMaxDetachedPerTask) +
                " detached commands, which is its limit\nend some and try again"};
  }
  admitted_.erase(key);
  detached_.emplace(key, task_id);
  return Status::Ok();
}

void StreamListener::End() { Begin(nullptr); }

void StreamListener::Close() {
  End();
  streams_.clear();
  admitted_.clear();
  detached_.clear();
}

}  // namespace swarm::agent
