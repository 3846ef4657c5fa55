// Decides the next step for a kept task and its standby. A kept task may still run on an
// unreachable node. Its standby is the replacement, which takes over the slot only once it serves.
// Threading: [loop].
#pragma once

#include <optional>
#include <string>

#include "tools.h"

namespace swarm::orchestrator {

// State that is not in the store. A new leader starts without it.
struct KeptSlot {
  std::string standby_id;  // empty if the slot has had no standby
  TaskPtr failed;          // the last standby that exited by itself
  std::uint64_t failures = 0;
  std::optional<WallTime> returned_at;
};

struct StandbyStep {
  enum class Kind : unsigned char {
    kNone,
    kCreate,
    kStart,
    kPromote,
    kRemove,
    kRetire,   // the standby has failed, and stays in the slot's history
    kEndKept,  // stop the kept task, because another task of the slot serves
  };
  Status Apply(Transaction& tx, const SharedParts& parts, TaskTime now) const;

  Kind kind = Kind::kNone;
  TaskPtr kept;  // null if the kept task was deleted
  std::string standby_id;
};

// Evaluates the slots of one service at one point in time.
class StandbyRules {
 public:
  StandbyRules(Tools& tools, const pb::Service& service, const View& view);

  // `standby` may be null only if IsKept holds for `kept`.
  StandbyStep::Kind Next(const TaskPtr& kept, const TaskPtr& standby, KeptSlot* slot);
  // Returns when to call Next again even if nothing changes.
  std::optional<WallTime> deadline() const { return deadline_; }
  // Whether Next may decide differently once another node becomes ready.
  bool awaits_nodes() const { return reaches_other_nodes_ == false || has_eligible_node_ == false; }

 private:
  StandbyStep::Kind WithoutStandby(const Task& kept, const KeptSlot& slot);
  StandbyStep::Kind WhileUnreachable(const Task& kept, const Task& standby, const KeptSlot& slot);
  bool HasRightVersion(const Task& standby, const Task& kept) const;
  bool IsReplaceable(const Task& kept);
  bool MayGiveUp(const Task& kept);
  bool HasEligibleNode();
  bool HasPassed(WallTime since, Duration time);

  Tools& tools_;
  const pb::Service& service_;
  const View& view_;
  std::optional<WallTime> deadline_;
  // Computing either value reads all nodes, so each is computed when it is first needed.
  std::optional<bool> reaches_other_nodes_;
  std::optional<bool> has_eligible_node_;
};

}  // namespace swarm::orchestrator
