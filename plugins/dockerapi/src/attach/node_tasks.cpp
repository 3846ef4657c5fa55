#include "attach/node_tasks.h"

#include <set>
#include <utility>

namespace swarm::dockerapi {

bool IsOverlayNetwork(const pb::Network& network) {
  const std::string& allocated = network.driver_state().name();
  const std::string& driver = allocated.empty() ? network.spec().driver_config().name() : allocated;
  return driver.empty() || driver == "overlay";
}

NodeTasks& NodeTasks::Of(InstanceContext& context) {
  return static_cast<NodeTasks&>(*context.Find<attachment::TaskObserver>());
}

void NodeTasks::SetListener(std::function<void(std::string)> listener) {
  const std::lock_guard lock(mutex_);
  listener_ = std::move(listener);
}

std::shared_ptr<ManagerSource> NodeTasks::managers() const {
  const std::lock_guard lock(mutex_);
  return managers_;
}

bool NodeTasks::WithNetworks(const std::function<void(TaskNetworks&)>& use) const {
  const std::lock_guard lock(mutex_);
  if (networks_ != nullptr) use(*networks_);
  return networks_ != nullptr;
}

bool NodeTasks::empty() const {
  const std::lock_guard lock(mutex_);
  return tasks_.empty();
}

TaskAddresses NodeTasks::OfTask(const std::string& id) const {
  const std::lock_guard lock(mutex_);
  const auto found = tasks_.find(id);
  return found == tasks_.end() ? TaskAddresses() : found->second.addresses;
}

TaskAddresses NodeTasks::OfContainer(const std::string& id) const {
  const std::lock_guard lock(mutex_);
  TaskAddresses out;
  for (auto [one, end] = attachments_.equal_range(id); one != end; ++one) {
    out.push_back(tasks_.at(one->second).addresses.front());
  }
  return out;
}

std::vector<std::string> NodeTasks::AttachedContainers() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> out;
  out.reserve(attachments_.size());
  for (const auto& [container, task] : attachments_) out.push_back(container);
  return out;
}

std::vector<pb::Network> NodeTasks::Networks() const {
  const std::lock_guard lock(mutex_);
  std::vector<pb::Network> out;
  std::set<std::string_view> seen;
  for (const auto& [id, task] : tasks_) {
    for (const TaskAddress& one : task.addresses) {
      const bool fresh = IsOverlayNetwork(one.network()) && seen.insert(one.network().id()).second;
      if (fresh) out.push_back(one.network());
    }
  }
  return out;
}

void NodeTasks::OnAgentStarted(std::shared_ptr<ManagerSource> managers, TaskNetworks& networks) {
  const std::lock_guard lock(mutex_);
  managers_ = std::move(managers);
  networks_ = &networks;
  if (listener_) listener_("");
}

void NodeTasks::OnAgentStopped() {
  const std::lock_guard lock(mutex_);
  managers_.reset();
  networks_ = nullptr;
  tasks_.clear();
  attachments_.clear();
  if (listener_) listener_("");
}

void NodeTasks::OnTask(const pb::Task& task) {
  Entry entry{task.spec().attachment().container_id(), {}};
  for (const pb::NetworkAttachment& attachment : task.networks()) {
    // Ordinary tasks are tracked only on overlay networks. A container's attachment is tracked on
    // any network, because it must be released later.
    const bool shown = IsOverlayNetwork(attachment.network()) && !attachment.addresses().empty();
    if (!shown && entry.container_id.empty()) continue;
    entry.addresses.push_back({task.id(), attachment});
    if (attachment.addresses().empty()) entry.addresses.back().attachment.add_addresses("");
  }
  if (entry.addresses.empty()) return;
  const std::lock_guard lock(mutex_);
  const auto [added, fresh] = tasks_.try_emplace(task.id(), std::move(entry));
  const std::string& container = added->second.container_id;
  if (!fresh || container.empty()) return;
  attachments_.emplace(container, task.id());
  if (listener_) listener_(container);
}

void NodeTasks::OnTaskEnded(const std::string& id) {
  const std::lock_guard lock(mutex_);
  const auto ended = tasks_.extract(id);
  if (ended.empty() || ended.mapped().container_id.empty()) return;
  std::erase_if(attachments_, [&id](const auto& one) { return one.second == id; });
  if (listener_) listener_(ended.mapped().container_id);
}

}  // namespace swarm::dockerapi
