#include "tasks/own_containers.h"

#include <utility>

#include "access/redaction.h"
#include "access/task_error.h"
#include "images/local_images.h"
#include "tasks/task_container.h"

namespace swarm::dockerapi {

TaskContainer OwnContainers::WithImage(TaskContainer container) const {
  if (images != nullptr) container.image = images->ConfigOfTask(container.task->id());
  return container;
}

std::vector<TaskContainer> OwnContainers::Containers(std::string_view id_prefix) const {
  std::vector<TaskContainer> out;
  const std::shared_ptr<const pb::Node> self = node();
  if (!self) return out;
  for (pb::Task& task : tasks->List(id_prefix)) {
    if (for_viewer) {
      task.mutable_status()->set_err(
          access::ErrorWithoutValues(task.status().err(), task.spec(), &task.log_driver()));
      access::HideValues(task.mutable_spec());
      task.clear_log_driver();
    }
    out.push_back(WithImage({std::make_shared<const pb::Task>(std::move(task)), self, true}));
  }
  return out;
}

}  // namespace swarm::dockerapi
