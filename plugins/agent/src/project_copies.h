// Provides the files that a deployment has copied from a Compose project: see
// images/project_copy.h. A read-only mount, for which the task's spec has an empty tmpfs, becomes
// a bind mount of the unpacked copy. A volume gets the copy's files before the task is prepared.
// Threading: [loop].
#pragma once

#include <map>
#include <memory>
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
  };
  // Returns null if the task has no copies.
  static std::shared_ptr<ProjectCopies> For(const pb::Task& task, Parts parts);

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

  explicit ProjectCopies(Parts parts) : parts_(std::move(parts)), work_(parts_.scope) {}

  Async<Status> ProvideAll();
  // These return the path to mount in place of the copy's mount, or "" if that mount stays.
  Async<Result<std::string>> Provide(const Copy& copy);
  Async<Result<std::string>> Deliver(const Copy& copy, std::string files);

  Parts parts_;
  std::string stack_;
  std::string service_;
  std::vector<Copy> copies_;
  std::map<std::string, std::string> sources_;  // by target
  Status status_{Code::kUnavailable, ""};
  bool begun_ = false;
  AsyncSlot work_;
};

}  // namespace swarm::agent
