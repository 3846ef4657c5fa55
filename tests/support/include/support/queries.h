// Questions that tests ask a cluster through the swarmctl of one of its managers.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "support/member.h"

namespace swarm::test {

// Returns the token for the role "worker" or "manager", or "" if the manager does not answer.
std::string JoinToken(const Member& manager, const std::string& role);

struct NodeRow {
  std::string id;
  std::string host;
  std::string state;
  std::string manager;  // "REACHABLE", "UNREACHABLE", or empty for a worker
  bool leader = false;
};
// Returns no rows if the manager does not answer.
std::vector<NodeRow> Nodes(const Member& manager);
// Returns the row of the node that leads. Its fields are empty if none does.
NodeRow LeaderSeen(const Member& manager);
// Returns a column of the node's line in `node ls`, or "absent". The column "Status" has values
// such as "READY", and "ManagerStatus" has "REACHABLE", "REACHABLE *" for the leader, or nothing.
std::string NodeColumn(const Member& manager, const std::string& node, const std::string& column);
// Waits until the column "ManagerStatus" has this value.
bool ManagerIs(const Member& manager, const std::string& node, const std::string& status);
// Returns the value that `node inspect` prints after a word such as "State", or "".
std::string NodeField(const Member& manager, const std::string& node, const std::string& word);
// Waits until the node has this state.
bool NodeIs(const Member& manager, const std::string& node, const std::string& state,
            std::chrono::milliseconds limit = 60s);

struct TaskRow {
  std::string id;
  std::string desired;
  std::string state;
};
// Returns the rows of `task ls --all`, of all services or of one.
std::vector<TaskRow> Tasks(const Member& manager, const std::string& service = "");
// Returns the value that `task inspect` prints after a word such as "ExitCode", or "".
std::string TaskField(const Member& manager, const std::string& task, const std::string& word);
// Counts the running tasks of a node.
int RunningOn(const Member& manager, const std::string& node);
// Counts a service's tasks whose observed and desired states are both RUNNING. Returns -1 if there
// is no answer.
int RunningTasks(const Member& manager, const std::string& service);
bool HasService(const Member& manager, const std::string& service);

// Removes every service and waits until its tasks have ended everywhere, because tasks outlive
// their node. All nodes must still run.
void RemoveServices(const Member& manager);

// Returns a command prefix that runs a command with the network and the files of the node's oldest
// running process task.
Words InItsTask(const TestNode& node);

}  // namespace swarm::test
