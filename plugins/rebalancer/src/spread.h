// How tasks are spread over the nodes, and which move spreads them better.
//
// A move is good if it evens out the first of these that it changes: the service's tasks in the
// groups of each of its placement preferences, then its tasks on each node, then all tasks on each
// node. To even out means that the fuller side had at least two more. So each good move lowers the
// sum of the squares of these numbers, taken in this order, and no sequence of good moves goes on
// for ever or comes back to where it was.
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

// What one node has.
struct Load {
  std::shared_ptr<const pb::Node> node;
  std::uint64_t tasks = 0;  // that are to stay
  std::int64_t free_cpus = 0;
  std::int64_t free_memory = 0;
};
struct Loads {
  std::map<std::string, Load, std::less<>> nodes;
  std::uint64_t gap = 0;  // between the most and the least tasks of a node
};

// Counts what nodes have, and follows the store's changes: with many tasks, counting anew for each
// move would take too long.
class LoadTable {
 public:
  void SetNodes(const Reader& reader);
  // Adds a task, or with -1 takes it away.
  void Count(const Task& task, int sign);
  void OnEvent(const Event& event);

  // Tasks in `leaving` are not counted, for example because others are to run in their place.
  Loads Now(const Reader& reader, const std::set<std::string>& leaving) const;
  // Of one node, and its tasks of one service; both with those that are about to stop. Nothing: the
  // node is gone.
  std::optional<Load> Of(const std::string& node_id) const;
  std::uint64_t TasksOf(const std::string& service_id, const std::string& node_id) const;

 private:
  struct Used {
    std::uint64_t tasks = 0;
    // Unsigned, so that sums of absurd reservations wrap around and come back.
    std::uint64_t cpus = 0;
    std::uint64_t memory = 0;
    std::map<std::string, std::uint64_t> by_service;  // of `tasks`
  };

  std::map<std::string, std::shared_ptr<const pb::Node>> nodes_;
  std::unordered_map<std::string, Used> used_;  // by node
};

struct Rules {
  // Two nodes whose numbers of tasks differ by less are even. At least 2.
  std::uint64_t difference = 2;
  std::function<bool(const Task& task)> may_leave;
  std::function<bool(const pb::Node& node)> may_take;
};

struct Proposal {
  TaskPtr task;
  std::string to;
};

// Good moves of the service's tasks, each one as it is once those before are made; `loads` follows
// them. `leaving` as for LoadTable. With placement preferences, the best move alone.
std::vector<Proposal> FindMoves(const pb::Service& service, const Reader& reader, Loads& loads,
                                const std::set<std::string>& leaving, const Rules& rules);

// What to do now where `planned` was found some time ago: the same if it is good still, or nothing.
// With placement preferences, the move that is the best one now.
std::optional<Proposal> Confirm(const Proposal& planned, const pb::Service& service,
                                const Reader& reader, const LoadTable& loads,
                                const std::set<std::string>& leaving, const Rules& rules);

}  // namespace swarm::rebalancer
