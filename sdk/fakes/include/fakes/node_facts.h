// A hand-made NodeFacts, for tests of placement filters and rankings.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "swarm/placement.h"

namespace swarm::fakes {

class FakeNode final : public NodeFacts {
 public:
  explicit FakeNode(const std::string& id) {
    object.set_id(id);
    object.mutable_description()->set_hostname(id);
    object.mutable_status()->set_state(pb::NodeStatus::READY);
  }

  // Adds a task that runs on the node.
  Task& AddTask(const std::string& id, const std::string& service_id, pb::TaskSpec spec = {},
                pb::Annotations service = {}) {
    tasks.push_back(std::make_unique<Task>());
    Task& task = *tasks.back();
    task.id = id;
    task.service_id = service_id;
    task.slot = tasks.size();
    task.node_id = object.id();
    task.spec = std::make_shared<const pb::TaskSpec>(std::move(spec));
    task.service_annotations = std::make_shared<const pb::Annotations>(std::move(service));
    task.desired_state = pb::RUNNING;
    task.status.state = pb::RUNNING;
    return task;
  }

  const pb::Node& node() const noexcept override { return object; }
  std::int64_t free_nano_cpus() const noexcept override { return nano_cpus; }
  std::int64_t free_memory_bytes() const noexcept override { return memory_bytes; }
  std::uint32_t task_count() const noexcept override {
    return Count([](const Task&) { return true; });
  }
  std::uint32_t TaskCountOf(const std::string& service_id) const noexcept override {
    return Count([&service_id](const Task& task) { return task.service_id == service_id; });
  }
  void VisitTasks(Function<bool(const Task&)> visit) const override {
    for (const auto& task : tasks) {
      if (!visit(*task)) return;
    }
  }

  pb::Node object;
  std::int64_t nano_cpus = 0;
  std::int64_t memory_bytes = 0;
  std::vector<std::unique_ptr<Task>> tasks;

 private:
  template <class Condition>
  std::uint32_t Count(const Condition& condition) const {
    return static_cast<std::uint32_t>(
        std::count_if(tasks.begin(), tasks.end(), [&condition](const auto& task) {
          return task->desired_state <= pb::COMPLETE && condition(*task);
        }));
  }
};

}  // namespace swarm::fakes
