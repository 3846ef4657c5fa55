// Tracks the current state of a service and its tasks. If the manager supports Watch, the observer
// fetches them once and then listens. Otherwise it fetches them each time.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "manager/client.h"
#include "manager/feed.h"
#include "swarm/runtime.h"
#include "wait/convergence.h"

namespace swarm::ctl {

// Threading: one thread, which its calls block.
class Observer {
 public:
  // With `removed`, the service is already gone, and only its remaining tasks are observed.
  Observer(Client& client, std::function<SteadyTime()> clock, std::string service_id, bool removed);

  // Returns the current state of the service and its tasks, or NotFound if the service is gone. The
  // result is valid until the next call.
  Result<const Observation*> Look();
  // Returns whether the observer has a Watch stream, so that Look costs the manager nothing.
  bool listens() const { return feed_.listens(); }

 private:
  Status ApplyToService(const pb::WatchMessage::Event& event);
  void ApplyToTask(const pb::WatchMessage::Event& event);
  Status AskForAll();
  Status AskForNodes();

  Client& client_;
  const std::function<SteadyTime()> clock_;
  const std::string id_;
  const bool removed_;

  Feed feed_;
  bool complete_ = false;  // whether seen_ includes every change taken from the feed
  Observation seen_;
  std::map<std::string, std::size_t> task_indices_;  // indices into seen_.tasks, by task ID
  std::optional<SteadyTime> nodes_listed_at_;        // when seen_.nodes was listed
};

// Fetches many services and their tasks, with a few calls per hundred services. The result is keyed
// by ID, and lacks the services that are gone.
Result<std::map<std::string, Observation>> ObserveAll(Client& client,
                                                      const std::vector<std::string>& ids);

Result<task_counts::Nodes> AllNodes(Client& client);

}  // namespace swarm::ctl
