// An executor whose tasks are timers: it starts no process and isolates nothing. The first word of
// a task's command says what the task does:
//   sleep SECONDS [CODE]  ends after that time, with exit code CODE or 0
//   stubborn              ignores Shutdown, so it is killed after its grace period
//   slow                  does not start in time
//   fail                  cannot be started
//   anything else         runs until it is stopped
//
// To make it your own, replace Job with what your tasks run in, and keep the On... functions.
#include <swarm/controller_base.h>
#include <swarm/provides.h>
#include <swarm/times.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace {

using namespace std::chrono_literals;
using swarm::Code;
using swarm::Result;
using swarm::Status;
using swarm::StepResult;
namespace pb = swarm::pb;

constexpr swarm::SettingDescriptor kSettings[] = {
    {"cpus", swarm::SettingType::kInteger, "4", "Processors the node offers.", 1, 1024},
    {"memory", swarm::SettingType::kBytes, "8GiB", "Memory the node offers.", 1 << 20,
     std::int64_t{1} << 50},
};

constexpr int kKilled = 137;  // 128 + SIGKILL

// What a task runs in. It outlives the task's controller, because the agent may close that one and
// ask for another while the task runs.
struct Job {
  int pid = 0;  // 0: not started
  std::optional<int> exit_code;
  std::unique_ptr<swarm::Timer> end;
  swarm::Function<void()> exited;  // called when the job ends

  void Exit(int code) {
    if (pid == 0 || exit_code) return;
    exit_code = code;
    if (exited) std::exchange(exited, nullptr)();
    end.reset();
  }
};

// What the controllers of an executor share. Only callbacks of the loop may touch the jobs.
struct Machine {
  std::shared_ptr<swarm::Loop> loop;
  std::map<std::string, Job> jobs;  // by task id
  int last_pid = 0;
};

// One task. ControllerBase calls the On... functions on the loop; each operation ends with Finish.
class TimerController final : public swarm::ControllerBase {
 public:
  TimerController(std::shared_ptr<Machine> machine, const pb::Task& task)
      : ControllerBase(machine->loop), machine_(std::move(machine)), id_(task.id()) {
    const pb::ContainerSpec& spec = task.spec().container();
    words_.assign(spec.command().begin(), spec.command().end());
    words_.insert(words_.end(), spec.args().begin(), spec.args().end());
    words_.resize(std::max<std::size_t>(words_.size(), 3));
    if (spec.has_stop_grace_period()) grace_ = swarm::ToDuration(spec.stop_grace_period());
  }

  // Called when a newer version of the task has come. Timers need only its grace period.
  Status Update(const pb::Task& task) noexcept override {
    const pb::ContainerSpec& spec = task.spec().container();
    if (!spec.has_stop_grace_period()) return Status::Ok();
    Post([this, grace = swarm::ToDuration(spec.stop_grace_period())] { grace_ = grace; });
    return Status::Ok();
  }

 private:
  void OnPrepare() override { Finish(); }  // timers need no preparation
  void OnStart() override {
    // The agent repeats operations after a restart: adopt what runs.
    if (job().pid != 0) return Finish();
    if (words_[0] == "fail") return Fail(Code::kUnknown, "task: its command says fail");
    if (words_[0] == "slow") {
      return SetTimer(1s, [this] { Fail(Code::kDeadlineExceeded, "task: no start within 1s"); });
    }
    job().pid = ++machine_->last_pid;
    if (words_[0] == "sleep") {
      job().end = machine_->loop->After(
          std::chrono::seconds(std::atoi(words_[1].c_str())),
          [&job = job(), code = std::atoi(words_[2].c_str())] { job.Exit(code); });
    }
    Finish();
  }
  void OnWait() override {
    if (job().pid == 0) return Fail(Code::kFailedPrecondition, "task: not started");
    if (!job().exit_code) {
      // Resume: if the agent cancels the operation first, nothing happens when the job ends.
      job().exited = Resume([this] { OnWait(); });
      return;
    }
    StepResult result;
    result.exit_code = job().exit_code;
    if (const int code = *result.exit_code; code != 0) {
      result.status = {Code::kUnknown, "task: non-zero exit (" + std::to_string(code) + ")"};
    }
    Finish(std::move(result));
  }
  void OnShutdown() override {
    if (words_[0] == "stubborn") return SetTimer(grace_, [this] { OnTerminate(); });
    job().Exit(0);
    Finish();
  }
  void OnTerminate() override {
    job().Exit(kKilled);
    Finish();
  }
  void OnRemove() override {
    job().Exit(kKilled);
    machine_->jobs.erase(id_);
    Finish();
  }

  Job& job() { return machine_->jobs[id_]; }
  void Fail(Code code, const char* why) { Finish(StepResult::Failed({code, why})); }
  // Ends the operation, after setting what the agent shows of the task.
  void Finish(StepResult result = {}) {
    const auto found = machine_->jobs.find(id_);
    if (found != machine_->jobs.end() && found->second.pid != 0) {
      const Job& job = found->second;
      result.container.emplace();
      result.container->set_container_id("timer-" + id_);
      result.container->set_pid(job.exit_code ? 0 : job.pid);
      result.container->set_exit_code(job.exit_code.value_or(0));
    }
    SetStatus(result.container);
    End(std::move(result));
  }

  const std::shared_ptr<Machine> machine_;
  const std::string id_;
  std::vector<std::string> words_;  // of the command; at least three, perhaps empty
  swarm::Duration grace_ = 10s;
};

class TimerExecutor final : public swarm::Provides<swarm::Executor> {
 public:
  static Result<std::unique_ptr<TimerExecutor>> Create(swarm::InstanceContext& context) {
    return std::make_unique<TimerExecutor>(context);
  }
  explicit TimerExecutor(swarm::InstanceContext& context) : machine_(std::make_shared<Machine>()) {
    machine_->loop = context.runtime().NewLoop("executor-template", swarm::LoopKind::kShared);
    const auto* given = dynamic_cast<const swarm::ExecutorParameters*>(context.parameters());
    if (given) node_.set_hostname(given->hostname);
    node_.mutable_platform()->set_os("linux");
    node_.mutable_platform()->set_architecture("x86_64");
    auto* resources = node_.mutable_resources();
    resources->set_nano_cpus(context.settings().GetInteger("cpus") * 1'000'000'000);
    resources->set_memory_bytes(context.settings().GetInteger("memory"));
    node_.mutable_engine()->set_engine_version("template");
  }
  ~TimerExecutor() override {
    Stop([] {});
  }

  void Start(swarm::Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(swarm::Function<void()> done) noexcept override {
    machine_->loop->Stop();
    machine_->jobs.clear();
    done();
  }

  void Describe(swarm::Function<void(Result<pb::NodeDescription>)> done) noexcept override {
    done(node_);
  }
  void Configure(const pb::Node&) noexcept override {}  // nothing here depends on the node object
  Result<std::unique_ptr<swarm::Controller>> NewController(
      const pb::Task& task, std::shared_ptr<const swarm::Dependencies>) noexcept override {
    if (!task.spec().has_container()) {
      return Status(Code::kInvalidArgument, "executor-template runs container tasks only");
    }
    return std::unique_ptr<swarm::Controller>(std::make_unique<TimerController>(machine_, task));
  }
  void SetNetworkKeys(const std::vector<pb::EncryptionKey>&) noexcept override {}  // no network

 private:
  const std::shared_ptr<Machine> machine_;
  pb::NodeDescription node_;
};

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<TimerExecutor>(swarm::Scope::kInstance),
};

}  // namespace

SWARM_PLUGIN(executor_template) = {SWARM_PLUGIN_HEADER,
                                   "executor-template",
                                   "0.1.0",
                                   "Runs tasks that are timers",
                                   swarm::Maturity::kAlpha,
                                   kSettings,
                                   std::size(kSettings),
                                   kUnits,
                                   std::size(kUnits)};
