// Marks a node as down before its heartbeat timeout if its machine is "silent": the network plugin
// reports that other nodes cannot connect to that machine either.
#include <algorithm>
#include <utility>

#include "base/host_port.h"
#include "hub.h"

namespace swarm::dispatcher {

void Hub::WatchMachines() {
  if (parts_.machines == nullptr) return;
  watches_since_ = parts_.runtime.clock().SteadyNow();
  machine_watcher_ = std::make_shared<attachment::SilentMachines::Watcher>(
      Bind(parts_.weak_loop, weak_from_this(),
           [this](const attachment::SilentMachine& machine) { OnSilentMachine(machine); }));
  parts_.machines->WatchMachines(machine_watcher_);
}

void Hub::OnSilentMachine(const attachment::SilentMachine& machine) {
  if (stopped_ || !machine.confirmed) return;
  for (const auto& [id, record] : nodes_) {
    if (base::HostOf(record->node->status().addr()) != machine.address) continue;
    if (machine.answers_again) {
      silent_machines_.erase(id);
    } else {
      silent_machines_[id] = machine.since;
    }
  }
}

void Hub::MarkSilentMachinesDown() {
  const SteadyTime now = parts_.runtime.clock().SteadyNow();
  // Other nodes take about this long to confirm that a machine is unreachable. If `allowed` is no
  // longer than this, it counts as having passed once the confirmation arrives.
  constexpr Duration kConfirmationTime = std::chrono::seconds(5);
  const Duration allowed = std::max(period_, silence_timeout_);
  for (const auto& [id, since] : std::exchange(silent_machines_, {})) {
    const NodeRecord* record = Find(id);
    if (record == nullptr || record->heard > since || stalled_until_ > since ||
        silent_.contains(id) || !IsSilenceUnexplained(*record)) {
      continue;
    }
    // Also wait for a missed heartbeat, because heartbeats may take a different path than the other
    // nodes' connection attempts.
    const bool overdue = record->session_id.empty() || now > record->next_heartbeat + period_ / 10;
    // A mass loss (most nodes are unreachable at once, see mass_loss.cpp) is ruled out only when
    // enough other nodes have been heard from after this machine became unreachable.
    const auto unheard = [from = since](const NodeRecord& other) { return other.heard <= from; };
    const bool no_mass_loss = FindMassLoss(unheard).empty();
    if (overdue && no_mass_loss && (allowed <= kConfirmationTime || now >= since + allowed)) {
      parts_.log.Info("Other nodes confirm that a node's machine is unreachable",
                      {{"node.id", id}, {"address", record->node->status().addr()}});
      MarkDown(id);
    } else if (no_mass_loss || now < std::max(since, watches_since_) + period_ + period_ / 5) {
      // Check again later. If a mass loss is still not ruled out after about a heartbeat period,
      // stop checking: the nodes that return last from a mass loss must not be marked down for
      // being late.
      silent_machines_[id] = since;
    }
  }
}

}  // namespace swarm::dispatcher
