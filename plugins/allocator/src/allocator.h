// Gives networks their subnets, services their virtual IPs and ports, tasks and nodes their
// addresses, and moves tasks that have what they need to PENDING.
//
// What is to be given is worked out on the component's loop from the committed state, and written
// in one batch at a time; the next round begins when that is durable. So a round never sees half of
// an earlier one.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/fair_queue.h"
#include "base/task_scan.h"
#include "ledger.h"
#include "lost_tasks.h"
#include "node_usage.h"
#include "swarm/component.h"

namespace swarm::allocator {

using ServicePtr = std::shared_ptr<const pb::Service>;

// Threading: [loop].
class Allocator final : public base::ScanningLogic {
 public:
  explicit Allocator(ComponentContext& context);

 private:
  struct Round;  // what is to be written at once
  // A service's id and a version of its specification. The tasks of a group need the same.
  using TaskGroup = std::pair<std::string, std::uint64_t>;
  static TaskGroup GroupOf(const Task& task) { return {task.service_id, task.spec_version}; }

  // What a group needs a turn for.
  struct Due {
    std::set<std::string> tasks;
    bool woken = false;  // its waiting tasks are to be looked at
    // While that is under way: the last one that was.
    std::optional<std::string> retried;
  };

  // All that is stored is taken before anything new is given.
  void BeforeScan(const View& view) override;
  void OnScanned(const TaskPtr& task, const View& view) override;
  void AfterScan(const View& view) override;
  void Follow(const Commit& commit) override;

  void ReadPools(const Reader& reader);
  void MakePredefinedNetworks();
  void Report(const char* what, const std::string& id, const Status& status);

  void OnNetwork(const Event& event);
  void OnService(const Event& event);
  void OnNode(const Event& event);
  void OnTask(const Event& event);

  // Begins to write what is wanted, unless that is under way.
  void Pump();
  // Whoever waits may have more luck now.
  void WakeAll();
  void WakeTasksOf(const std::string& service_id);
  void AllocateNetworks(const ViewPtr& view, Round* round);
  void AllocateServices(const ViewPtr& view, Round* round);
  void AllocateNodes(const ViewPtr& view, Round* round);
  void AllocateTasks(const ViewPtr& view, Round* round);
  Due& MakeDue(const TaskGroup& group);
  // Looks at `most` tasks at most, and returns at how many.
  std::size_t ServeGroup(const ViewPtr& view, const TaskGroup& group, Due& due, std::size_t most,
                         Round* round);
  // Returns false if the task goes on waiting for the reason that it shows already.
  bool AllocateTask(const ViewPtr& view, const TaskPtr& task, Round* round);
  void StopWaiting(const Task& task);
  // What the task waits for; empty when it waits for nothing any more.
  Status GiveTask(const ViewPtr& view, const TaskPtr& task, Round* round);
  void Write(std::shared_ptr<Round> round);
  void Undo(const Round& round, const Status& why);
  void ArmRetry();

  ComponentContext& context_;
  Ledger ledger_;
  NodeUsage usage_;
  LostTasks lost_;

  // To be looked at. Sets and maps, in order of ids, so that a simulation replays.
  std::set<std::string> networks_;
  std::set<std::string> services_;
  std::set<std::string> nodes_;
  std::map<TaskGroup, Due> due_;
  // Each of those is in one of these.
  std::vector<TaskGroup> fresh_;  // its size is not known yet
  base::FairQueue<TaskGroup> turns_;
  // Looked at in vain.
  std::set<std::string> waiting_networks_;
  std::map<std::string, Status> waiting_services_;  // and why
  std::set<std::string> waiting_nodes_;
  std::map<TaskGroup, std::set<std::string>> waiting_tasks_;
  bool freed_ = false;  // something that others may wait for
  bool busy_ = false;   // with a write, or until the loop has served others
  std::unique_ptr<Timer> retry_;
};

}  // namespace swarm::allocator
