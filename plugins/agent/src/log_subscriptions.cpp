#include "log_subscriptions.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "swarmkit/v1/logbroker.calls.h"

namespace swarm::agent {

LogSubscriptions::LogSubscriptions(Parts parts)
    : parts_(std::move(parts)),
      requests_(parts_.weak_loop, parts_.log, pb::LogBroker::kListenSubscriptions,
                {.request = Payload(),
                 .backoff = {parts_.options.backoff_initial, parts_.options.backoff_maximum},
                 .on_end = [this](const Status& why) { OnListeningEnd(why); }},
                [this](const auto& message) { OnMessage(*message); }) {}

void LogSubscriptions::Begin(std::shared_ptr<Channel> channel) {
  next_channel_ = std::move(channel);
  ChangeChannelIfIdle();
}

void LogSubscriptions::ChangeChannelIfIdle() {
  const auto follows = [](const auto& entry) { return entry.second->follows(); };
  if (!next_channel_ || !std::ranges::all_of(subscriptions_, follows)) return;
  auto channel = std::move(next_channel_);
  End();
  requests_.Attach(std::move(channel));
}

void LogSubscriptions::OnMessage(const pb::SubscriptionMessage& message) {
  const std::string& id = message.id();
  if (message.close()) {
    auto gone = subscriptions_.extract(id);
    if (!gone.empty()) gone.mapped()->Close();
    return ChangeChannelIfIdle();
  }
  auto& slot = subscriptions_[id];
  if (slot) return;
  slot = std::make_shared<LogSubscription>(
      LogSubscription::Parts{parts_.loop, parts_.weak_loop, parts_.log, parts_.options,
                             parts_.tasks, parts_.node_id,
                             [this, id](const Status& status) { OnPublishingEnd(id, status); }},
      message);
  slot->Begin(requests_.channel()->Open(pb::LogBroker::kPublishLogs.path, {}));
}

void LogSubscriptions::OnListeningEnd(const Status& status) {
  // What is still wanted will be asked for again.
  Drop();
  if (next_channel_) return ChangeChannelIfIdle();
  if (status.code() != Code::kUnimplemented) return;
  parts_.log.Info("The manager does not support task logs");
  requests_.Detach();
}

void LogSubscriptions::OnPublishingEnd(const std::string& id, const Status& status) {
  subscriptions_.erase(id);
  // Broken off, though it may still be wanted: to listen anew tells.
  if (status.code() == Code::kUnavailable && requests_.channel()) requests_.Fail(status);
  ChangeChannelIfIdle();
}

void LogSubscriptions::Drop() {
  for (auto& [id, subscription] : std::exchange(subscriptions_, {})) subscription->Close();
}

void LogSubscriptions::End() {
  next_channel_.reset();
  requests_.Detach();
  Drop();
}

void LogSubscriptions::OnTask(const std::string& id) {
  // Beginning to read may end a subscription.
  std::vector<std::shared_ptr<LogSubscription>> all;
  for (const auto& [key, subscription] : subscriptions_) all.push_back(subscription);
  for (const auto& subscription : all) subscription->OnTask(id);
}

void LogSubscriptions::OnTaskGoing(const std::string& id) {
  for (const auto& [key, subscription] : subscriptions_) subscription->OnTaskGoing(id);
}

}  // namespace swarm::agent
