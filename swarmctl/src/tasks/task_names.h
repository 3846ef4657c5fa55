// The names of the tasks whose logs are shown, and the replicas that those tasks belong to.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "manager/client.h"
#include "swarmkit/v1/logbroker.pb.h"
#include "tasks/log_order.h"

namespace swarm::ctl {

// The tasks of the selected services are named all at once, so that the newest task of a slot gets
// the short name. The client names other tasks when it first meets them.
// Threading: one thread, which its calls block.
class TaskNames {
 public:
  // With `follow`, tasks that are created later are named too. If the manager supports Watch, no
  // task needs its own call, and even a task that is removed at once gets a name.
  TaskNames(Client& client, const pb::LogSelector& selector, bool follow);
  // Names the tasks that were created since the last call.
  void CatchUp();
  // Returns the replica of a log message's task. It needs no names, so it also works with
  // --no-resolve. All replicas of a removed service count as one replica.
  TaskOfReplica ReplicaOf(const pb::LogContext& context) const;

 private:
  void NoteReplicas(const std::vector<pb::Task>& tasks);

  Client& client_;
  std::optional<Answers> created_;
  // The tasks that existed at the start, by ID.
  std::map<std::string, TaskOfReplica> tasks_;
  std::set<std::string> replicas_;  // the replicas to which `tasks_` belong
};

}  // namespace swarm::ctl
