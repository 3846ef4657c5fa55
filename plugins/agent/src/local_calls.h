// Serves task streams and logs to other plugins of this node, as the agent does to a manager.
// Threading: [loop].
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "local_stream.h"
#include "log_subscriptions.h"

namespace swarm::agent {

class StreamServer;
class Worker;

class LocalCalls {
 public:
  LocalCalls(LogSubscriptions::Parts parts, const Worker& worker)
      : parts_(std::move(parts)), worker_(worker) {}

  void ServeStream(const std::shared_ptr<LocalStream>& client);
  void ServeLogs(const std::shared_ptr<LocalStream>& client, const pb::SubscriptionMessage& what);
  Result<Controller*> FindController(const std::string& task_id) const;

  // These tell the open log subscriptions that a task has changed, or is about to be removed.
  void OnTask(const std::string& id);
  void OnTaskGoing(const std::string& id);

 private:
  const LogSubscriptions::Parts parts_;
  const Worker& worker_;
  std::uint64_t next_key_ = 0;
  std::map<std::uint64_t, std::shared_ptr<StreamServer>> streams_;
  std::map<std::uint64_t, std::shared_ptr<LogSubscription>> logs_;
};

}  // namespace swarm::agent
