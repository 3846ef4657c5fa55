// Which output of this node's tasks the manager wants: listens while a session lasts, and keeps a
// LogSubscription for each request.
// Threading: [loop].
#pragma once

#include <memory>
#include <string>
#include <unordered_map>

#include "kit/manager_stream.h"
#include "log_subscription.h"

namespace swarm::agent {

class LogSubscriptions : public std::enable_shared_from_this<LogSubscriptions> {
 public:
  struct Parts {
    Loop& loop;
    std::weak_ptr<Loop> weak_loop;
    Logger log;
    Options options;
    std::string node_id;
    const LogTasks& tasks;  // outlives End
  };
  explicit LogSubscriptions(Parts parts);

  // Listens for requests on a session's channel until End, and retries after a failure. If the
  // previous channel still has a request without `follow`, the change waits for that request,
  // because the manager cannot resume it.
  void Begin(std::shared_ptr<Channel> channel);
  void End();

  void OnTask(const std::string& id);
  void OnTaskGoing(const std::string& id);

 private:
  void OnMessage(const pb::SubscriptionMessage& message);
  void OnListeningEnd(const Status& status);
  void OnPublishingEnd(const std::string& id, const Status& status);
  void Drop();
  void ChangeChannelIfIdle();

  Parts parts_;
  kit::ManagerStream<pb::ListenSubscriptionsRequest, pb::SubscriptionMessage> requests_;
  std::shared_ptr<Channel> next_channel_;  // null unless a change of the channel is waiting
  std::unordered_map<std::string, std::shared_ptr<LogSubscription>> subscriptions_;
};

}  // namespace swarm::agent
