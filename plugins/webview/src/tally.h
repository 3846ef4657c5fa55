// The tasks of services and nodes, counted and sorted. It follows the store's changes, so that no
// request has to look at all tasks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <unordered_map>

#include "swarm/store.h"

namespace swarm::webview {

// Of the tasks that are to run, or to complete as jobs do.
struct Share {
  std::size_t running = 0;
  std::size_t waiting = 0;  // on their way there

  // Adds the task, or takes it out again. Other tasks change nothing.
  void Count(const Task& task, bool add);
};

// Waiting tasks by slot, then running ones by slot, then the others with the newest first.
struct ListOrder {
  bool operator()(const TaskPtr& a, const TaskPtr& b) const;
};

// By the time of the last state.
struct NewestFirst {
  bool operator()(const TaskPtr& a, const TaskPtr& b) const;
};

struct ServiceTasks : Share {
  std::set<TaskPtr, ListOrder> all;
  std::set<TaskPtr, NewestFirst> failed;
  std::set<TaskPtr, NewestFirst> unplaced;  // the scheduler has said why it finds no node
  std::map<pb::TaskState, std::size_t> states;
  // The tasks that have done their work, by the iteration of the job. Other services have only 0.
  std::map<std::uint64_t, std::size_t> completed;
};

// Also true for a task that has ended well but was meant to run for ever.
bool HasFailed(const Task& task);
std::uint64_t IterationOf(const Task& task);

class Tally {
 public:
  // Forgets what it had.
  void Begin(const View& view);
  void Apply(const Commit& commit);

  const ServiceTasks& OfService(const std::string& id) const;
  Share OfNode(const std::string& id) const;

 private:
  void Count(const TaskPtr& task, bool add);

  std::unordered_map<std::string, ServiceTasks> services_;
  std::unordered_map<std::string, Share> nodes_;
  ServiceTasks none_;
};

}  // namespace swarm::webview
