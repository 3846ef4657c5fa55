// What a waiting command sees of a service, and how it describes the progress. The decisions are
// made by task_counts::Judge and by Tracker.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "conditions/task_status.h"
#include "swarm/store.h"
#include "task_counts/list_view.h"
#include "task_counts/verdict.h"

namespace swarm::rollout {

// One look at a service.
struct Observation {
  bool IsCurrent(const Task& task) const;
  bool IsOnDownNode(const Task& task) const;

  pb::Service service;
  std::vector<TaskPtr> tasks;
  task_counts::Nodes nodes;  // a node that is not listed counts as up
};

task_counts::Verdict VerdictOn(const Observation& seen, WallTime now);

// The tasks of each slot, newest first, by names such as "web.1". For a job, only its present run.
using Slots = std::map<std::string, std::vector<const Task*>>;
Slots SlotsOf(const Observation& seen);

struct Progress {
  // Whether no task has yet to start, complete or stop.
  bool idle() const { return done == wanted && outdated == 0 && leftover == 0; }

  std::uint64_t wanted = 0;  // tasks that are to run, or to complete
  std::uint64_t done = 0;    // of them
  std::string word;          // "running" or "completed"; empty: nothing is wanted any more
  std::map<pb::TaskState, std::uint64_t> states;  // of those that are wanted
  std::uint64_t missing = 0;                      // for which there is no task yet
  std::uint64_t outdated = 0;                     // tasks that serve until an update comes to them
  std::uint64_t leftover = 0;                     // tasks that are still to be stopped
  std::vector<std::string> troubles;    // "web.1 and 2 more: no suitable node", one a reason
  std::vector<std::string> activities;  // "web.1 and 2 more: pulling nginx: 40%"
};

// `wanted` is the verdict's count.
Progress DescribeSlots(const Observation& seen, const Slots& slots, std::uint64_t wanted);
// "web.1: exit code 1"
std::string SlotAndReason(const pb::Service& service, const Task& task);

// "3/5 running, 1 starting, 1 pending, 2 to be stopped", or "3/5 updated, 1 starting, 1 old still
// running".
std::string ProgressText(const Progress& progress);
// The same with the first trouble and the first activity, for a log.
std::string LogLine(const Progress& progress);

// The task's error, or its message where that is what tells, in one line.
std::string ReasonOf(const Task& task);
std::string ReasonOf(const pb::Task& task);
// Whether a line for the user says that a task waits for its data. Such a line ends with advice, so
// it is not cut.
inline bool WaitsForVolume(const std::string& line) { return conditions::QuotesDataWait(line); }
// What its executor says of a long step, such as the pull of an image; or "".
std::string ProgressOf(const pb::Task& task);

}  // namespace swarm::rollout
