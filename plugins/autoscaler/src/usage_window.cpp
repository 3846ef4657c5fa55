#include "usage_window.h"

#include <chrono>
#include <utility>

namespace swarm::autoscaler {

void UsageWindow::Add(const std::vector<usage::TaskSample>& samples, Duration window) {
  auto previous = std::exchange(tasks_, {});
  for (const usage::TaskSample& sample : samples) {
    std::vector<Point>& points = tasks_[sample.task_id];
    points = std::move(previous[sample.task_id]);
    if (!points.empty() && points.back().time == sample.time) continue;
    // A counter that has decreased was reset.
    if (!points.empty() && points.back().cpu_seconds > sample.cpu_seconds) points.clear();
    points.push_back({sample.time, sample.cpu_seconds, sample.memory_bytes});
    // Keep at least two points however short the window is, because a rate needs two.
    while (points.size() > 2 && points.front().time < sample.time - window) {
      points.erase(points.begin());
    }
  }
}

Answer UsageWindow::Average(Resource resource, WallTime now) const {
  Answer out;
  out.time = now;
  for (const auto& [id, points] : tasks_) {
    if (resource == Resource::kMemory) {
      double sum = 0;
      for (const Point& point : points) sum += point.memory_bytes;
      out.samples.push_back({id, sum / static_cast<double>(points.size())});
    } else if (points.size() > 1) {
      const std::chrono::duration<double> time = points.back().time - points.front().time;
      out.samples.push_back(
          {id, (points.back().cpu_seconds - points.front().cpu_seconds) / time.count()});
    }
  }
  return out;
}

}  // namespace swarm::autoscaler
