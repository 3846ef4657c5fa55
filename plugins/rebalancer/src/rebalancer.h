// Spreads tasks again after nodes have returned or joined: it searches for good moves (see
// spread.h), starts them one after another, and drives them to completion.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/task_scan.h"
#include "constraint/affinity.h"
#include "move.h"
#include "spread.h"
#include "swarm/component.h"

namespace swarm::rebalancer {

struct Options {
  std::size_t moves = 2;         // the maximum number of concurrent moves
  Duration pause{};              // the time between the beginnings of two moves
  Duration steady{};             // how long a node must be ready, and a task exist, before a move
  Duration patience{};           // how long a new task may take to start
  std::uint64_t difference = 2;  // see Rules::difference
  const constraint::PlacementAffinity* affinity = nullptr;
  bool only_labelled = false;
};

// Threading: [loop].
class Rebalancer final : public base::ScanningLogic {
 public:
  Rebalancer(ComponentContext& context, Options options);

 private:
  using Plan = std::map<std::string, std::deque<Proposal>>;  // by service

  // A scan of all services, in batches. It collects all good moves at once, because a scan per move
  // would take too long with many tasks.
  struct Search {
    ViewPtr view;
    Loads loads;
    std::set<std::string> leaving;
    std::vector<std::string> services;
    std::size_t next = 0;
    Plan found;                        // the moves that spread tasks
    std::optional<Proposal> homeward;  // a move back to the node of a Compose project
    bool incomplete = false;           // some task's home (its project's node) is not known yet
  };
  // One move, and whether one of its steps is being written to the store.
  struct Entry {
    Move move;
    bool writing = true;
  };
  using EntryPtr = std::shared_ptr<Entry>;

  void BeforeScan(const View& view) override { loads_.SetNodes(view); }
  void OnScanned(const TaskPtr& task, const View&) override { loads_.Count(*task, 1); }
  void AfterScan(const View& view) override;
  void Follow(const Commit& commit) override;

  void OnNode(const Event& event);
  void OnTask(const Event& event);
  void Tick();
  void BeginSearch();
  bool IsEnabledFor(const pb::Service& service) const;
  void ContinueSearch();
  // Looks for a move back to the node of the service's project, its home. Returns whether the
  // service has a home, in which case its tasks are not spread.
  bool LookForReturn(const pb::Service& service, WallTime now);
  // Starts the next planned move. Returns whether a move started, or is waiting for earlier moves
  // of its service.
  bool BeginPlanned();
  void BeginMove(const Proposal& proposal, bool returns = false);
  std::set<std::string> Leaving() const;
  // Returns `task_ids` plus the live tasks of the slots in `failing_`.
  std::set<std::string> WithFailing(std::set<std::string> task_ids, const Reader& reader) const;
  void Advance(const EntryPtr& entry);
  void Ended(const EntryPtr& entry);
  std::uint64_t MovesOf(const std::string& service_id) const;
  Rules RulesFor(const std::string& service_id) const;
  void KeepTickingFor(Duration delay);

  ComponentContext& context_;
  const Options options_;
  LoadTable loads_;
  std::vector<EntryPtr> moves_;
  std::map<std::string, SteadyTime> accepting_since_;  // since when each node has accepted tasks
  // By service and node: until when the node gets no task of the service, after a failed move.
  std::map<std::pair<std::string, std::string>, SteadyTime> refused_;
  // Slots in which a task has failed, by service and number, and until when they count as failing.
  std::map<std::pair<std::string, std::uint64_t>, SteadyTime> failing_;
  std::unique_ptr<Search> search_;
  Plan planned_;
  SteadyTime planned_until_;
  std::string last_service_;  // the service of the last move
  SteadyTime next_move_;
  // The timer keeps starting searches until this time. Every change extends it.
  SteadyTime tick_until_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace swarm::rebalancer
