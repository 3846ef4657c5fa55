// Finds faults, which are the warnings and errors that persist: log lines that keep repeating, and
// lines of Logger::Raise whose handle is still held (see swarm/log.h).
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "swarm/log.h"

namespace swarm {

// Threading: [any]. The class writes no log, so it works even while the log's disk hangs.
class SWARM_EXPORT LogFaults {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // Counts a log line. Lines with the same module and message form a series.
  void Count(LoggedFault line, Time now);
  RaisedFault Raise(LoggedFault line, Time now);
  // See Logger::Faults.
  std::vector<LoggedFault> List(Time now);

 private:
  struct Fault {
    LoggedFault line;
    Time began;
  };
  struct Series {
    Fault fault;
    Time last;
    Time::duration longest_gap = {};
    int lines = 0;
  };

  void DropEnded(Time now);

  std::mutex mutex_;
  std::map<std::pair<std::string, std::string>, Series> series_;  // by module and message
  std::vector<std::weak_ptr<const Fault>> raised_;
};

}  // namespace swarm
