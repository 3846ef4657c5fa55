// Keeps the tasks of recently viewed services in the order in which the page lists them, so that
// requests need not sort them again.
#pragma once

#include <list>
#include <memory>
#include <set>
#include <string>

#include "swarm/runtime.h"
#include "swarm/store.h"

namespace swarm::webview {

// Orders waiting tasks by slot, then running tasks by slot, then all other tasks, newest first.
struct ListOrder {
  bool operator()(const TaskPtr& a, const TaskPtr& b) const;
};
using OrderedTasks = std::set<TaskPtr, ListOrder>;

// Threading: [loop].
class TaskOrder {
 public:
  TaskOrder(Store& store, Loop& loop) : store_(store), loop_(loop) {}

  // The result is updated shortly after each commit, and is valid until the next call.
  const OrderedTasks& OfService(const std::string& id);
  void Clear() { followed_.clear(); }

 private:
  struct Followed {
    void Apply(const Commit& commit);

    std::string service_id;
    OrderedTasks tasks;
    std::unique_ptr<Subscription> subscription;
  };

  Store& store_;
  Loop& loop_;
  std::list<Followed> followed_;  // the most recently requested service comes first
};

}  // namespace swarm::webview
