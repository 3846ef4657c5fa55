// The containers of this node's own tasks, for which its agent answers without a manager.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "own_tasks/role.h"

namespace swarm::images {
class LocalImages;
}

namespace swarm::dockerapi {

struct TaskContainer;

struct OwnContainers {
  own_tasks::OwnTasks* tasks = nullptr;  // null without the plugin agent
  bool for_viewer = false;
  const images::LocalImages* images = nullptr;  // null without the plugin images

  // Returns null while the agent does not run.
  std::shared_ptr<const pb::Node> node() const {
    return tasks != nullptr ? tasks->Node() : nullptr;
  }
  // Adds what only this node knows of the task's image, if the task runs here.
  TaskContainer WithImage(TaskContainer container) const;
  // Returns the containers, including exited ones, whose task ID or container ID has this prefix.
  std::vector<TaskContainer> Containers(std::string_view id_prefix = "") const;
};

}  // namespace swarm::dockerapi
