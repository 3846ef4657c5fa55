#include "swarm/controller_base.h"

#include "swarm/check.h"

namespace swarm {

// The state of the current operation. It is destroyed when the operation ends, which is how a late
// callback detects that it must not run.
struct ControllerBase::Operation {
  StepDone done;
  std::unique_ptr<Timer> timer;
};

ControllerBase::ControllerBase(std::shared_ptr<Loop> loop)
    : loop_(std::move(loop)), open_(std::make_shared<bool>(true)) {}
ControllerBase::~ControllerBase() = default;

void ControllerBase::Prepare(StepDone done) noexcept {
  Begin(&ControllerBase::OnPrepare, std::move(done));
}
void ControllerBase::Start(StepDone done) noexcept {
  Begin(&ControllerBase::OnStart, std::move(done));
}
void ControllerBase::Wait(StepDone done) noexcept {
  Begin(&ControllerBase::OnWait, std::move(done));
}
void ControllerBase::Shutdown(StepDone done) noexcept {
  Begin(&ControllerBase::OnShutdown, std::move(done));
}
void ControllerBase::Terminate(StepDone done) noexcept {
  Begin(&ControllerBase::OnTerminate, std::move(done));
}
void ControllerBase::Remove(StepDone done) noexcept {
  Begin(&ControllerBase::OnRemove, std::move(done));
}

void ControllerBase::Begin(void (ControllerBase::*operation)(), StepDone done) {
  Post([this, operation, done = std::move(done)]() mutable {
    // End any operation that is still under way. The agent never overlaps operations, but other
    // callers might.
    Interrupt();
    operation_ = std::make_shared<Operation>(Operation{std::move(done), nullptr});
    (this->*operation)();
  });
}

void ControllerBase::Cancel() noexcept {
  Post([this] { Interrupt(); });
}

void ControllerBase::Close(Function<void()> done) noexcept {
  loop_->Post([this, weak = std::weak_ptr(open_), done = std::move(done)]() mutable {
    if (const auto open = weak.lock(); open && std::exchange(*open, false)) Interrupt();
    // The caller may destroy the controller as soon as this runs.
    done();
  });
}

void ControllerBase::OnInterrupt() {}

void ControllerBase::End(StepResult result) {
  SWARM_CHECK(loop_->InLoop(), "an operation must finish on the controller's loop");
  if (const auto ended = std::exchange(operation_, nullptr)) ended->done(std::move(result));
}

void ControllerBase::Interrupt() {
  SWARM_CHECK(loop_->InLoop(), "an operation must be interrupted on the controller's loop");
  const auto ended = std::exchange(operation_, nullptr);
  if (!ended) return;
  ended->timer.reset();
  OnInterrupt();
  ended->done(StepResult::Failed({Code::kCancelled, "operation cancelled"}));
}

void ControllerBase::SetTimer(Duration delay, Function<void()> fn) {
  if (operation_) operation_->timer = loop_->After(delay, std::move(fn));
}

std::weak_ptr<ControllerBase::Operation> ControllerBase::UnderWay() const {
  SWARM_CHECK(loop_->InLoop(), "an operation must wait on the controller's loop");
  return operation_;
}

void ControllerBase::Post(Function<void()> fn) {
  loop_->Post([weak = std::weak_ptr(open_), fn = std::move(fn)]() mutable {
    if (const auto open = weak.lock(); open && *open) fn();
  });
}

void ControllerBase::SetStatus(std::optional<pb::ContainerStatus> container,
                               std::optional<pb::PortStatus> ports) {
  const std::lock_guard lock(mutex_);
  container_ = std::move(container);
  ports_ = std::move(ports);
}

std::optional<pb::ContainerStatus> ControllerBase::ContainerStatus() noexcept {
  const std::lock_guard lock(mutex_);
  return container_;
}

std::optional<pb::PortStatus> ControllerBase::PortStatus() noexcept {
  const std::lock_guard lock(mutex_);
  return ports_;
}

}  // namespace swarm
