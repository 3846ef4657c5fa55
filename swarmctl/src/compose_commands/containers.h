// Shows each replica of a stack's services as the one container that Compose would have for it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cli/command.h"
#include "model/compose_view.h"

namespace swarm::ctl {

struct ComposeContainer {
  const pb::Service* service = nullptr;
  // The task that stands for the replica now, and then the earlier tasks with the same definition,
  // newest first. Compose would have restarted one container in place of all these tasks.
  std::vector<pb::Task> tasks;
  // Whether the replica had another definition before these tasks.
  bool was_recreated = false;
  bool node_is_down = false;
  std::string name;

  const pb::Task& task() const { return tasks.front(); }
  // Returns the service's name in the files.
  std::string key() const { return std::string(model::KeyInCompose(model::Of(*service))); }
  std::uint64_t number() const { return model::NumberInCompose(task()); }
  // Returns the ID that Docker's socket knows, or the task's ID if it has no container yet.
  const std::string& id() const;
  model::ContainerState state() const { return model::ContainerStateOf(task(), node_is_down); }
  // Whether the last task has exited by itself, and the next task has not started yet.
  bool IsRestarting() const;
  // Returns "running", "restarting" and so on.
  std::string_view StateWord() const;
  // Whether `docker ps` would list it without --all.
  bool IsUp() const { return state() == model::ContainerState::kRunning || IsRestarting(); }
};

// Whether the task has failed without a process, so that it has no exit code.
bool HasFailedToStart(const pb::TaskStatus& status);

// The result is sorted by name, and borrows from `services`. It lacks replicas without a task.
std::vector<ComposeContainer> ContainersOf(const std::vector<pb::Service>& services,
                                           std::vector<pb::Task> tasks);
Result<std::vector<pb::Task>> TasksOfServices(Client& client,
                                              const std::vector<pb::Service>& services);
// Like ContainersOf, with the present tasks and the states of their nodes. The steps of `pre_start`
// are left out, because Compose removes their containers.
Result<std::vector<ComposeContainer>> ListContainers(Client& client,
                                                     const std::vector<pb::Service>& services);

}  // namespace swarm::ctl
