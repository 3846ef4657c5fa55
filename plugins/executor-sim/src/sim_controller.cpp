#include "sim_controller.h"

#include <algorithm>
#include <utility>

#include "conditions/task_status.h"
#include "model/service.h"
#include "swarm/times.h"

namespace swarm::executor_sim {
namespace {

constexpr int kKilledExitCode = 137;  // 128 + SIGKILL

// All tasks without overrides share this object, because there may be very many of them.
std::shared_ptr<const Overrides> NoOverrides() {
  static const auto none = std::make_shared<const Overrides>();
  return none;
}

}  // namespace

SimNode::SimNode(Runtime& runtime, SimOptions its_options)
    : options(std::move(its_options)),
      clock(runtime.clock()),
      loop(runtime.NewLoop("executor-sim", LoopKind::kShared)),
      random(runtime.NewRandom()) {}

SimController::SimController(std::shared_ptr<SimNode> node, const pb::Task& task,
                             std::shared_ptr<const Overrides> overrides)
    : ControllerBase(node->loop),
      node_(std::move(node)),
      id_(task.id()),
      overrides_(overrides ? std::move(overrides) : NoOverrides()),
      memory_limit_(task.spec().resources().limits().memory_bytes()),
      grace_(model::Of(task).grace()) {}

Status SimController::Update(const pb::Task& task) noexcept {
  Post([this, grace = model::Of(task).grace()] { grace_ = grace; });
  return Status::Ok();
}

void SimController::OnPrepare() {
  if (container().phase != Phase::kAbsent) return Finish();
  After(PickDelay(node_->options.prepare, overrides_->prepare), [this] {
    if (container().prepare_attempts++ < overrides_->prepare_retries) {
      return Finish(StepResult::Retry({Code::kUnavailable, "sim: not yet, as the label asks"}));
    }
    if (!overrides_->prepare_error.empty()) return Fail(overrides_->prepare_error);
    if (Chance(node_->options.prepare_failures)) return Fail("sim: prepare failed by chance");
    container().phase = Phase::kPrepared;
    Finish();
  });
}

void SimController::OnStart() {
  const Phase phase = container().phase;
  if (phase == Phase::kAbsent) return Fail("sim: container destroyed");
  if (phase != Phase::kPrepared) return Finish();
  After(PickDelay(node_->options.start, overrides_->start), [this] {
    if (!overrides_->start_error.empty()) return Fail(overrides_->start_error);
    if (Chance(node_->options.start_failures)) return Fail("sim: start failed by chance");
    Launch();
    Finish();
  });
}

void SimController::Launch() {
  SimContainer& container = this->container();
  const SimOptions& options = node_->options;
  container.pid = ++node_->last_pid;
  container.started_at = node_->clock.Now();
  container.phase = Phase::kRunning;
  const Duration run = PickDelay(options.run, overrides_->run);
  const Duration time_to_unhealthy = overrides_->unhealthy_after.value_or(options.unhealthy_after);
  const bool turns_unhealthy =
      time_to_unhealthy > Duration::zero() && (run <= Duration::zero() || time_to_unhealthy < run);
  if (!turns_unhealthy && run <= Duration::zero()) return;
  int code =
      overrides_->exit_code.value_or(Chance(options.run_failures) ? options.failure_exit_code : 0);
  if (turns_unhealthy) code = kKilledExitCode;
  // The callback must not use `this`: the container, which owns the timer, outlives the controller.
  container.end = node_->loop->After(turns_unhealthy ? time_to_unhealthy : run,
                                     [&clock = node_->clock, &container, code, turns_unhealthy] {
                                       container.unhealthy = turns_unhealthy;
                                       container.Exit(code, clock.Now());
                                     });
}

void SimContainer::Exit(int code, WallTime now) {
  if (phase != Phase::kRunning) return;
  exit_code = code;
  ended_at = now;
  phase = Phase::kExited;
  for (const auto& weak : std::exchange(readers, {})) {
    if (const auto reader = weak.lock()) reader->OnExit(now);
  }
  if (exited) std::exchange(exited, nullptr)();
  end.reset();
}

void SimController::OnWait() {
  SimContainer& container = this->container();
  if (container.phase == Phase::kRunning) {
    container.exited = Resume([this] { OnWait(); });
    return;
  }
  if (container.phase != Phase::kExited) return Fail("sim: container destroyed");
  StepResult result;
  result.exit_code = container.exit_code;
  if (container.unhealthy) {
    result.status = {Code::kUnknown, "sim: unhealthy container"};
  } else if (container.exit_code != 0) {
    result.status = {Code::kUnknown, conditions::ExitError(container.exit_code)};
  }
  Finish(std::move(result));
}

void SimController::OnShutdown() {
  if (container().phase != Phase::kRunning) return Finish();
  if (!overrides_->stop_error.empty()) return Fail(overrides_->stop_error);
  const Duration stop_delay = PickDelay(node_->options.stop, overrides_->stop);
  const int code = stop_delay > grace_ ? kKilledExitCode : overrides_->stop_exit_code.value_or(0);
  After(std::min(stop_delay, grace_), [this, code] {
    Exit(code);
    StepResult result;
    result.exit_code = container().exit_code;
    Finish(std::move(result));
  });
}

void SimController::OnTerminate() {
  Exit(kKilledExitCode);
  Finish();
}

void SimController::OnRemove() {
  Exit(kKilledExitCode);
  node_->containers.erase(id_);
  Finish();
}

void SimController::Exit(int code) { container().Exit(code, node_->clock.Now()); }

Duration SimController::PickDelay(const DelayRange& range,
                                  const std::optional<Duration>& override_value) {
  return override_value ? *override_value : node_->random->Between(range.low, range.high);
}

bool SimController::Chance(std::int64_t per_mille) {
  return per_mille > 0 && static_cast<std::int64_t>(node_->random->Below(1000)) < per_mille;
}

void SimController::After(Duration delay, Function<void()> fn) {
  if (delay <= Duration::zero()) return fn();
  SetTimer(delay, std::move(fn));
}

void SimController::Fail(std::string text) {
  Finish(StepResult::Failed({Code::kUnknown, std::move(text)}));
}

void SimController::Finish(StepResult result) {
  const auto found = node_->containers.find(id_);
  if (found != node_->containers.end() && found->second.phase != Phase::kAbsent) {
    const SimContainer& container = found->second;
    result.container.emplace();
    result.container->set_container_id("sim-" + id_);
    if (container.phase == Phase::kRunning) result.container->set_pid(container.pid);
    if (container.phase == Phase::kExited) result.container->set_exit_code(container.exit_code);
  }
  SetStatus(result.container);
  End(std::move(result));
}

std::shared_ptr<void> SimController::Logs(bool follow, std::int64_t tail,
                                          std::int64_t since_unix_nanos,
                                          Function<void(LogLine)> line,
                                          Function<void(Status)> done) noexcept {
  auto reader = std::make_shared<SimLog>(*node_->loop, node_->clock,
                                         SimLog::Wish{follow, tail, since_unix_nanos},
                                         std::move(line), std::move(done));
  Post([this, reader] { Read(reader); });
  // The handle may be released on any thread, but the reader must be closed on the loop.
  return {reader.get(), [node = node_, reader](void*) {
            reader->Stop();
            node->loop->Post([reader] { reader->Close(); });
          }};
}

void SimController::Usage(Function<void(Result<TaskUsage>)> done) noexcept {
  Post([this, done = std::move(done)]() mutable {
    const auto found = node_->containers.find(id_);
    if (found == node_->containers.end() || found->second.phase != Phase::kRunning) {
      return done(Status(Code::kFailedPrecondition, "sim: the task is not running"));
    }
    const Duration age = std::max(node_->clock.Now() - *found->second.started_at, Duration::zero());
    const Duration busy = std::min(age, overrides_->busy_for.value_or(age));
    const double cpus =
        overrides_->cpus.value_or(static_cast<double>(node_->options.task_millicpus) / 1000);
    TaskUsage usage;
    usage.cpu_nanos = static_cast<std::uint64_t>(cpus * static_cast<double>(busy.count()));
    usage.memory_bytes =
        static_cast<std::uint64_t>(overrides_->memory.value_or(node_->options.task_memory));
    usage.memory_limit_bytes = static_cast<std::uint64_t>(std::max<std::int64_t>(memory_limit_, 0));
    usage.processes = 1;
    done(usage);
  });
}

void SimController::Read(const std::shared_ptr<SimLog>& reader) {
  SimContainer& container = this->container();
  if (!container.started_at) {
    return reader->Fail({Code::kNotFound, "sim: the task has written nothing yet"});
  }
  std::erase_if(container.readers, [](const auto& weak) { return weak.expired(); });
  if (!container.ended_at) container.readers.push_back(reader);
  reader->Begin(*container.started_at, container.ended_at, overrides_->log);
}

}  // namespace swarm::executor_sim
