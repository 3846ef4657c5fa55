// A real manager with thousands of agents and up to a million simulated tasks.
#include <algorithm>
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "agents.h"
#include "base/strings.h"
#include "phases.h"

// jemalloc reads this. With huge pages, the agents leave more CPU time to the manager.
extern "C" {
__attribute__((visibility("default"))) const char* malloc_conf = "thp:always";
}

namespace swarm::bench {
namespace {

constexpr const char* kUsage = R"(usage: bench/million-tasks BUILD [TASKS...] [--OPTION=VALUE...]

TASKS             the sizes to run, one after the other (10000 100000 1000000)
--services=N      number of services (one for 1,000 tasks)
--agents=N        number of agents (one for 200 tasks)
--phases=A,B      what follows once the tasks run (idle,lists,update,lose,restart); may be empty
--parallelism=N   tasks of each service that are updated at a time (100)
--build=FOLDER    takes swarmd and swarmctl from another build; the agents stay those of BUILD
--limit=SECONDS   bound of each wait (60, and 1 for 500 tasks or 50 agents)
--log=FILE        keeps the manager's log
)";

Result<std::int64_t> ParsePositive(const std::string& text) {
  constexpr std::int64_t kMost = 100'000'000;
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error == std::errc() && *end == '\0' && number > 0 && number <= kMost) return number;
  return Status(Code::kInvalidArgument, "\"" + text + "\" is no number from 1 to 100000000");
}

Status SetOption(const std::string& name, const std::string& value, Plan* plan) {
  const std::map<std::string, std::string*> texts = {
      {"--build", &plan->build}, {"--work", &plan->work}, {"--log", &plan->log}};
  const std::map<std::string, std::int64_t*> numbers = {{"--services", &plan->services},
                                                        {"--agents", &plan->agents},
                                                        {"--parallelism", &plan->parallelism},
                                                        {"--limit", &plan->limit}};
  if (texts.contains(name)) {
    *texts.at(name) = value;
  } else if (numbers.contains(name)) {
    SWARM_ASSIGN_OR_RETURN(*numbers.at(name), ParsePositive(value));
  } else if (name == "--phases") {
    plan->phases = base::SplitNonEmpty(value, ",");
    for (const std::string& phase : plan->phases) {
      if (std::ranges::count(Plan().phases, phase) > 0) continue;
      return {Code::kInvalidArgument, "there is no phase \"" + phase + "\""};
    }
  } else {
    return {Code::kInvalidArgument, "there is no option " + name};
  }
  return {};
}

Result<std::vector<Plan>> ReadPlans(const std::vector<std::string>& arguments) {
  Plan common;
  std::vector<std::int64_t> sizes;
  for (const std::string& argument : arguments) {
    if (const std::size_t equals = argument.find('='); equals != std::string::npos) {
      SWARM_RETURN_IF_ERROR(
          SetOption(argument.substr(0, equals), argument.substr(equals + 1), &common));
    } else {
      SWARM_ASSIGN_OR_RETURN(sizes.emplace_back(), ParsePositive(argument));
    }
  }
  if (common.work.empty()) return Status(Code::kInvalidArgument, "run it with bench/million-tasks");
  if (sizes.empty()) sizes = {10'000, 100'000, 1'000'000};
  std::ranges::sort(sizes);
  std::vector<Plan> plans;
  for (const std::int64_t tasks : sizes) {
    Plan& plan = plans.emplace_back(common);
    plan.tasks = tasks;
    if (plan.services == 0) plan.services = (tasks + 999) / 1000;
    if (plan.agents == 0) plan.agents = (tasks + 199) / 200;
    if (plan.limit == 0) plan.limit = 60 + tasks / 500 + plan.agents / 50;
  }
  return plans;
}

// Prints the costs, and fails if a cost is more than twice its value in `before`, the costs of a
// smaller run. Some growth is allowed, because larger tables miss the CPU's caches more often.
Status CheckLinear(const Costs& before, const Costs& costs) {
  constexpr double kMaxGrowthFactor = 2;
  Status status;
  for (const auto& [name, cost] : costs) {
    std::printf("%-20s %7.0f for each task on the manager\n", name.c_str(), cost);
    const auto earlier = before.find(name);
    if (earlier == before.end() || cost <= kMaxGrowthFactor * earlier->second) continue;
    status = {Code::kOutOfRange, "\"" + name + "\" has more than doubled since the size before"};
  }
  return status;
}

int Main(const std::vector<std::string>& arguments) {
  if (arguments.size() == 6 && arguments[0] == "agents") {
    const Status status = RunAgents(
        {arguments[1], arguments[2], arguments[3], arguments[4], std::atol(arguments[5].c_str())});
    std::fprintf(stderr, "an agent cannot join: %s\n", status.ToString().c_str());
    return 1;
  }
  if (std::ranges::count(arguments, "--help") > 0) {
    std::fputs(kUsage, stdout);
    return 0;
  }
  const auto plans = ReadPlans(arguments);
  if (!plans.ok()) {
    std::fprintf(stderr, "%s\n%s", plans.status().message().c_str(), kUsage);
    return 2;
  }
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  int code = 0;
  Costs before;
  for (const Plan& plan : *plans) {
    Costs costs;
    for (const Status& status : {RunPhases(plan, &costs), CheckLinear(before, costs)}) {
      if (status.ok()) continue;
      std::fprintf(stderr, "FAILED: %s\n", status.message().c_str());
      code = 1;
    }
    before = std::move(costs);
  }
  return code;
}

}  // namespace
}  // namespace swarm::bench

int main(int argc, char** argv) { return swarm::bench::Main({argv + 1, argv + argc}); }
