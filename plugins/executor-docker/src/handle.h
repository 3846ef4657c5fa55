// One task and what is known of its container. It outlives the task's controller if a removal is
// yet to be finished.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "attached_client.h"
#include "coroutines/async.h"
#include "gate.h"
#include "inspect.h"
#include "swarm/executor.h"
#include "swarm/health_checks.h"
#include "swarmd/v1/images.pb.h"

namespace swarm::executor_docker {

enum class Removal : std::uint8_t { kNone, kBegun, kDone };

// The image from which a task's container is created.
struct ImageChoice {
  std::string name;                 // the task's image, a name with the pinned digest, or an ID
  std::string pinned_service = {};  // for advice; empty unless the leader has chosen the image
  bool is_present = false;          // the engine has the right image under that name
  bool needs_pin = false;           // the leader has yet to accept what the tag means
  bool is_pulled = false;
  bool prefers_own = false;  // an image that the engine has under the tag will do
  bool never_pulls = false;
};

// Threading: [loop].
struct Handle {
  Handle(AsyncScope& scope, std::shared_ptr<const pb::Task> its_task,
         std::shared_ptr<const Dependencies> its_dependencies)
      : task_id(its_task->id()),
        dependencies(std::move(its_dependencies)),
        task(std::move(its_task)),
        operation(scope),
        stopping_again(scope) {}

  // Says in the task's status what is going on.
  void Report(std::string text) {
    if (progress) progress(std::move(text));
  }

  const std::string task_id;
  const std::shared_ptr<const Dependencies> dependencies;
  std::shared_ptr<const pb::Task> task;
  Function<void(std::string)> progress;
  // Called while an operation waits for a container that runs and is connected.
  Function<void()> on_running;
  ImageChoice image;
  // The container of Docker Compose whose place the task takes.
  std::optional<swarmd::v1::EngineReport::Container> predecessor;
  // Tells the leader which image an adopted container runs.
  std::shared_ptr<void> adoption;
  // Empty: not known, or there is none.
  std::string container_id;
  // As last seen.
  RunState seen = RunState::kCreated;
  // Whether anybody has looked yet.
  bool looked = false;
  // The container may be another than when it was looked at.
  Signal changed;
  // The start of the container that was connected to the task's networks, and its ports there.
  std::string connected_start;
  pb::PortStatus published;
  // The task's error, if it is or was stopped because it was unhealthy.
  std::string unhealthy;
  // The engine also counts the failed checks that the agent excuses.
  HealthExcuse is_excused;
  std::int64_t excused_checks = 0;
  std::int64_t seen_failed_checks = 0;
  // The agent has been told that the engine is away.
  bool told = false;
  // The engine has sent the container a signal, as for `docker stop`.
  bool signalled = false;
  // The engine has been away since the container was last seen running.
  bool lost_engine = false;
  // The task is over, so its container must not run.
  bool ended = false;
  // The creation of its networks has not succeeded, but the engine may still be at it.
  bool networks_pending = false;
  // Of a one-off task; null until it comes.
  std::shared_ptr<AttachedClient> client;
  Removal removal = Removal::kNone;

  // For the agent, as last seen.
  std::optional<pb::ContainerStatus> status;
  std::optional<pb::PortStatus> ports;

  // The operation under way. It goes before everything it uses.
  AsyncSlot operation;
  AsyncSlot stopping_again;
};
using HandlePtr = std::shared_ptr<Handle>;

// Notes what was seen; null: there is no container.
inline void Record(Handle& handle, const ContainerView* view) {
  handle.looked = true;
  handle.container_id = view ? view->id : "";
  handle.status.reset();
  handle.ports.reset();
  if (!view) return;
  handle.seen = view->state;
  handle.status.emplace();
  handle.status->set_container_id(view->id);
  handle.status->set_pid(view->pid);
  handle.status->set_exit_code(view->exit_code);
  for (const pb::PortConfig& port : view->ports) {
    if (!handle.ports) handle.ports.emplace();
    *handle.ports->add_ports() = port;
  }
  const bool connected = view->gated && view->started_at == handle.connected_start;
  if (connected && view->state == RunState::kRunning && handle.published.ports_size() > 0) {
    handle.ports = handle.published;
  }
}

}  // namespace swarm::executor_docker
