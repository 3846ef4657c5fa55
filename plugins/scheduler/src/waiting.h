// Tasks that wait for the scheduler.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/fair_queue.h"
#include "constraint/affinity.h"
#include "filters.h"
#include "node_table.h"

namespace swarm::scheduler {

// A service and the version of its specification with the affinity; a task without such a version
// is alone.
using GroupKey = std::pair<std::string, std::string>;

// Tasks that wait for the same: all of one version of a service that have one affinity.
struct Group {
  // Why no node takes them. As long as it exists every node fails, and only a node that changes
  // needs a look.
  struct Stuck {
    Stuck(TaskPtr task, ServiceNumber service, Surroundings surroundings)
        : pipeline(std::move(task), service, surroundings) {}
    Pipeline pipeline;
    Verdicts verdicts;
    bool confined = false;  // only the nodes of the affinity were tried
  };
  constraint::Affinity affinity;
  std::map<std::string, TaskPtr> tasks;  // by id
  std::unique_ptr<Stuck> stuck;          // null: not tried yet
  std::string explanation;               // of most tasks
  std::vector<std::string> unexplained;  // that joined since, or still have an earlier one
  SteadyTime explained_at;
  bool mixed = false;  // some tasks got another one
  bool due = false;    // it waits for its turn
};

// Threading: [loop].
class WaitingGroups {
 public:
  // Adds the task, or keeps its newer value; whether it was added to a group.
  bool Add(const TaskPtr& task, constraint::Affinity affinity);
  TaskPtr TakeFirst(Group& group);
  void Remove(const Task& task);
  void RemoveService(const std::string& service_id);

  // The group needs another turn. One that gets tasks does so by itself.
  void MakeDue(const GroupKey& key, Group& group);
  bool AnyDue() const { return !fresh_.empty() || !due_.empty(); }
  // Gives turns to the groups that are due, until `most_work` is done.
  // `serve` returns the work that it did, and whether the group needs another turn.
  struct Served {
    std::size_t work;
    bool unfinished;
  };
  void ServeDue(std::size_t most_work, Function<Served(Group& group, std::size_t most_work)> serve);
  // Null when the group has no tasks any more.
  Group* Find(const GroupKey& key);
  // Null if the task does not wait.
  Group* GroupOf(const Task& task);
  // Calls `visit` for every group that is stuck, then drops those that have no tasks left.
  // `visit` must not add or remove groups.
  template <class Visit>
  void VisitStuck(const Visit& visit) {
    for (auto service = services_.begin(); service != services_.end();) {
      Groups& groups = service->second;
      for (auto it = groups.begin(); it != groups.end();) {
        if (it->second.stuck) visit(it->first, it->second);
        it = it->second.tasks.empty() ? groups.erase(it) : std::next(it);
      }
      service = groups.empty() ? services_.erase(service) : std::next(service);
    }
  }
  void DropIfEmpty(const GroupKey& key);
  bool AnyStuck() const;
  std::size_t CountWithAffinity() const { return with_affinity_.size(); }
  std::vector<TaskPtr> TasksWithAffinity();

 private:
  using Groups = std::map<GroupKey, Group>;

  std::unordered_map<std::string, Groups> services_;  // none is empty
  std::map<std::string, GroupKey> with_affinity_;     // by the tasks' ids
  std::vector<GroupKey> fresh_;                       // due, but their size is not known yet
  base::FairQueue<GroupKey> due_;
};

// Tasks whose node is given: they wait for that one only.
class PreassignedTasks {
 public:
  void Add(const TaskPtr& task);
  void Remove(const Task& task);
  bool empty() const { return by_node_.empty(); }
  // Those that were added since the last call, whose node is among `changed`, or, if volumes
  // changed, which mount some; or all of them. By id.
  std::vector<std::string> TakeDue(const std::vector<NodeTable::Changed>& changed,
                                   bool volumes_changed, bool all);

 private:
  std::map<std::string, std::set<std::string>> by_node_;
  std::set<std::string> added_;
  std::set<std::string> with_volumes_;
};

}  // namespace swarm::scheduler
