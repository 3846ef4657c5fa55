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
  std::shared_ptr<const VolumesByName> volumes;  // null: the node has not answered this leader yet
  Status status;                                 // of the last attempt
};
using NodeReports = std::map<std::string, NodeReport>;  // by the nodes' ids

class Inventory {
 public:
  // `background` compares long lists with the store.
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
  void Refresh(const std::set<std::string>& node_ids, bool sizes, Function<void()> done);
  // Its last answer is out of date.
  void Invalidate(const std::string& node_id);
  NodeReports Reports() const;
  // Whether a node that is not down has yet to give its first list since it came or this leader
  // began.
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
    bool awaits_writes = false;  // a task runs with a volume to which it has not written yet
    bool busy = false;           // it is queued or being asked
    bool again = false;          // something has happened since it was asked
    bool sizes = false;
    bool was_away = true;  // since its last answer to this leader
    Waiters next;          // for the next answer
    Waiters current;       // for the answer under way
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
  std::map<std::string, Entry> nodes_;  // that serve volumes
  std::deque<std::string> queue_;
  int asking_ = 0;
  bool keeps_data_ = false;
};

}  // namespace swarm::local_volumes
