// What ties the services of one stack to machines, and to each other.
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

using NodeProbes = std::map<std::string, FolderProbe>;  // of one path, by the nodes' ids

// Services that have to run on one node. It may have planned versions beside the stored ones.
using Group = std::vector<ServicePtr>;

// What the leader has found out about a stack, or about a service without one. It is not stored.
struct Ties {
  // A node that has not answered has no probe.
  const NodeProbes& ProbesOf(const std::string& path) const;
  // Whether the path is a folder whose files, if it has any, only one node is known to see.
  bool IsOnOneNode(const std::string& path) const;

  WallTime asked_at;
  // Of the stored specifications, by the services' ids.
  std::map<std::string, std::uint64_t> versions;
  std::map<std::string, NodeProbes> probes;  // by path
  std::set<std::string> uneven;              // the paths at which some nodes have more than others
  std::map<std::string, std::shared_ptr<const Group>> groups;  // by the services' names
  // The ids of the tasks that removed or stopped services still have, by the names of the data that
  // they write.
  std::multimap<std::string, std::string> ending;
};

// Sets `uneven` and `groups`, by `probes`.
void FindGroups(const std::vector<ServicePtr>& services, Ties* ties);

inline bool HasLoopbackPort(const pb::Service& service) {
  return privileges::ServesAtLoopback(service.spec());
}
// Keeps the nodes that meet the wish, unless none does.
void KeepIfAny(const std::function<bool(const pb::Node&)>& wish, std::vector<NodePtr>* nodes);
// The same for the nodes that run a task of the group.
void KeepNodesWithTasks(const Reader& store, const Group& group, const std::string& except_task,
                        std::vector<NodePtr>* nodes);
// The nodes that take tasks, and suit the files, constraints and executors of the services best.
std::vector<NodePtr> NodesForServices(const Reader& store, const Ties& ties, const Group& group);
// The nodes that take tasks and meet the task's constraints.
std::vector<NodePtr> OpenNodes(const Reader& store, const Task& task);
// Where a task should go that no data holds yet. It is empty if all nodes are equally good.
std::vector<std::string> NodesOfGroup(const Reader& store, const Ties& ties, const Task& task,
                                      const ServicePtr& service);

}  // namespace swarm::local_volumes
