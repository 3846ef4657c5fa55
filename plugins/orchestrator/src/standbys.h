// Replaces the tasks of nodes that fell silent together (constraint/mass_loss.h). Only the
// scheduler knows whether there is room, so each such task gets a standby, and is ended when that
// has a node. If its own node returns first, the standby is removed.
//
// All other parts of the orchestrator overlook standbys.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools.h"

namespace swarm::orchestrator {

// Threading: [loop].
class Standbys {
 public:
  explicit Standbys(Tools& tools) : tools_(tools) {}

  // Also for what a new leader finds.
  void OnTask(const Task& task);
  void OnNode(const pb::Node& node, bool removed, const View& view);
  void OnService(const std::string& service_id) { ReviewSoon(service_id); }

 private:
  struct Step;
  struct Watched {
    std::map<std::string, std::string> standbys;  // by kept task; empty: it has none
    std::unique_ptr<Timer> timer;
    bool queued = false;
  };

  void ReviewSoon(const std::string& service_id, Duration least = {});
  void Review(const std::string& service_id, Function<void()> release);
  // Fills in `has_eligible_node` when it is first needed, since that reads all nodes.
  Step Plan(const pb::Service& service, const TaskPtr& kept, const TaskPtr& standby,
            std::optional<bool>& has_eligible_node, const View& view);
  void Write(const ServicePtr& service, std::vector<Step> steps, Function<void()> release);

  Tools& tools_;
  std::set<std::string> lost_nodes_;
  std::set<std::string> without_node_;  // services that lack both addresses and an eligible node
  std::map<std::string, Watched> services_;
};

}  // namespace swarm::orchestrator
