// Helps a worker whose managers are unreachable, perhaps because their addresses have changed. A
// leader can send its address to the node in a notice, through the network plugin. The search then
// tries that address. Otherwise it logs the command with which the operator can name a manager.
// Threading: [loop], the agent's.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "attachment/manager_notices.h"
#include "swarm/agent.h"
#include "swarm/gateway.h"

namespace swarm::agent {

class ManagerSearch : public std::enable_shared_from_this<ManagerSearch> {
 public:
  ManagerSearch(InstanceContext& context, const AgentParameters& agent, Gateway& gateway);

  void Start(const std::weak_ptr<Loop>& loop);
  void OnSession() { lost_since_.reset(); }
  void OnSessionEnd(const Status& why);

 private:
  void OnNotice(const std::string& address);

  const Clock& clock_;
  const Logger log_;
  const std::shared_ptr<ManagerSource> managers_;
  TaskNetworks* const networks_;  // may be null
  Gateway& gateway_;
  std::shared_ptr<Channel> local_channel_;  // a channel to this node; opened on first use
  std::shared_ptr<attachment::ManagerNotices::NoticeWatcher> watcher_;
  std::optional<SteadyTime> lost_since_;
  SteadyTime next_try_;
  bool advised_ = false;  // "No manager answers" has been logged since `lost_since_`
};

}  // namespace swarm::agent
