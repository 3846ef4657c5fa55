// Measures how tasks are spread over the nodes, and finds moves that spread them better.
//
// A move is judged by these counts, in order: the service's tasks in each group of each placement
// preference, the service's tasks on each node, and all tasks on each node. A count is skipped if
// the source has exactly one task more than the target, because the move would only swap the two
// values. The first other count decides: the move is good if the source has at least two more than
// the target. Each good move thus lowers the sums of the squares of these counts, compared in that
// order, so a sequence of good moves always ends and never cycles.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "swarm/store.h"

namespace swarm::rebalancer {

// The tasks and the free resources of one node.
struct Load {
  std::shared_ptr<const pb::Node> node;
  std::uint64_t tasks = 0;  // not counting tasks that are about to stop
  std::int64_t free_cpus = 0;
  std::int64_t free_memory = 0;
};
struct Loads {
  std::map<std::string, Load, std::less<>> nodes;
  std::uint64_t gap = 0;  // the highest task count of any node minus the lowest
};

// Keeps each node's load up to date from the store's events. With many tasks, recounting for each
// move would take too long.
class LoadTable {
 public:
  void SetNodes(const Reader& reader);
  // Adds a task if `sign` is 1, and subtracts it if `sign` is -1.
  void Count(const Task& task, int sign);
  void OnEvent(const Event& event);

  // Returns the current loads without the tasks in `leaving`, such as tasks that are being
  // replaced.
  Loads Now(const Reader& reader, const std::set<std::string>& leaving) const;
  // Of returns one node's load, or nullopt if the node is gone. TasksOf counts one service's tasks
  // on a node. Unlike Now, both include tasks that are being moved away.
  std::optional<Load> Of(const std::string& node_id) const;
  std::uint64_t TasksOf(const std::string& service_id, const std::string& node_id) const;

 private:
  struct Used {
    std::uint64_t tasks = 0;
    // Unsigned, so that a sum of absurd reservations wraps around, and is right again after
    // subtraction.
    std::uint64_t cpus = 0;
    std::uint64_t memory = 0;
    std::map<std::string, std::uint64_t> by_service;  // `tasks`, broken down by service
  };

  std::map<std::string, std::shared_ptr<const pb::Node>> nodes_;
  std::unordered_map<std::string, Used> used_;  // by node
};

struct Rules {
  // Two nodes count as even if their task counts differ by less than this. The minimum is 2.
  std::uint64_t difference = 2;
  std::function<bool(const Task& task)> may_leave;
  std::function<bool(const pb::Node& node)> may_take;
};

struct Proposal {
  TaskPtr task;
  std::string to;
};

// Returns a sequence of good moves for the service's tasks, and updates `loads` as if they were
// made. Each move assumes that the earlier moves were made. Tasks in `leaving` are not counted. For
// a service with placement preferences, returns only the best move.
std::vector<Proposal> FindMoves(const pb::Service& service, const Reader& reader, Loads& loads,
                                const std::set<std::string>& leaving, const Rules& rules);

// Rechecks a move that was planned earlier. Returns the move if it is still good, or else nullopt.
// For a service with placement preferences, returns the move that is best now.
std::optional<Proposal> Confirm(const Proposal& planned, const pb::Service& service,
                                const Reader& reader, const LoadTable& loads,
                                const std::set<std::string>& leaving, const Rules& rules);

}  // namespace swarm::rebalancer
