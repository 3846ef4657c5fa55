// Replaces the tasks of unreachable nodes (slots/standbys.h). Each such task gets a standby,
// and is stopped once the standby serves. If the task's own node returns first, the standby is
// removed.
//
// All other parts of the orchestrator ignore standbys.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "standby_rules.h"
#include "tools.h"

namespace swarm::orchestrator {

// Threading: [loop].
class Standbys {
 public:
  explicit Standbys(Tools& tools) : tools_(tools) {}

  // A new leader also calls this for the tasks that exist already.
  void OnTask(const Task& task);
  void OnNode(const pb::Node& node, bool removed, const View& view);
  void OnService(const std::string& service_id) { ReviewSoon(service_id); }
  // A leading Docker Engine leaves the standby label on a task that has taken over its slot.
  // That slot would seem empty, so call this before any other work on services.
  void ReviewAll();

 private:
  struct Watched {
    std::map<std::string, KeptSlot> slots;  // by the ID of the kept task
    std::unique_ptr<Timer> timer;
    std::unique_ptr<Timer> deadline;  // the earliest deadline of the service's slots
    bool queued = false;
  };

  void ReviewSoon(const std::string& service_id, Duration least = {});
  void QueueReview(const std::string& service_id);
  void Review(const std::string& service_id, Function<void()> release);
  void Write(const ServicePtr& service, std::vector<StandbyStep> steps, Function<void()> release);

  Tools& tools_;
  std::set<std::string> lost_nodes_;
  std::set<std::string> awaiting_nodes_;  // IDs of services that wait for a ready node
  std::map<std::string, Watched> services_;
};

}  // namespace swarm::orchestrator
