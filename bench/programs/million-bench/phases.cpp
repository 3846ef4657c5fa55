#include "phases.h"

#include <algorithm>
#include <cstdio>
#include <deque>
#include <filesystem>
#include <fstream>
#include <optional>
#include <thread>
#include <utility>

#include "../../support/process_usage.h"
#include "cluster.h"
#include "observers.h"
#include "services.h"

namespace swarm::bench {
namespace {

// Text that a phase prints after the common columns.
using Remark = Result<std::string>;

constexpr double kMaxSmallServiceSeconds = 1;

std::string Fixed(double value, int digits) {
  std::string text(32, '\0');
  text.resize(
      static_cast<std::size_t>(std::snprintf(text.data(), text.size(), "%.*f", digits, value)));
  return text;
}

std::string Rate(std::int64_t tasks, double seconds) {
  return Fixed(static_cast<double>(tasks) / seconds, 0) + " tasks a second";
}

class Phases {
 public:
  Phases(const Plan& plan, Costs& costs)
      : plan_(plan), costs_(costs), cluster_(plan.build, plan.work + "/cluster", plan.limit) {}

  Status RunAll() {
    SWARM_RETURN_IF_ERROR(cluster_.StartManager());
    SWARM_RETURN_IF_ERROR(nodes_.Begin(control()));
    std::puts(
        "phase     wall s  processor s      manager MB   taken   new       small service s\n"
        "                  manager  agents  peak  final  as dead sessions  median  longest");
    SWARM_RETURN_IF_ERROR(Measure("join", &Phases::Join));
    megabytes_without_tasks_ = Megabytes(cluster_.manager(), "VmRSS");
    SWARM_RETURN_IF_ERROR(Measure("create", &Phases::Create));
    for (const auto& [name, phase] :
         {std::pair("idle", &Phases::Idle), std::pair("lists", &Phases::Lists),
          std::pair("update", &Phases::Update), std::pair("lose", &Phases::Lose),
          std::pair("restart", &Phases::Restart)}) {
      if (std::ranges::count(plan_.phases, name) > 0) SWARM_RETURN_IF_ERROR(Measure(name, phase));
    }
    SWARM_RETURN_IF_ERROR(Verify());
    if (slow_phases_.empty()) return {};
    return {Code::kDeadlineExceeded,
            "a small service took longer than a second in:" + slow_phases_};
  }

  std::string log_path() const { return cluster_.log_path(); }

 private:
  Channel& control() const { return *cluster_.control(); }
  std::int64_t agents_to_kill() const { return plan_.agents / 10; }
  // Until the phase ends, keeps creating services with one task, and times how soon they run.
  void BeginSmallServices() { small_services_.emplace(cluster_.control(), plan_.limit); }

  Status Until(const std::string& what, const std::function<Result<bool>()>& done) {
    return Await(what, plan_.limit, std::chrono::milliseconds(50), [&]() -> Result<bool> {
      SWARM_RETURN_IF_ERROR(cluster_.CheckProcesses());
      return done();
    });
  }

  // Polls the manager only once the agents have all tasks, so that polling adds little load.
  Status UntilAllRun() {
    SWARM_RETURN_IF_ERROR(Until("the agents have all tasks",
                                [this] { return cluster_.TasksReceived(image_) >= plan_.tasks; }));
    return Until("all tasks run", [this]() -> Result<bool> {
      SWARM_ASSIGN_OR_RETURN(const std::int64_t running, CountRunning(control(), services_));
      return running >= plan_.tasks + lost_tasks_;
    });
  }

  Status Measure(const char* name, Remark (Phases::*phase)()) {
    ResetPeakMemory(cluster_.manager());
    const double manager_before = cluster_.ManagerCpuSeconds();
    const double agents_before = cluster_.AgentCpuSeconds();
    sessions_before_ = cluster_.SessionsOpened();
    start_ = Steady::now();
    const Remark remark = (this->*phase)();
    const double wall = SecondsSince(start_);
    const double manager = cluster_.ManagerCpuSeconds() - manager_before;
    const double agents = cluster_.AgentCpuSeconds() - agents_before;
    const auto small = small_services_ ? small_services_->End()
                                       : Result<std::vector<double>>(std::vector<double>());
    small_services_.reset();
    const auto down = nodes_.down();
    const bool timed = small.ok() && !small->empty();
    std::printf(
        "%-8s %7.1f %8.1f %7.1f %5.0f %6.0f %8s %8s %7s %8s  %s\n", name, wall, manager, agents,
        Megabytes(cluster_.manager(), "VmHWM"), Megabytes(cluster_.manager(), "VmRSS"),
        down.ok() ? std::to_string(down->alive.size()).c_str() : "-",
        std::to_string(cluster_.SessionsOpened() - sessions_before_).c_str(),
        timed ? Fixed((*small)[small->size() / 2], 2).c_str() : "-",
        timed ? Fixed(small->back(), 2).c_str() : "-", remark.ok() ? remark->c_str() : "FAILED");
    SWARM_RETURN_IF_ERROR(remark.status());
    SWARM_RETURN_IF_ERROR(small.status());
    if (timed && small->back() > kMaxSmallServiceSeconds) slow_phases_ += std::string(" ") + name;
    if (phase == &Phases::Create || phase == &Phases::Update) RecordCosts(name, manager);
    return down.status();
  }

  void RecordCosts(const std::string& phase, double seconds) {
    const double million_tasks = static_cast<double>(plan_.tasks) / 1e6;
    const double megabytes = Megabytes(cluster_.manager(), "VmHWM") - megabytes_without_tasks_;
    costs_[phase + ", microseconds"] = seconds / million_tasks;
    costs_[phase + ", bytes"] = megabytes / million_tasks;
  }

  Remark Join() {
    SWARM_RETURN_IF_ERROR(cluster_.StartAgents(plan_.agents - agents_to_kill(), "kept"));
    SWARM_RETURN_IF_ERROR(cluster_.StartAgents(agents_to_kill(), kLost));
    SWARM_RETURN_IF_ERROR(
        Until("all agents have joined", [this] { return cluster_.InSession() == plan_.agents; }));
    return std::string();
  }

  Remark Create() {
    BeginSmallServices();
    for (std::int64_t i = 0; i < plan_.services; ++i) {
      const std::int64_t replicas = (plan_.tasks + i) / plan_.services;
      pb::ServiceSpec spec =
          SpecOf("large-" + std::to_string(i), kImages[0], replicas, "node.role==worker");
      spec.mutable_update()->set_parallelism(static_cast<std::uint64_t>(plan_.parallelism));
      // An update is complete only after it has watched its last task for this long.
      spec.mutable_update()->mutable_monitor()->set_nanos(1'000'000);
      SWARM_ASSIGN_OR_RETURN(services_.emplace_back(), CreateService(control(), std::move(spec)));
    }
    SWARM_RETURN_IF_ERROR(UntilAllRun());
    return Rate(plan_.tasks, SecondsSince(start_));
  }

  // Idles for two heartbeat periods.
  Remark Idle() {
    BeginSmallServices();
    std::this_thread::sleep_for(std::chrono::seconds(10));
    return std::string();
  }

  Remark Lists() {
    BeginSmallServices();
    SWARM_ASSIGN_OR_RETURN(const double services, cluster_.Swarmctl({"service", "ls"}));
    SWARM_ASSIGN_OR_RETURN(const double top, cluster_.Swarmctl({"top"}));
    return "service ls " + Fixed(services, 2) + " s, top " + Fixed(top, 2) + " s";
  }

  Remark Update() {
    BeginSmallServices();
    image_ = 1;
    for (const std::string& id : services_) {
      SWARM_RETURN_IF_ERROR(SetImage(control(), id, kImages[image_]));
    }
    auto next = services_.begin();
    SWARM_RETURN_IF_ERROR(Until("all updates are complete", [&]() -> Result<bool> {
      for (; next != services_.end(); ++next) {
        SWARM_ASSIGN_OR_RETURN(const pb::Service service, GetService(control(), *next));
        if (service.update_status().state() != pb::UpdateStatus::COMPLETED) return false;
      }
      return true;
    }));
    SWARM_RETURN_IF_ERROR(UntilAllRun());
    return Rate(plan_.tasks, SecondsSince(start_));
  }

  Remark Lose() {
    BeginSmallServices();
    const std::int64_t tasks = cluster_.TasksReceived(image_);
    nodes_.ExpectLoss();
    cluster_.LoseAgents();
    lost_agents_ = agents_to_kill();
    lost_tasks_ = tasks - cluster_.TasksReceived(image_);
    sessions_before_ = cluster_.SessionsOpened();
    SWARM_RETURN_IF_ERROR(Until("the lost nodes are DOWN", [this]() -> Result<bool> {
      SWARM_ASSIGN_OR_RETURN(const auto down, nodes_.down());
      return std::ssize(down.lost) == lost_agents_;
    }));
    const double noticed = SecondsSince(start_);
    SWARM_RETURN_IF_ERROR(UntilAllRun());
    return std::to_string(lost_tasks_) + " tasks; all DOWN after " + Fixed(noticed, 1) + " s";
  }

  Remark Restart() {
    nodes_.End();
    cluster_.KillManager();
    SWARM_RETURN_IF_ERROR(cluster_.StartManager());
    const double answers = SecondsSince(start_);
    SWARM_RETURN_IF_ERROR(nodes_.Begin(control()));
    SWARM_RETURN_IF_ERROR(RunSmallService(control(), plan_.limit).status());
    const double runs = SecondsSince(start_);
    BeginSmallServices();
    const std::int64_t alive = plan_.agents - lost_agents_;
    SWARM_RETURN_IF_ERROR(Until("all agents are back", [&] {
      return cluster_.SessionsOpened() - sessions_before_ >= alive && cluster_.InSession() == alive;
    }));
    const double back = SecondsSince(start_);
    // Run one more small service, while the manager is still processing the task states that the
    // last agents have sent again after reconnecting.
    SWARM_RETURN_IF_ERROR(RunSmallService(control(), plan_.limit).status());
    return "answers after " + Fixed(answers, 1) + " s, a new service runs after " + Fixed(runs, 1) +
           " s, all agents are back after " + Fixed(back, 1) + " s";
  }

  // Reads every task once, outside the measured time.
  Status Verify() {
    SWARM_ASSIGN_OR_RETURN(const auto down, nodes_.down());
    if (!down.alive.empty()) {
      return {Code::kDataLoss, std::to_string(down.alive.size()) + " agents were taken for dead"};
    }
    std::int64_t running = 0;
    for (const std::string& id : services_) {
      SWARM_ASSIGN_OR_RETURN(const auto wanted, ListDesiredRunningTasks(control(), id));
      running += std::ranges::count_if(wanted.tasks(), [&](const pb::Task& task) {
        return task.status().state() == pb::RUNNING && !down.lost.contains(task.node_id()) &&
               task.spec().container().image() == kImages[image_];
      });
    }
    const std::int64_t received = cluster_.TasksReceived(image_);
    if (running != plan_.tasks || received != plan_.tasks) {
      return {Code::kDataLoss, "of " + std::to_string(plan_.tasks) + " tasks, " +
                                   std::to_string(running) + " run, and the agents have received " +
                                   std::to_string(received)};
    }
    std::puts("All tasks run, none was replaced without a cause, and no agent was taken for dead.");
    return {};
  }

  const Plan& plan_;
  Costs& costs_;
  Cluster cluster_;
  NodeWatch nodes_;
  std::optional<SmallServices> small_services_;
  std::vector<std::string> services_;
  std::size_t image_ = 0;
  std::int64_t lost_agents_ = 0;
  // The number of tasks on the killed agents. The manager still counts them as running.
  std::int64_t lost_tasks_ = 0;
  double megabytes_without_tasks_ = 0;
  std::string slow_phases_;
  // These describe the current phase.
  Steady::time_point start_;
  std::int64_t sessions_before_ = 0;
};

void PrintEndOfLog(const std::string& path) {
  constexpr std::size_t kLines = 10;
  std::deque<std::string> last;
  std::ifstream log(path);
  for (std::string line; std::getline(log, line);) {
    last.push_back(line);
    if (last.size() > kLines) last.pop_front();
  }
  for (const std::string& line : last) std::fprintf(stderr, "manager: %s\n", line.c_str());
}

}  // namespace

Status RunPhases(const Plan& plan, Costs* costs) {
  std::printf("\n%s tasks in %s services on %s agents\n", std::to_string(plan.tasks).c_str(),
              std::to_string(plan.services).c_str(), std::to_string(plan.agents).c_str());
  Phases phases(plan, *costs);
  const Status status = phases.RunAll();
  if (!status.ok()) PrintEndOfLog(phases.log_path());
  std::error_code error;
  if (!plan.log.empty()) {
    std::filesystem::copy_file(phases.log_path(), plan.log,
                               std::filesystem::copy_options::overwrite_existing, error);
  }
  if (!error || !status.ok()) return status;
  return {Code::kUnknown, "cannot write " + plan.log + ": " + error.message()};
}

}  // namespace swarm::bench
