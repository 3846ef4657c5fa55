// Measures what creating, updating and moving tasks costs the manager, as the numbers of tasks and
// nodes grow.
//
//   scale-bench [--svg FILE]                      up to 100,000 tasks and 10,000 nodes
//   scale-bench --tasks N --nodes N [--strategy S]   one measurement
//   scale-bench --tasks N --nodes N --services N     the steps of bench/million-tasks
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <string>
#include <vector>

#include "cluster.h"
#include "plot.h"

namespace swarm::bench {
namespace {

constexpr std::uint64_t kServices = 10;

struct Options {
  std::uint64_t tasks = 0;
  std::uint64_t nodes = 1'000;
  std::uint64_t services = 0;
  std::string strategy = "spread";
  std::string svg;
};

// Microseconds of CPU time per task.
struct Cost {
  double create;
  double update;
  double move;  // 0 if rebalancing moved no task
};

Cost Measure(std::uint64_t tasks, std::uint64_t nodes, const std::string& strategy) {
  Cluster cluster(nodes, kServices, strategy);
  const double count = static_cast<double>(tasks);
  const double create = cluster.SecondsUntilStarted(cluster.Create(tasks));
  const double update = cluster.SecondsUntilStarted(cluster.Update());
  Cost cost{create * 1e6 / count, update * 1e6 / count, 0};
  const Cluster::Moved moved = cluster.Rebalance();
  cost.move = moved.tasks > 0 ? moved.seconds * 1e6 / static_cast<double>(moved.tasks) : 0;
  std::printf("%8llu tasks on %6llu nodes: create %6.1f, update %6.1f, move %6.1f us a task\n",
              static_cast<unsigned long long>(tasks), static_cast<unsigned long long>(nodes),
              cost.create, cost.update, cost.move);
  std::fflush(stdout);
  return cost;
}

void MeasureSteps(const Options& options) {
  Cluster cluster(options.nodes, options.services, options.strategy);
  const auto measure = [&cluster](const char* step, std::uint64_t tasks) {
    std::printf("%-28s %6.2f s\n", step, cluster.SecondsUntilStarted(tasks));
    std::fflush(stdout);
  };
  measure("created", cluster.Create(options.tasks));
  measure("updated", cluster.Update());
  measure("a tenth of the nodes lost", cluster.LoseNodes(options.nodes / 10));
  cluster.ChangeLeader();
  measure("a new leader", 0);
}

Panel Series(std::string title, std::string x_name, const std::vector<std::uint64_t>& sizes,
             const std::function<Cost(std::uint64_t)>& measure) {
  Panel panel{std::move(title), std::move(x_name), {{"move", {}}, {"update", {}}, {"create", {}}}};
  for (const std::uint64_t size : sizes) {
    const Cost cost = measure(size);
    if (cost.move > 0) panel.lines[0].points.emplace_back(size, cost.move);
    panel.lines[1].points.emplace_back(size, cost.update);
    panel.lines[2].points.emplace_back(size, cost.create);
  }
  return panel;
}

int Run(const Options& options) {
  if (options.tasks > 0 && options.services > 0) {
    MeasureSteps(options);
    return 0;
  }
  if (options.tasks > 0) {
    (void)Measure(options.tasks, options.nodes, options.strategy);
    return 0;
  }
  const std::vector<Panel> panels = {
      Series("1,000 nodes", "tasks", {1'000, 3'000, 10'000, 30'000, 100'000},
             [&](std::uint64_t tasks) { return Measure(tasks, 1'000, options.strategy); }),
      Series("10,000 tasks", "nodes", {10, 30, 100, 300, 1'000, 3'000, 10'000},
             [&](std::uint64_t nodes) { return Measure(10'000, nodes, options.strategy); })};
  if (options.svg.empty()) return 0;
  std::ofstream file(options.svg);
  file << DrawPlot("microseconds a task", panels);
  file.close();
  if (file) return 0;
  std::fprintf(stderr, "scale-bench: cannot write %s\n", options.svg.c_str());
  return 1;
}

}  // namespace
}  // namespace swarm::bench

int main(int argc, char** argv) {
  swarm::bench::Options options;
  for (int i = 1; i < argc; i += 2) {
    const std::string flag = argv[i];
    const char* value = i + 1 < argc ? argv[i + 1] : nullptr;
    if (value && flag == "--tasks") {
      options.tasks = std::strtoull(value, nullptr, 10);
    } else if (value && flag == "--nodes") {
      options.nodes = std::strtoull(value, nullptr, 10);
    } else if (value && flag == "--services") {
      options.services = std::strtoull(value, nullptr, 10);
    } else if (value && flag == "--strategy") {
      options.strategy = value;
    } else if (value && flag == "--svg") {
      options.svg = value;
    } else {
      std::fprintf(stderr,
                   "usage: scale-bench [--svg FILE] [--strategy NAME] "
                   "[--tasks N [--nodes N] [--services N]]\n");
      return 2;
    }
  }
  return swarm::bench::Run(options);
}
