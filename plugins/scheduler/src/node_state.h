// What the scheduler knows of one node: what it offers, and what the tasks on it have taken.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "conditions/faults.h"
#include "constraint/needs.h"
#include "swarm/placement.h"
#include "swarm/runtime.h"
#include "swarm/task.h"

namespace swarm::scheduler {

using NodePtr = std::shared_ptr<const pb::Node>;
// A service's small number: node counters are kept by it instead of by its name.
using ServiceNumber = std::uint32_t;
class ServiceNumbers;

// A port published on the node itself: protocol and number.
using HostPort = std::pair<pb::PortConfig::Protocol, std::uint32_t>;
std::vector<HostPort> HostPortsOf(const Task& task);

// How much of a kind of generic resource is asked for.
struct GenericNeed {
  std::string kind;
  std::int64_t count = 0;
};
// One entry a kind, also if the resources name it twice.
std::vector<GenericNeed> GenericNeedsOf(const pb::Resources& wanted);

// Failures of tasks of one service version on a node.
struct FailureKey {
  ServiceNumber service = 0;
  std::uint64_t version = 0;
  friend auto operator<=>(const FailureKey&, const FailureKey&) = default;
};

inline constexpr Duration kFailureWindow = std::chrono::minutes(5);
inline constexpr std::size_t kManyFailures = 5;

// A node's place in lists; never given to another one.
using NodeIndex = std::uint32_t;

class NodeState final : public NodeFacts {
 public:
  // `services`: null if nobody asks for a service by its name.
  NodeState(NodeIndex index, NodePtr node, const ServiceNumbers* services = nullptr)
      : index_(index), services_(services) {
    SetNode(std::move(node));
  }
  NodeIndex index() const { return index_; }
  const pb::Node& node() const noexcept override { return *node_; }
  const NodePtr& shared() const { return node_; }
  void SetNode(NodePtr node) {
    node_ = std::move(node);
    ignores_images_ = node_ && constraint::IgnoresImages(*node_);
    has_outage_ = node_ && conditions::HasOutage(node_->description());
    restriction_ =
        node_ ? conditions::RestrictionOf(node_->description()) : conditions::Restriction();
  }
  // Known beforehand, because nearly every task asks it of every node.
  bool ignores_images() const { return ignores_images_; }
  bool has_outage() const { return has_outage_; }
  const conditions::Restriction& restriction() const { return restriction_; }
  // Ready and active: new tasks may come.
  bool open() const;

  // Adds what the task takes, or with -1 gives it back; the same task value both times.
  void Count(const Task& task, ServiceNumber service, int sign);

  // A task that stops before its successor starts is left out of the numbers that rank nodes.
  void SetLeaving(const std::string& task_id, ServiceNumber service, bool leaving);

  // For plugins, which may want to know the tasks themselves. The newest value counts.
  void Keep(const TaskPtr& task);
  void Drop(const std::string& task_id) { tasks_.erase(task_id); }
  void VisitTasks(Function<bool(const Task&)> visit) const noexcept override;

  std::int64_t free_nano_cpus() const noexcept override;
  std::int64_t free_memory_bytes() const noexcept override;
  // Whether enough is left of every kind that is asked for.
  bool HasGeneric(const std::vector<GenericNeed>& needs) const;
  // What a task would be given of the node's; to be counted with the task it is written into.
  std::vector<pb::GenericResource> PickGeneric(const std::vector<GenericNeed>& needs) const;

  std::uint32_t task_count() const noexcept override {
    return active_ - std::min(active_, leaving_count_);
  }
  std::uint32_t TaskCountOf(const std::string& service_id) const noexcept override;
  // By the ranking in use.
  double cost() const { return cost_; }
  void set_cost(double cost) { cost_ = cost; }
  std::uint32_t ActiveOf(ServiceNumber service) const;
  // The same, with the tasks that are leaving.
  std::uint32_t WantedOf(ServiceNumber service) const;
  bool Uses(const HostPort& port) const { return ports_.contains(port); }

  void RecordFailure(const FailureKey& key, SteadyTime now);
  std::size_t Failures(const FailureKey& key, SteadyTime now) const;

 private:
  const NodeIndex index_;
  NodePtr node_;
  const ServiceNumbers* const services_;
  std::map<std::string_view, TaskPtr> tasks_;  // by id
  std::int64_t cpu_taken_ = 0;
  std::int64_t memory_taken_ = 0;
  std::map<std::string, std::int64_t> discrete_taken_;
  std::map<std::string, std::multiset<std::string>> named_taken_;
  double cost_ = 0;
  std::uint32_t active_ = 0;
  std::uint32_t leaving_count_ = 0;
  std::map<ServiceNumber, std::set<std::string>> leaving_;
  bool ignores_images_ = false;
  bool has_outage_ = false;
  conditions::Restriction restriction_;
  // Sorted. A large cluster has about as many entries as tasks, so they must be small.
  std::vector<std::pair<ServiceNumber, std::uint32_t>> active_by_service_;
  std::map<HostPort, int> ports_;  // counted: two tasks may overlap while one stops
  std::map<FailureKey, std::vector<SteadyTime>> failures_;
};

}  // namespace swarm::scheduler
