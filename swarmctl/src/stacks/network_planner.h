// Plans the networks of a stack. A network cannot change, so new settings get a new version of it
// (model/networking.h).
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "stacks/plan.h"

namespace swarm::ctl {

// The constructor's arguments must outlive the planner.
class NetworkPlanner {
 public:
  // Adds the networks' drivers to `facts`, their names by ID to `names`, and the rest to `plan`.
  NetworkPlanner(const convert::Stack& stack, const ClusterState& state,
                 services::ClusterFacts* facts, std::map<std::string, std::string>* names,
                 Plan* plan)
      : stack_(stack), state_(state), facts_(*facts), names_(*names), plan_(*plan) {}

  void PlanNetworks();
  // Replaces the names of the service's networks by IDs, and refuses what they cannot do.
  void Link(ServiceStep* step);
  // Call it when the plan has all services.
  void Finish();

 private:
  // The network that the services get for a name in the files.
  struct Choice {
    std::string id;
    std::string driver;
    std::string engine_node;  // the node whose Docker Engine has the network, if any
  };
  struct Replacement {
    std::string where;
    const pb::Network* old;
    std::string why;
  };

  void PlanOwn(const std::string& where, const pb::Network* stored,
               const pb::NetworkSpec& in_files);
  void PlanExternal(const std::string& where, const pb::Network* stored, const std::string& name);
  void Replace(const std::string& where, const pb::Network& old, pb::NetworkSpec wanted,
               const std::string& why);
  void Use(const std::string& name, const pb::Network& network);
  void Create(const std::string& where, pb::NetworkSpec spec);

  pb::NetworkSpec ForCluster(const std::string& where, pb::NetworkSpec spec);
  void CheckOverlayOptions(const std::string& where, const pb::NetworkSpec& spec);
  const EngineNetwork* FindOnEngine(const std::string& where, const std::string& name,
                                    bool only_shared);
  // Maps the fixed addresses on the network to the names of their services.
  std::map<std::string, std::string> FixedAddressesOn(const std::string& name) const;
  // Returns why the stack cannot use the stored network, or "".
  std::string WhyUnfit(const pb::Network& stored, const pb::NetworkSpec& wanted) const;
  void CheckGateway(const std::vector<std::string>& engine_networks, ServiceStep* step);

  void Refuse(const std::string& where, const std::string& text);
  void Warn(const std::string& where, const std::string& text);

  const convert::Stack& stack_;
  const ClusterState& state_;
  services::ClusterFacts& facts_;
  std::map<std::string, std::string>& names_;
  Plan& plan_;
  std::map<std::string, Choice> choices_;  // by name
  std::vector<Replacement> replacements_;
};

}  // namespace swarm::ctl
