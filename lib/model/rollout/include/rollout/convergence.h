// How far a service is from what was asked for, judged by what its manager tells.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "swarm/store.h"
#include "task_counts/verdict.h"

namespace swarm::rollout {

using task_counts::IsJob;

// One look at a service.
struct Observation {
  pb::Service service;
  std::vector<pb::Task> tasks;
  std::set<std::string> up_to_date;  // ids of the tasks that are as the service wants them
  std::set<std::string> down_nodes;  // ids; what they report is old
};

struct Progress {
  std::uint64_t wanted = 0;  // tasks that are to run, or to complete
  std::uint64_t done = 0;    // of them
  std::string word;          // "running" or "completed"; empty: nothing is wanted any more
  std::map<pb::TaskState, std::uint64_t> states;  // of those that are wanted
  std::uint64_t missing = 0;                      // for which there is no task yet
  std::uint64_t outdated = 0;                     // tasks that serve until an update comes to them
  std::uint64_t leftover = 0;                     // tasks that are still to be stopped
  std::vector<std::string> troubles;    // "web.1 and 2 more: no suitable node", one a reason
  std::vector<std::string> activities;  // "web.1 and 2 more: pulling nginx: 40%"
  bool reached = false;                 // everything is as it should be, now
  bool updated = false;                 // the same, but the manager may still monitor the update
  bool sure = false;                    // the manager has watched it already: no need to wait more
  std::string note;                     // what to know though nothing is wrong
  std::string stuck;                    // why it will stay as it is, if nothing changes soon
  bool may_recover = false;             // it is stuck only because a task is not healthy yet
  std::string failed;                   // why it will never get there
};

// What a rollback leads to is success only when it was asked for.
enum class Aim : unsigned char { kSpec, kRollback };

// Judges one look after the other. A task slot that keeps failing makes it give up.
class Judge {
 public:
  // `most_failures`: of one slot; 0: any number. `fresh`: the service is new, so what has failed at
  // the first look counts too.
  Judge(Aim aim, std::uint64_t most_failures, bool fresh)
      : aim_(aim), most_failures_(most_failures), first_(!fresh) {}

  // The command has left the service as it was, so how an earlier update ended is not its failure.
  void Inherit(std::uint64_t spec_version) { inherited_ = spec_version; }

  Progress Assess(const Observation& seen);

 private:
  using Slots = std::map<std::string, std::vector<const pb::Task*>>;

  void Count(const Observation& seen, const Slots& slots, Progress* out);
  void CountSlot(const Observation& seen, const std::vector<const pb::Task*>& tasks, bool job,
                 Progress* out);
  void CountFailures(const Observation& seen, const Slots& slots, Progress* out);
  void ReadUpdate(const pb::Service& service, Progress* out) const;
  void GiveUp(std::string why, Progress* out) const;

  const Aim aim_;
  const std::uint64_t most_failures_;
  std::map<std::string, std::set<std::string>> failures_;  // ids of tasks by slot
  std::set<std::string> before_;                           // those that had failed before
  std::set<std::string> noted_;                            // whose failures are known
  std::string latest_failure_;                             // "web.1: exit code 1"
  std::optional<std::uint64_t> inherited_;                 // the version of the specification
  bool first_;
};

// "3/5 running, 1 starting, 1 pending, 2 to be stopped", or "3/5 updated, 1 starting, 1 old still
// running".
std::string ProgressText(const Progress& progress);
// The same with the first trouble and the first activity, for a log.
std::string LogLine(const Progress& progress);

// The task's error, or its message where that is what tells, in one line.
std::string ReasonOf(const pb::Task& task);
// Whether a reason says that a task waits for its data. It ends with the ways out, so it is not
// cut.
inline bool WaitsForVolume(const std::string& reason) {
  return reason.find("waiting for volume ") != std::string::npos ||
         reason.find("waiting for folder ") != std::string::npos;
}
// What its executor says of a long step, such as the pull of an image; or "".
std::string ProgressOf(const pb::Task& task);

}  // namespace swarm::rollout
