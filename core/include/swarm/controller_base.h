// The part of a controller that is the same in every executor. Derive from ControllerBase, write
// one function per operation, and call End when the operation has ended:
//
//   void OnWait() override {
//     engine_.WaitForExit(id_, Resume([this](int code) { End(OutcomeOf(code)); }));
//   }
//
// ControllerBase keeps the promises of Controller (swarm/executor.h): each operation calls its
// `done` exactly once, whether the result, Cancel or Close comes first, and no callback runs after
// Close has called its own `done`.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "swarm/bind.h"
#include "swarm/executor.h"
#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/runtime.h"

namespace swarm {

// Threading: [loop] means the loop that is passed to the constructor. Change the derived class's
// state only on that loop. The agent calls Update and Logs on the agent's loop, so these two
// functions must use Post.
class SWARM_EXPORT ControllerBase : public Controller {
 public:
  ~ControllerBase() override;

  void Prepare(StepDone done) noexcept final;
  void Start(StepDone done) noexcept final;
  void Wait(StepDone done) noexcept final;
  void Shutdown(StepDone done) noexcept final;
  void Terminate(StepDone done) noexcept final;
  void Remove(StepDone done) noexcept final;
  // If work is needed before a cancelled operation ends, override Cancel, do the work, and then
  // call Interrupt.
  void Cancel() noexcept override;
  // `done` runs on the loop.
  void Close(Function<void()> done) noexcept override;
  std::optional<pb::ContainerStatus> ContainerStatus() noexcept final;
  std::optional<pb::PortStatus> PortStatus() noexcept final;

 protected:
  explicit ControllerBase(std::shared_ptr<Loop> loop);

  // --- The derived class implements these. [loop] ---

  // Each function begins an operation, which is in progress until End is called.
  virtual void OnPrepare() = 0;
  virtual void OnStart() = 0;
  virtual void OnWait() = 0;
  virtual void OnShutdown() = 0;
  virtual void OnTerminate() = 0;
  virtual void OnRemove() = 0;
  // Called if Cancel or Close ends an operation. Drop the calls and watches that the operation
  // waited for, but do not undo its work.
  virtual void OnInterrupt();

  // --- The derived class calls these. [loop] unless tagged ---

  // Ends the current operation. Does nothing if there is none.
  void End(StepResult result);
  // Ends the current operation with Cancelled. Does nothing if there is none.
  void Interrupt();
  // Runs `fn` after `delay`, unless the operation has ended by then. An operation has one timer: a
  // second call replaces the first.
  void SetTimer(Duration delay, Function<void()> fn);
  // Returns a callback that continues the current operation. It may be called on any thread: `fn`
  // then runs on the loop, unless the operation has ended. See Bind in swarm/bind.h.
  template <class Fn>
  auto Resume(Fn fn) {
    return Bind(std::weak_ptr(loop_), UnderWay(), std::move(fn));
  }
  // Runs `fn` on the loop, unless the controller has been closed by then. Use it in Update and
  // Logs. Do not call it in a constructor, since `fn` could run before the object is complete.
  void Post(Function<void()> fn);
  // [any] Sets what ContainerStatus and PortStatus return. Call it before End, because the agent
  // reads them when an operation has ended.
  void SetStatus(std::optional<pb::ContainerStatus> container,
                 std::optional<pb::PortStatus> ports = std::nullopt);

 private:
  struct Operation;

  void Begin(void (ControllerBase::*operation)(), StepDone done);
  std::weak_ptr<Operation> UnderWay() const;

  const std::shared_ptr<Loop> loop_;
  const std::shared_ptr<bool> open_;      // false after Close; [loop]
  std::shared_ptr<Operation> operation_;  // null if none is under way; [loop]
  std::mutex mutex_;
  std::optional<pb::ContainerStatus> container_;  // guarded by mutex_
  std::optional<pb::PortStatus> ports_;           // guarded by mutex_
};

}  // namespace swarm
