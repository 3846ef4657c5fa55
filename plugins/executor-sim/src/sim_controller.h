// The simulated containers of one executor, and the operations on them. They all share one loop, so
// an idle container costs neither a thread nor a timer.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "sim_log.h"
#include "sim_options.h"
#include "swarm/controller_base.h"
#include "swarm/runtime.h"
#include "swarm/task_access.h"

namespace swarm::executor_sim {

enum class Phase : std::uint8_t { kAbsent, kPrepared, kRunning, kExited };

struct SimContainer {
  // Does nothing unless the container is running.
  void Exit(int code, WallTime now);

  Phase phase = Phase::kAbsent;
  std::int32_t pid = 0;
  int exit_code = 0;
  std::optional<WallTime> started_at;  // for generating its logs
  std::optional<WallTime> ended_at;
  bool unhealthy = false;
  int prepare_attempts = 0;
  std::unique_ptr<Timer> end;                  // set if the container will exit by itself
  Function<void()> exited;                     // called when it exits
  std::vector<std::weak_ptr<SimLog>> readers;  // the readers of its logs
};

// The state that the controllers of one executor share. The containers, random numbers and pids are
// used only on the loop.
struct SimNode {
  SimNode(Runtime& runtime, SimOptions its_options);

  const SimOptions options;
  const Clock& clock;
  const std::shared_ptr<Loop> loop;
  const std::unique_ptr<Random> random;
  std::unordered_map<std::string, SimContainer> containers;  // by task id
  std::int32_t last_pid = 0;
};

class SimController final : public ControllerBase, public LogSource, public UsageSource {
 public:
  // `overrides` may be null.
  SimController(std::shared_ptr<SimNode> node, const pb::Task& task,
                std::shared_ptr<const Overrides> overrides);

  Status Update(const pb::Task& task) noexcept override;
  std::shared_ptr<void> Logs(bool follow, std::int64_t tail, std::int64_t since_unix_nanos,
                             Function<void(LogLine)> line,
                             Function<void(Status)> done) noexcept override;
  void Usage(Function<void(Result<TaskUsage>)> done) noexcept override;

 private:
  void OnPrepare() override;
  void OnStart() override;
  void OnWait() override;
  void OnShutdown() override;
  void OnTerminate() override;
  void OnRemove() override;

  void Launch();
  void Exit(int code);
  void Read(const std::shared_ptr<SimLog>& reader);
  SimContainer& container() { return node_->containers[id_]; }
  Duration PickDelay(const DelayRange& range, const std::optional<Duration>& override_value);
  bool Chance(std::int64_t per_mille);
  // Runs `fn` after `delay`, unless the operation has ended by then.
  void After(Duration delay, Function<void()> fn);
  void Fail(std::string text);
  // Ends the operation, after setting the status of the container.
  void Finish(StepResult result = {});

  const std::shared_ptr<SimNode> node_;
  const std::string id_;
  const std::shared_ptr<const Overrides> overrides_;
  const std::int64_t memory_limit_;
  Duration grace_;
};

}  // namespace swarm::executor_sim
