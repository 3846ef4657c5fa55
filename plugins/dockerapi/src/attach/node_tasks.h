// Tracks this node's tasks on overlay networks as the agent reports them, and gives access to the
// agent's connection to the managers.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "attachment/roles.h"
#include "swarm/provides.h"

namespace swarm::dockerapi {

// The address of a task or an attachment on one network. An *attachment* is a task that only holds
// the address of a standalone container.
struct TaskAddress {
  std::string task_id;
  pb::NetworkAttachment attachment;  // always has at least one address

  const pb::Network& network() const { return attachment.network(); }
  const std::string& network_name() const { return network().spec().annotations().name(); }
  // Returns the address with its prefix length, as in "10.0.1.7/24".
  const std::string& address() const { return attachment.addresses(0); }
};
using TaskAddresses = std::vector<TaskAddress>;

bool IsOverlayNetwork(const pb::Network& network);

// Threading: [any].
class NodeTasks final : public attachment::TaskObserver {
 public:
  // The context's unit must require the role of TaskObserver.
  static NodeTasks& Of(InstanceContext& context);

  // `listener` gets the id of a container whose attachments have changed, or an empty text when the
  // agent has started or stopped. It must not call this object.
  void SetListener(std::function<void(std::string)> listener);

  // Returns null unless the agent runs and has a network plugin.
  std::shared_ptr<ManagerSource> managers() const;
  bool active() const { return managers() != nullptr; }
  // If the agent runs and has a network plugin, calls `use` and returns true. `use` must not call
  // this object.
  bool WithNetworks(const std::function<void(TaskNetworks&)>& use) const;

  bool empty() const;
  TaskAddresses OfTask(const std::string& id) const;
  // Returns the container's attachments, the oldest first.
  TaskAddresses OfContainer(const std::string& id) const;
  std::vector<std::string> AttachedContainers() const;
  std::vector<pb::Network> Networks() const;

  void OnAgentStarted(std::shared_ptr<ManagerSource> managers, TaskNetworks& networks) override;
  void OnAgentStopped() override;
  void OnTask(const pb::Task& task) override;
  void OnTaskEnded(const std::string& id) override;

 private:
  struct Entry {
    std::string container_id;  // empty if the task is not an attachment
    TaskAddresses addresses;
  };

  mutable std::mutex mutex_;  // guards all members
  std::function<void(std::string)> listener_;
  std::shared_ptr<ManagerSource> managers_;
  TaskNetworks* networks_ = nullptr;
  std::map<std::string, Entry> tasks_;
  std::multimap<std::string, std::string> attachments_;  // task ids, by container id
};

// Lets the agent find the NodeTasks.
class NodeTasksUnit final : public Instance {
 public:
  static constexpr const char* kProvidedRole = attachment::TaskObserver::kRole;
  static Result<std::unique_ptr<NodeTasksUnit>> Create(InstanceContext&) {
    return std::make_unique<NodeTasksUnit>();
  }

  void* role() noexcept override { return static_cast<attachment::TaskObserver*>(&tasks_); }
  void Start(Function<void(Status)> done) noexcept override { done({}); }
  void Stop(Function<void()> done) noexcept override { done(); }

 private:
  NodeTasks tasks_;
};

}  // namespace swarm::dockerapi
