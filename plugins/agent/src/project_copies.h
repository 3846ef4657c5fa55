// Provides the files that a deployment has copied from a Compose project: see
// images/project_copy.h. A read-only mount, for which the task's spec has an empty tmpfs, becomes
// a bind mount of the unpacked copy. A volume gets the copy's files just before the task starts,
// when the slot's earlier task has ended. If the task fails while the volume's other tasks have
// another copy, the volume gets that one back.
// Threading: [loop].
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "images/images.h"
#include "task_step.h"
#include "volume_stores.h"

namespace swarm::agent {

class ProjectCopies final : public TaskStep {
 public:
  struct Parts {
    AsyncScope& scope;
    images::Images* images;  // null if the node cannot unpack images
    VolumeStores stores;
    std::string executor;
    // Has the task checked again. `changed` says whether Apply now modifies the task.
    Function<void(bool changed)> resume;
    Function<std::vector<const ProjectCopies*>() const> all;  // those of the node's tasks
  };
  // Returns null if the task has no copies.
  static std::shared_ptr<ProjectCopies> For(const pb::Task& task, Parts parts);

  void OnBegin(TaskRunner& task) override;
  void SetState(const std::string& task_id, pb::TaskState state) override;
  Async<Status> AfterExit(TaskRunner& task) override;
  Status Check(const std::string& task_id, bool starts) override;
  void SetStopping(const std::string& task_id, pb::TaskState desired) override;
  Async<Status> BeforeRemoval(TaskRunner& task) override;

  void Apply(pb::Task* task) const;

 private:
  struct Copy {
    pb::Mount mount;
    std::string image;
    std::string lease;
  };

  enum class Occasion : unsigned char { kPrepare, kStart, kUndo };

  explicit ProjectCopies(Parts parts) : parts_(std::move(parts)), work_(parts_.scope) {}

  Async<Status> ProvideAll();
  Async<Status> ProvideFor(Occasion occasion);
  // These return the path to mount in place of the copy's mount, or "" if that mount stays.
  Async<Result<std::string>> Provide(const Copy& copy, Occasion occasion);
  Async<Result<std::string>> Deliver(const Copy& copy, std::string files, Occasion occasion);
  Async<Status> Release(const Copy& copy);
  // Returns the copy that all other started tasks have in the volume of `own`, if it is another.
  std::optional<Copy> CopyOfOthers(const Copy& own) const;

  Parts parts_;
  std::string stack_;
  std::string service_;  // delivers each copy once
  std::string task_id_;
  bool is_job_ = false;
  bool is_one_off_ = false;
  std::vector<Copy> copies_;
  std::map<std::string, std::string> sources_;  // by target
  Status status_{Code::kUnavailable, ""};
  std::optional<Occasion> begun_;
  bool has_started_ = false;  // or is about to
  bool has_ended_ = false;
  bool is_undoing_ = false;
  AsyncSlot work_;
};

}  // namespace swarm::agent
