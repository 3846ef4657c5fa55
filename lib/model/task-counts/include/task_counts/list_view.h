// Presents lists of nodes and tasks as a view of the store, so that a caller without a store can
// judge a service's health (verdict.h).
// Threading: [any]; the view is immutable.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "swarm/store.h"

namespace swarm::task_counts {

using Nodes = std::map<std::string, std::shared_ptr<const pb::Node>, std::less<>>;  // by ID

// Implements only the indexes that Tally and Judge need.
class ListView final : public View {
 public:
  // A task's node counts as up if `nodes` lacks it.
  ListView(const std::vector<TaskPtr>& tasks, Nodes nodes);

  MessagePtr GetMessage(Table table, std::string_view id) const noexcept override;
  Status FindMessages(Table table, const By& by,
                      Function<bool(const MessagePtr&)> visit) const noexcept override;
  Status FindTasks(const By& by, Function<bool(const TaskPtr&)> visit) const noexcept override;
  TaskPtr GetTask(std::string_view /*id*/) const noexcept override { return nullptr; }
  std::size_t Count(Table /*table*/) const noexcept override { return 0; }
  Index index() const noexcept override { return {}; }

 private:
  Nodes nodes_;
  std::map<std::pair<std::string, std::uint64_t>, std::vector<TaskPtr>> by_slot_;
  std::map<std::string, std::vector<TaskPtr>> by_node_;
};

}  // namespace swarm::task_counts
