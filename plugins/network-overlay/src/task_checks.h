// Probes the path from this node to each task that serves a domain or a published TCP port.
//
// A probe is only the first packet of a connection, so the task's program never sees it. A task
// that has refused all probes so far does not count as failing, because many services publish ports
// that they do not use.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "port_checks.h"
#include "swarm/function.h"
#include "swarm/runtime.h"
#include "verdict.h"

namespace swarm::network_overlay {

struct TaskTarget {
  std::string node;        // the address of the task's node; empty for this node
  std::uint16_t port = 0;  // the port of the routing mesh
  bool for_domain = false;
  // The probe's destination. For a domain, the probe is sent from the host, like the proxy's
  // requests. Otherwise it is sent from the switch, where the routing mesh chooses a task.
  std::string address;
  std::uint16_t probed_port = 0;
  bool lost = false;  // gossip considers the task's node dead

  friend auto operator<=>(const TaskTarget&, const TaskTarget&) = default;
};

// Threading: one user at a time.
class TaskChecks {
 public:
  // The most probes that one Tick sends, however many tasks there are.
  static constexpr std::size_t kProbesPerTick = 16;

  TaskChecks(const Clock& clock, PortChecks::Send send) : clock_(clock), send_(std::move(send)) {}

  void Set(const std::set<TaskTarget>& targets);
  // Reads the answers and sends probes. Call it once a second.
  void Tick();

  // Returns the ports with a failing task, by TaskTarget::node. Lost nodes are left out.
  std::map<std::string, std::set<std::uint16_t>> FailingPorts() const;
  // Returns the ports with an unreachable task on another node. A refused connection normally
  // shows that the path works. If the task's node is lost, a refusal counts as unreachable, because
  // the task may have ended without gossip reporting it.
  std::set<std::uint16_t> UnreachedPorts() const;
  // Whether domains have tasks, and none of them accepts a connection.
  bool AllDomainsFail() const;

 private:
  struct Check {
    SteadyTime due;
    std::optional<SteadyTime> sent;
    std::unique_ptr<SynProbe> probe;
    Verdict verdict;
    Verdict accepts;         // like `verdict`, but every refused connection is a failure
    int contradictions = 0;  // answers in a row that contradict the verdict
    bool has_accepted = false;
  };

  void EvaluateProbe(const TaskTarget& target, Check& check, SteadyTime now) const;

  const Clock& clock_;
  PortChecks::Send send_;
  std::map<TaskTarget, Check> checks_;
};

}  // namespace swarm::network_overlay
