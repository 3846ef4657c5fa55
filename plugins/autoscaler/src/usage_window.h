// The average CPU and memory of a service's tasks, from what their nodes report.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "metrics_server.h"
#include "scaling.h"
#include "usage/reader.h"

namespace swarm::autoscaler {

// Threading: one user at a time.
class UsageWindow {
 public:
  // Adds the newest sample of each measured task. Forgets all other tasks, and the samples that are
  // not needed for the last `window`.
  void Add(const std::vector<usage::TaskSample>& samples, Duration window);
  // Returns one number for each task that has enough samples.
  Answer Average(Resource resource, WallTime now) const;

 private:
  struct Point {
    SteadyTime time;
    double cpu_seconds = 0;
    double memory_bytes = 0;
  };

  // The points of each task, oldest first. No task's list is empty.
  std::map<std::string, std::vector<Point>> tasks_;
};

}  // namespace swarm::autoscaler
