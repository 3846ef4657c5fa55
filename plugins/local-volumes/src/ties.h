// The "ties" of a stack: the volumes and folders that bind its services to machines, and to each
// other. A "probe" is what a node has found at a path, such as an empty folder or one with files.
// Threading: [any]; pure functions.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "privileges/publish_addresses.h"
#include "users.h"

namespace swarm::local_volumes {

// What each node found at one path, keyed by node ID.
using NodeProbes = std::map<std::string, FolderProbe>;

// Services that must run on one node. A service can appear twice: in its stored version, and in the
// version that a deployment is about to write.
using Group = std::vector<ServicePtr>;

// The leader's findings about a stack, or about a service outside any stack. They are not stored.
struct Ties {
  // A node that has not answered has no probe.
  const NodeProbes& ProbesOf(const std::string& path) const;
  // Returns whether the path is a folder that is not on a network share, and in which at most one
  // node is known to have files.
  bool IsOnOneNode(const std::string& path) const;

  WallTime asked_at;
  // The versions of the stored specifications, by service ID.
  std::map<std::string, std::uint64_t> versions;
  std::map<std::string, NodeProbes> probes;  // by path
  std::set<std::string> uneven;              // the paths whose probes differ between nodes
  std::map<std::string, std::shared_ptr<const Group>> groups;  // by service name
  // The IDs of the remaining tasks of removed or stopped services, by the name of the data that
  // they write.
  std::multimap<std::string, std::string> ending;
};

// Computes `uneven` and `groups` from `probes`.
void FindGroups(const std::vector<ServicePtr>& services, Ties* ties);

inline bool HasLoopbackPort(const pb::Service& service) {
  return privileges::ServesAtLoopback(service.spec());
}
// Keeps only the nodes for which `preference` returns true. If there is no such node, keeps all
// nodes.
void KeepIfAny(const std::function<bool(const pb::Node&)>& preference, std::vector<NodePtr>* nodes);
// Like KeepIfAny, for the nodes that run a task of the group.
void KeepNodesWithTasks(const Reader& store, const Group& group, const std::string& except_task,
                        std::vector<NodePtr>* nodes);
// Returns the available nodes that best suit the services' files, constraints and executors.
std::vector<NodePtr> NodesForServices(const Reader& store, const Ties& ties, const Group& group);
// Returns the available nodes that meet the task's constraints.
std::vector<NodePtr> AvailableNodes(const Reader& store, const Task& task);
// Returns the preferred nodes for a task that has no data on any node yet, or none if all nodes are
// equally good.
std::vector<std::string> NodesOfGroup(const Reader& store, const Ties& ties, const Task& task,
                                      const ServicePtr& service);

}  // namespace swarm::local_volumes
