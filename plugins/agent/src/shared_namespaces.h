// Brings the tasks of owners and joiners (model/namespaces.h) into one namespace.
//
// No further process holds a namespace. A joiner enters the namespace of its owner's running task.
// An owner's new task enters the network namespace of a running joiner, so that namespace lasts
// until its last task has exited, whatever happens to swarmd. Other namespaces end with the owner's
// task: its joiners are stopped, and the managers replace them.
//
// An owner's task starts only when each running joiner is, or will be, in its namespaces. So
// nothing about them needs to be stored.
// Threading: [loop].
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "conditions/namespace_note.h"
#include "model/namespaces.h"
#include "swarm/files.h"
#include "swarm/task_networks.h"
#include "task_step.h"

namespace swarm::agent {

class SharedNamespaces final : public TaskStep {
 public:
  struct Parts {
    Loop& loop;
    FileSystem& files;
    TaskNetworks* networks;  // may be null
    // Returns null if the task is being removed.
    Function<TaskRunner*(const std::string& task_id)> runner_of;
    // The task is to be checked again. If `changed`, its runner first needs the result of Apply.
    Function<void(const std::string& task_id, bool changed)> review;
  };
  explicit SharedNamespaces(Parts parts) : parts_(std::move(parts)) {}

  void Add(const pb::Task& task, const Circumstances& circumstances) override;
  Status Check(const std::string& task_id, bool starts) override;
  void Amend(TaskRunner& task, const StepResult& result, pb::TaskStatus* status) override;
  void SetState(const std::string& /*task_id*/, pb::TaskState /*state*/) override { ReviewIn({}); }
  void SetStopping(const std::string& /*task_id*/, pb::TaskState /*desired*/) override {
    ReviewIn({});
  }
  std::vector<std::string> End(const std::string& task_id) override;

  // Notes for the executor whose namespaces the task is to enter.
  void Apply(pb::Task* task) const;
  // Returns the ID of the task that connects the joiner's network namespace, or "".
  std::string NetworkOwnerOf(const std::string& joiner_id);

 private:
  struct Member {
    pb::Task task;
    std::string executor;
    std::optional<conditions::NamespaceSources> sources = {};
    bool admitted = false;  // Check has let it start, or it may run from before a restart of swarmd
    bool unchecked = false;  // it is from before that restart, and its executor was not asked yet
    bool changed = false;    // its runner lacks `sources`
    bool waits = false;
    bool evicted = false;

    model::Workload service() const { return model::Of(task); }
  };

  static bool AreTied(const Member& owner, const Member& joiner, model::Namespace kind);
  // Whether the task has a process, or may get one without another Check.
  bool IsActive(const Member& member);
  bool IsStopping(const Member& member);
  // Returns nothing unless the task has a process and is to keep it.
  std::optional<conditions::NamespaceSource> AsSource(const Member& member);
  bool HasLiveOwner(const Member& joiner, model::Namespace kind);
  bool CanInherit(const Member& owner, const Member& joiner) const;

  // These add to `sources`, or say what the task waits for.
  Status JoinOwner(const Member& joiner, model::Namespace kind,
                   conditions::NamespaceSources* sources);
  Status TakeOverJoiners(const Member& owner, bool starts, conditions::NamespaceSources* sources);

  void ReviewIn(Duration delay);
  void Review();

  Parts parts_;
  std::map<std::string, Member> members_;  // by task ID
  std::unique_ptr<Timer> timer_;
  bool is_due_ = false;  // the timer has no delay
};

}  // namespace swarm::agent
