// The cluster's state, as a deployment reads it before it adapts a project's bind mounts.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/command.h"
#include "convert/stack.h"
#include "model/mount.h"
#include "stacks/local_node.h"
#include "swarmd/v1/local_volumes.pb.h"

namespace swarm::ctl {

struct MountFacts {
  Status data_rules;  // OK if the leader keeps tasks with their data, and otherwise the reason
  // The rest is read only if the stack's mounts need it.
  LocalNode here;
  std::map<std::string, pb::Node> nodes;        // by ID
  std::map<std::string, pb::Service> services;  // of all stacks, by name
  std::vector<swarmd::v1::LocalVolume> volumes;
  // The IDs of the nodes on which each service's slots ran last, by service name.
  std::map<std::string, std::set<std::string>> last_nodes;
  // The digests of the content of the copies that nodes have, by the digests of their images. It is
  // absent if the cluster shares no images.
  std::optional<std::map<std::string, std::string>> copies;

  bool has_data_rules() const { return data_rules.ok(); }
  std::string Hostname(const std::string& node_id) const;
  // Returns the mount at `target` of the stored service with the name of `spec`.
  std::optional<model::Mount> StoredMount(const pb::ServiceSpec& spec,
                                          const std::string& target) const;
};

// Fails if the manager does not answer, because a guess could move a service away from its data.
Result<MountFacts> ReadMountFacts(Invocation& run, const convert::Stack& stack);

// Returns the IDs of the nodes on which the service's slots ran last.
Result<std::set<std::string>> LastNodesOf(Client& client, const pb::Service& service);

// Whether the node is not drained and meets the service's constraints.
bool MayRunOn(const pb::ServiceSpec& spec, const pb::Node& node);

}  // namespace swarm::ctl
