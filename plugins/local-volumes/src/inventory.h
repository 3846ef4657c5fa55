// Decides when to ask which node for its volumes, and keeps the last answers.
// Threading: [loop].
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "node_calls.h"
#include "reconcile.h"

namespace swarm::local_volumes {

struct NodeReport {
  std::shared_ptr<const VolumesByName> volumes;  // null until the node has answered this leader
  Status status;                                 // the outcome of the last request to the node
};
using NodeReports = std::map<std::string, NodeReport>;  // by node ID

class Inventory {
 public:
  // The comparison of long lists with the store runs on `background`.
  Inventory(ComponentContext& context, NodeCalls& calls, Loop& background, TieCache& ties,
            Duration interval)
      : context_(context),
        calls_(calls),
        background_(background),
        ties_(ties),
        interval_(interval) {}

  void Begin(const View& view);
  void OnCommit(const Commit& commit);
  // Asks the nodes now. `done` runs once their answers are stored, or after a few seconds.
  void Refresh(const std::set<std::string>& node_ids, bool wants_sizes, Function<void()> done);
  // Discards the node's last answer as outdated, and asks again soon.
  void Invalidate(const std::string& node_id);
  NodeReports Reports() const;
  // Returns whether a node that is not down has yet to list its volumes for the first time since it
  // connected or this leader began.
  bool AwaitsList() const;

 private:
  struct Waiter {
    std::size_t nodes = 0;
    Function<void()> done;
    std::unique_ptr<Timer> timeout;
  };
  using Waiters = std::vector<std::shared_ptr<Waiter>>;
  struct Entry {
    NodeReport report;
    std::unique_ptr<Timer> timer;
    SteadyTime due;
    SteadyTime not_before;
    SteadyTime listed_at;
    bool awaits_writes = false;   // a running task has not written to its volume yet
    bool busy = false;            // the node is queued or being asked
    bool must_ask_again = false;  // something has changed since the last request
    bool wants_sizes = false;
    bool may_have_rebooted = true;  // the node may have rebooted since its last answer
    Waiters next;                   // callers that wait for the next request's answer
    Waiters current;                // callers that wait for the request in progress
  };

  void OnTask(const Event& event);
  void OnNodeEvent(const Event& event);
  void AskSoon(const std::string& node_id);
  void AskAfter(const std::string& node_id, Entry& entry, Duration delay);
  void AskQueued();
  void OnListed(const NodePtr& node, const ViewPtr& before, Result<Listing> listing);
  void Finish(const std::string& node_id, const Status& status);
  void RemoveExpired(const std::string& node_id, const VolumesByName& volumes);

  ComponentContext& context_;
  NodeCalls& calls_;
  Loop& background_;
  TieCache& ties_;
  const Duration interval_;
  std::map<std::string, Entry> nodes_;  // the nodes that serve volumes
  std::deque<std::string> queue_;
  int asking_ = 0;
};

}  // namespace swarm::local_volumes
