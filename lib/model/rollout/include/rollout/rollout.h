// Carries out the plan of a release: the order, the waits and the pruning. Rollout has no clock and
// makes no calls itself. The leader drives it, or swarmctl does if the leader cannot.
// Threading: one user at a time.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "rollout/plan.h"
#include "rollout/tracker.h"
#include "swarm/rpc.h"

namespace swarm::rollout {

// A plan has to fit into one entry of the consensus log.
inline constexpr std::size_t kMaxPlanBytes = std::size_t{900} << 10;

api::RolloutEvent EventOf(api::RolloutEvent::Kind kind, const std::string& text);
api::RolloutEvent FailureEvent(const Status& failure);
// Returns the state of the release after its rollout has ended with `result`.
api::Release::State OutcomeOf(const Status& result, bool waited);

class Rollout {
 public:
  struct Call {
    std::string method;  // the full name
    Payload request;
  };

  // Every dependency in the plan must name one of its steps. `failing` has the names of the
  // services that were failing before the release. Unless the plan changes such a service, its
  // failure only causes a warning.
  explicit Rollout(api::ReleasePlan plan, const std::set<std::string>& failing = {});

  // Resumes a plan that an earlier leader has begun. Call this first, for each service of the
  // stack. `rolled_back` is true if the service's failure_action has undone the plan's write.
  void Adopt(const pb::Service& service, bool rolled_back);

  // Returns the next call to the control API, if one is due. Ask again after each answer or
  // observation. Make the returned call, and pass its result to OnAnswer before anything else.
  std::optional<Call> NextCall(SteadyTime now);
  void OnAnswer(const Result<Payload>& answer, SteadyTime now);
  // Returns the IDs of the services that the rollout waits for, in the plan's order.
  std::vector<std::string> Watched() const;
  // Passes in the current state of a watched service. `seen` is null if the service is gone. Timers
  // use `now`, and the age of failures is measured against `date`.
  void Observe(const std::string& id, const Observation* seen, SteadyTime now, WallTime date);
  // Returns when to observe the service again, even if nothing has changed.
  std::optional<SteadyTime> ObservationDue(const std::string& id) const;
  // Returns when a postponed write is retried.
  std::optional<SteadyTime> CallDue() const { return retry_at_; }
  void Abort(const Status& why);
  void TimeOut();

  bool done() const { return done_; }
  // The last failure.
  const Status& result() const { return result_; }
  // Whether the rollout has begun to write the service with this name.
  bool HasTouched(const std::string& name) const { return touched_.contains(name); }
  // Returns the events since the last call, and all services that the rollout waits for.
  api::RolloutProgress TakeProgress();

 private:
  using Step = api::ReleasePlan::Step;
  using Stored = api::ReleasePlan::Stored;

  struct Dependant {
    int step;
    bool required;
  };
  // A service in the dependency graph. Each list is emptied once its dependants are unblocked.
  struct Node {
    std::vector<Dependant> following;  // unblocked when this service is stored
    std::vector<Dependant> starting;   // unblocked when its containers have started
    std::vector<Dependant> waiting;    // unblocked when this service is healthy or complete
    int missing = 0;                   // the number of this service's unmet dependencies
    std::string adopted_id;            // set if an earlier leader has written the service
    // The service was failing before the release, and the plan does not change it.
    bool was_failing = false;
    bool written = false;
    bool skipped = false;
  };
  struct Write {
    enum class Kind : unsigned char { kRemove, kStop, kStep };
    Kind kind;
    Stored stored;
    int step = 0;
    pb::ServiceSpec spec = {};
    bool must_read = false;  // the next call reads the service, for its version
    int attempts = 0;
  };
  struct Wait {
    int step;
    Tracker tracker;
    bool observed = false;
    std::uint64_t since = 0;  // as for StartOf
    std::optional<SteadyTime> due = SteadyTime();
  };
  // A run of a migration that began before this release, and must end before the rollout writes.
  struct EarlierRun {
    std::string name;
    bool seen = false;
  };

  // In rollout.cpp: the order.
  bool MustConverge(int index) const { return plan_.wait() && !nodes_[index].was_failing; }
  void Advance();
  void Begin(int index);
  void QueueRemoval(const Stored& service);
  void OnStored(int index, const std::string& id);
  void Unblock(std::vector<Dependant>* dependants);
  void Fail(int index, const std::string& id, const Status& failure);
  void Finish();
  void Emit(api::RolloutEvent::Kind kind, const std::string& text, const std::string& service = "");

  // In rollout_writes.cpp: the calls.
  Call CallFor(const Write& write) const;
  Status OnRead(const Payload& answer);
  template <class Response>
  Status OnWritten(const Payload& answer);
  Status OnRefused(const Status& error, SteadyTime now);

  // In rollout_waits.cpp: the waits.
  void Watch(int index, const std::string& id);
  // Returns whether the wait is over.
  Result<bool> Assess(const Observation& seen, const Wait& wait);
  Result<bool> AssessAsCompose(const Observation& seen, const Wait& wait, WallTime date);
  google::protobuf::RepeatedPtrField<api::RolloutProgress::Waiting> Waiting() const;

  const api::ReleasePlan plan_;
  std::vector<Node> nodes_;  // one for each step
  std::set<int> ready_;
  int decided_steps_ = 0;  // the number of steps that are written or skipped
  std::deque<Write> writes_;
  std::optional<SteadyTime> retry_at_;
  // The names of the services that this rollout creates or changes.
  std::set<std::string> touched_;
  // The IDs of the services that are removed, or queued for removal.
  std::set<std::string> removed_;
  std::map<std::string, Wait> waits_;               // by ID
  std::map<std::string, EarlierRun> earlier_runs_;  // by ID
  google::protobuf::RepeatedPtrField<api::RolloutEvent> events_;
  Status result_;
  bool done_ = false;
};

}  // namespace swarm::rollout
