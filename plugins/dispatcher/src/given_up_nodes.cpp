#include "given_up_nodes.h"

#include <algorithm>
#include <utility>

#include "base/host_port.h"
#include "base/strings.h"

namespace swarm::dispatcher {
namespace {

// The most addresses in the label. The label is sent to every node, so it must stay small. Nodes
// drop their routes to these addresses at once, so older entries are no longer needed.
constexpr std::size_t kMaxGivenUp = 256;

std::string MachineOf(const pb::Node& node) { return base::HostOf(node.status().addr()); }

bool HasWantedEndpoints(const Reader& store, const std::string& node_id) {
  bool found = false;
  (void)store.FindTasks(By::Node(node_id), [&found](const TaskPtr& task) {
    found = task->desired_state <= pb::COMPLETE && !IsTerminal(task->status.state) &&
            task->extras && !task->extras->networks.empty();
    return !found;
  });
  return found;
}

}  // namespace

void GivenUpNodes::OnNode(const pb::Node& node, bool removed) {
  if (!removed && node.status().state() == pb::NodeStatus::DOWN) return OnTaskOf(node.id());
  if (std::erase(addresses_, MachineOf(node)) > 0 || removed) changed_ = true;
  if (removed) addresses_.push_back(MachineOf(node));
}

bool GivenUpNodes::Update(const Reader& store) {
  for (const std::string& id : std::exchange(unchecked_, {})) {
    const auto node = store.Get<pb::Node>(id);
    if (!node || node->status().state() != pb::NodeStatus::DOWN ||
        std::ranges::count(addresses_, MachineOf(*node)) > 0 || HasWantedEndpoints(store, id))
      continue;
    addresses_.push_back(MachineOf(*node));
    changed_ = true;
  }
  if (!std::exchange(changed_, false)) return false;
  while (addresses_.size() > kMaxGivenUp) addresses_.pop_front();
  // Drop the addresses that are in use again: a machine that has rejoined is another node at the
  // same address.
  (void)store.ForEach<pb::Node>(By::All(), [&](const pb::Node& node) {
    const auto listed = std::ranges::find(addresses_, MachineOf(node));
    if (listed != addresses_.end() &&
        (node.status().state() != pb::NodeStatus::DOWN || HasWantedEndpoints(store, node.id())))
      addresses_.erase(listed);
  });
  const std::string label = base::Join({addresses_.begin(), addresses_.end()}, " ");
  return std::exchange(label_, label) != label;
}

}  // namespace swarm::dispatcher
