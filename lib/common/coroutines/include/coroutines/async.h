// Coroutines on a loop, so that a sequence of calls reads as one function and blocks no thread.
//
//   Async<Result<std::string>> NameOf(Client& client, std::string id) {
//     const Future<Result<Service>> found;
//     const auto call = client.Find(id, found.Callback());  // destroying `call` cancels it
//     SWARM_CO_ASSIGN_OR_RETURN(const Service service, co_await found);
//     co_return service.name();
//   }
//   scope.Spawn(NameOf(client, id), [](Result<std::string> name) { ... });
//
// Async is a coroutine, and Future is how a coroutine awaits a callback. An AsyncScope or an
// AsyncSlot owns each coroutine that no other coroutine awaits. To cancel a coroutine, its owner
// destroys it with its local variables, so a coroutine never checks for cancellation.
//
// A coroutine may take references if it is awaited in the statement that calls it. Otherwise its
// arguments must outlive it. A lambda with captures must not be a coroutine. Other callbacks run
// at each co_await, so iterators and pointers into shared state are invalid afterwards.
#pragma once

#include <coroutine>
#include <exception>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <type_traits>
#include <utility>

#include "swarm/bind.h"
#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm {

template <class T>
class Async;

// A callback for the result of an Async<T>. A lambda can be passed, because T is not deduced here.
template <class T>
using AsyncDone = std::type_identity_t<Function<void(T)>>;

// Awaits `work`, and passes its result to `done`. An exception ends the program, because the owner
// of `done` would otherwise wait for ever.
template <class T>
Async<Status> AwaitAndCall(Async<T> work, AsyncDone<T> done);

// Runs coroutines on one loop, and owns those that nobody awaits. Threading: [loop].
class AsyncScope {
 public:
  AsyncScope(std::shared_ptr<Loop> loop, Logger logger);
  // Call it on the loop, or after the loop has stopped.
  ~AsyncScope();
  AsyncScope(const AsyncScope&) = delete;
  AsyncScope& operator=(const AsyncScope&) = delete;

  // [any]
  const std::shared_ptr<Loop>& loop() const { return loop_; }
  // Returns a callable for any thread: `fn` then runs on the loop, unless the scope is gone.
  template <class Fn>
  auto Bind(Fn fn) const {
    return swarm::Bind(loop_, std::weak_ptr(spawned_), std::move(fn));
  }
  // Runs `work` up to its first suspension, and keeps it until it ends. An error is logged.
  void Spawn(Async<Status> work);
  // Like the overload above, but passes the result to `done`.
  template <class T>
  void Spawn(Async<T> work, AsyncDone<T> done);
  // Destroys the suspended coroutines with their local variables. None of them is resumed.
  void Close();

 private:
  using Spawned = std::list<std::optional<Async<Status>>>;
  Async<Status> Run(Async<Status> work, Spawned::iterator entry);

  const std::shared_ptr<Loop> loop_;
  const Logger logger_;
  const std::shared_ptr<Spawned> spawned_;
  bool closed_ = false;
};

// A coroutine that returns a T. It begins when it is awaited or started, and it is awaited at most
// once. Destroying it while it is suspended cancels it. Threading: [loop].
template <class T>
class [[nodiscard]] Async {
 public:
  class promise_type {
   public:
    Async get_return_object() { return Async(Handle::from_promise(*this)); }
    std::suspend_always initial_suspend() noexcept { return {}; }
    auto final_suspend() noexcept { return ResumeCaller(); }
    void return_value(T value) { value_.emplace(std::move(value)); }
    void unhandled_exception() { exception_ = std::current_exception(); }
    AsyncScope& scope() const { return *scope_; }

   private:
    friend Async;
    AsyncScope* scope_ = nullptr;  // null until the coroutine has started
    std::coroutine_handle<> caller_ = std::noop_coroutine();
    std::optional<T> value_;
    std::exception_ptr exception_;
  };

  Async(Async&& other) noexcept : handle_(std::exchange(other.handle_, nullptr)) {}
  Async& operator=(Async&&) = delete;
  ~Async() {
    if (handle_) handle_.destroy();
  }

  // Starts the coroutine now, so that several can run concurrently. Await it later for its result.
  void Start(AsyncScope& scope) {
    if (std::exchange(handle_.promise().scope_, &scope) == nullptr) handle_.resume();
  }

  bool ended() const { return handle_.done(); }

  auto operator co_await() const noexcept { return Awaiter(handle_); }

 private:
  using Handle = std::coroutine_handle<promise_type>;

  struct ResumeCaller : std::suspend_always {
    std::coroutine_handle<> await_suspend(Handle ended) noexcept { return ended.promise().caller_; }
  };

  class Awaiter {
   public:
    explicit Awaiter(Handle handle) : handle_(handle) {}
    bool await_ready() const noexcept { return false; }
    // A coroutine that finishes without suspending returns here instead of resuming its caller, so
    // a loop of such calls does not grow the stack.
    template <class Promise>
    bool await_suspend(std::coroutine_handle<Promise> caller) {
      promise_type& promise = handle_.promise();
      if (std::exchange(promise.scope_, &caller.promise().scope()) == nullptr) handle_.resume();
      promise.caller_ = caller;
      return !handle_.done();
    }
    T await_resume() {
      promise_type& promise = handle_.promise();
      if (!promise.value_) std::rethrow_exception(promise.exception_);
      return *std::move(promise.value_);
    }

   private:
    Handle handle_;
  };

  explicit Async(Handle handle) : handle_(handle) {}

  Handle handle_;
};

// Owns at most one coroutine, which can be cancelled or replaced. The coroutine and its `done` must
// not destroy the slot, or call Run or Cancel. Threading: [loop].
class AsyncSlot {
 public:
  // The coroutine runs on the loop of `scope`, but closing the scope does not cancel it.
  explicit AsyncSlot(AsyncScope& scope) : scope_(scope) {}

  // Cancels the previous coroutine, and runs `work` up to its first suspension.
  template <class T>
  void Run(Async<T> work, AsyncDone<T> done) {
    running_.emplace(AwaitAndCall(std::move(work), std::move(done))).Start(scope_);
  }
  // Destroys the coroutine without calling its `done`.
  void Cancel() { running_.reset(); }
  bool busy() const { return running_ && !running_->ended(); }

 private:
  AsyncScope& scope_;
  std::optional<Async<Status>> running_;
};

// The argument of a callback, for a coroutine to await once:
//
//   Future<Status> left;
//   membership.Leave(left.Callback());
//   const Status status = co_await left;
template <class T>
class [[nodiscard]] Future {
 public:
  Future() = default;
  Future(Future&&) noexcept = default;
  Future& operator=(Future&&) = delete;
  ~Future() {
    if (state_) state_->waiter = nullptr;
  }

  // Returns a callable that takes a T. It can be copied, and called on any thread and at any time,
  // also after the coroutine has been cancelled. Only the first call counts.
  auto Callback() const {
    return [state = state_](T value) {
      std::unique_lock lock(state->mutex);
      if (state->value) return;
      state->value.emplace(std::move(value));
      const std::shared_ptr<Loop> loop = state->loop.lock();
      lock.unlock();
      if (!loop) return;
      loop->Post([state] {
        if (state->waiter) state->waiter.resume();
      });
    };
  }

  // Whether the callback has been called.
  bool ready() const {
    const std::lock_guard lock(state_->mutex);
    return state_->value.has_value();
  }

  auto operator co_await() const noexcept { return Awaiter(state_.get()); }

 private:
  struct State {
    std::mutex mutex;
    std::optional<T> value;          // guarded by mutex
    std::weak_ptr<Loop> loop;        // guarded by mutex; set once a coroutine waits
    std::coroutine_handle<> waiter;  // [loop]
  };

  class Awaiter {
   public:
    explicit Awaiter(State* state) : state_(state) {}
    bool await_ready() const noexcept { return false; }
    template <class Promise>
    bool await_suspend(std::coroutine_handle<Promise> waiter) {
      const std::lock_guard lock(state_->mutex);
      if (state_->value) return false;
      state_->loop = waiter.promise().scope().loop();
      state_->waiter = waiter;
      return true;
    }
    T await_resume() {
      const std::lock_guard lock(state_->mutex);
      return *std::move(state_->value);
    }

   private:
    State* state_;
  };

  std::shared_ptr<State> state_ = std::make_shared<State>();
};

// Suspends the coroutine for `duration`. The result is always OK.
Async<Status> Pause(AsyncScope& scope, Duration duration);

template <class T>
Async<Status> AwaitAndCall(Async<T> work, AsyncDone<T> done) {
  try {
    T result = co_await work;
    done(std::move(result));
  } catch (...) {
    std::terminate();
  }
  co_return Status::Ok();
}

template <class T>
void AsyncScope::Spawn(Async<T> work, AsyncDone<T> done) {
  Spawn(AwaitAndCall(std::move(work), std::move(done)));
}

}  // namespace swarm

// SWARM_RETURN_IF_ERROR and SWARM_ASSIGN_OR_RETURN for coroutines. `expression` may have a
// co_await.
#define SWARM_CO_RETURN_IF_ERROR(expression)          \
  do {                                                \
    ::swarm::Status swarm_status_ = (expression);     \
    if (!swarm_status_.ok()) co_return swarm_status_; \
  } while (false)

// NOLINTBEGIN(bugprone-macro-parentheses): a declaration cannot stand in parentheses.
#define SWARM_CO_ASSIGN_OR_RETURN(declaration, expression)          \
  auto SWARM_STATUS_NAME_(swarm_result_, __LINE__) = (expression);  \
  if (!SWARM_STATUS_NAME_(swarm_result_, __LINE__).ok())            \
    co_return SWARM_STATUS_NAME_(swarm_result_, __LINE__).status(); \
  declaration = std::move(SWARM_STATUS_NAME_(swarm_result_, __LINE__)).value()
// NOLINTEND(bugprone-macro-parentheses)
