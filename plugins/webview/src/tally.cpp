#include "tally.h"

namespace swarm::webview {

void Tally::Begin(const View& view) {
  *this = Tally();
  (void)view.FindTasks(By::All(), [this](const TaskPtr& task) {
    Count(*task, true);
    return true;
  });
}

void Tally::Apply(const Commit& commit) {
  for (const Event& event : commit.events) {
    if (event.table != Table::kTask) continue;
    const bool removed = event.change == Change::kRemove;
    if (const TaskPtr& before = removed ? event.task : event.old_task) Count(*before, false);
    if (!removed) Count(*event.task, true);
  }
}

Share Tally::Find(const Shares& shares, const std::string& id) {
  const auto found = shares.find(id);
  return found == shares.end() ? Share() : found->second;
}

void Tally::Count(Shares& shares, const std::string& id, std::size_t Share::*what, bool add) {
  if (id.empty()) return;
  Share& share = shares[id];
  add ? ++(share.*what) : --(share.*what);
  if (share.running + share.waiting == 0) shares.erase(id);
}

void Tally::Count(const Task& task, bool add) {
  const pb::TaskState state = task.status.state;
  std::size_t& count = states_[state];
  add ? ++count : --count;
  if (count == 0) states_.erase(state);
  if (task.desired_state > pb::COMPLETE || state > pb::RUNNING) return;
  const auto what = state == pb::RUNNING ? &Share::running : &Share::waiting;
  Count(services_, task.service_id, what, add);
  Count(nodes_, task.node_id, what, add);
}

}  // namespace swarm::webview
