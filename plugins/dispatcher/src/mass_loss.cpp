// Handles a mass loss: most nodes become unreachable at once, and return one by one.
#include "slots/standbys.h"

#include <algorithm>
#include <utility>

#include "conditions/reboot.h"
#include "hub.h"

namespace swarm::dispatcher {
namespace {

// The time for the orchestrator to withdraw the standbys of the last node that has returned.
constexpr Duration kStandbyWithdrawalTime = std::chrono::seconds(3);

// Counts nodes, and how many of them are unreachable.
struct UnreachableCount {
  std::size_t all = 0;
  std::size_t silent = 0;

  void Count(bool is_silent) {
    ++all;
    silent += is_silent ? 1 : 0;
  }
  bool IsMajority() const { return silent >= 2 && 2 * silent > all; }
};

bool HasStandbys(const Reader& store, const By& by) {
  bool found = false;
  (void)store.FindTasks(by, [&found](const TaskPtr& task) {
    found = slots::IsStandby(*task);
    return !found;
  });
  return found;
}

}  // namespace

bool Hub::IsSilenceUnexplained(const NodeRecord& record) const {
  const SteadyTime horizon =
      parts_.runtime.clock().SteadyNow() + silence_timeout_ +
      period_ * std::max(parts_.options.grace_multiplier, parts_.options.unknown_grace_multiplier);
  // After a restore from a backup, nodes get a deadline that is later than `horizon`, the latest
  // usual deadline. Test only nodes without a session: a session's deadline may also be later,
  // because its heartbeat period has a random part.
  const bool awaited_after_restore = record.session_id.empty() && record.deadline > horizon;
  return record.id != parts_.node.node_id && !awaited_after_restore && !record.IsBeingDemoted() &&
         !conditions::IsRebooting(record.node->description());
}

std::vector<NodeRecord*> Hub::FindMassLoss(
    const std::function<bool(const NodeRecord&)>& is_silent) {
  UnreachableCount others;
  UnreachableCount workers;
  std::vector<NodeRecord*> found;
  for (const auto& [id, record] : nodes_) {
    if (!IsSilenceUnexplained(*record)) continue;
    const bool silent = is_silent(*record);
    others.Count(silent);
    if (record->node->role() == pb::WORKER) workers.Count(silent);
    if (silent) found.push_back(record.get());
  }
  // Losing the only other node also counts as a mass loss, because no third node can show that this
  // manager's own network works.
  const bool only_peer = others.all == 1 && others.silent == 1 && RunsTasks(found.front()->id);
  if (!only_peer && !others.IsMajority() && !workers.IsMajority()) found.clear();
  return found;
}

void Hub::DetectMassLoss() {
  const SteadyTime now = parts_.runtime.clock().SteadyNow();
  const Duration slack = period_ / 10;
  if (!silent_.empty() || now < next_count_) return;
  // Limit how often the nodes are counted, because thousands of deadlines may pass within one
  // period.
  next_count_ = now + slack;
  const std::vector<NodeRecord*> found = FindMassLoss([&](const NodeRecord& record) {
    return record.session_id.empty() || now > record.next_heartbeat + slack;
  });
  if (found.empty()) return;
  parts_.log.Notice(
      "Most nodes became unreachable at once; their tasks are kept until other nodes can take "
      "them. Check this manager's network",
      {{"silent", std::to_string(found.size())},
       {"of", std::to_string(nodes_.size() - nodes_.count(parts_.node.node_id))}});
  for (NodeRecord* record : found) {
    silent_.insert(record->id);
    record->awaited = true;
    none_down_before_ = std::max(none_down_before_, record->deadline);
  }
}

// Marks the nodes down in one batch, or the scheduler would move tasks to unreachable nodes that
// are not marked yet.
void Hub::MarkUnreachableDown() {
  writes_->SetPaused(true);
  for (const std::string& id : std::exchange(silent_, {})) {
    mass_lost_.insert(id);
    MarkDown(id);
  }
  writes_->SetPaused(false);
}

// Delays marking a returning node as ready until the other nodes of the mass loss have had time to
// return. Otherwise the first node to return would get the tasks of all other nodes.
void Hub::OnReturn(const std::string& node_id, bool was_cut_off) {
  if (!mass_lost_.contains(node_id)) return;
  const ViewPtr view = parts_.store.Read();
  if (was_cut_off && (HasStandbys(*view, By::DesiredState(pb::READY)) ||
                      HasStandbys(*view, By::Node(parts_.node.node_id))))
    returned_.insert(node_id);
  if (returned_.empty()) return;
  const bool all = std::ranges::all_of(
      mass_lost_, [&](const std::string& id) { return id == node_id || returned_.contains(id); });
  const Duration wait = period_ * (all ? 0 : parts_.options.unknown_grace_multiplier);
  return_timer_ = parts_.loop.After(std::max(wait, kStandbyWithdrawalTime), [this] {
    const auto fired = std::move(return_timer_);
    writes_->SetPaused(true);
    for (const std::string& id : std::exchange(returned_, {})) {
      const NodeRecord* record = Find(id);
      if (record && !record->session_id.empty()) writes_->ReportNode(id, ConnectedReport(id));
    }
    writes_->SetPaused(false);
  });
}

}  // namespace swarm::dispatcher
