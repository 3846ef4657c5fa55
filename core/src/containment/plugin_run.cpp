#include "containment/plugin_run.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <fstream>
#include <optional>
#include <sstream>
#include <utility>

#include "containment/contain.h"
#include "containment/crash_report.h"
#include "runtime/production.h"

namespace swarm::containment {
namespace {

constexpr Duration kWaitSlice = std::chrono::milliseconds(100);
constexpr int kLowestPriority = 19;
// The time that the store and the scheduler wait for a plugin is summed, and the sum decays every
// second. The plugin fails if the sum exceeds the limit, so it can take at most a fifth of their
// time.
constexpr Duration kMaxRecentWaitTime = std::chrono::seconds(5);
constexpr Duration kWaitDecayPerSecond = std::chrono::milliseconds(200);
// Timeouts are this many times as long while no thread of the plugin is in a callback.
constexpr int kIdleTimeoutFactor = 6;

// Returns the CPU time of a thread if it is running or runnable.
std::optional<Duration> CpuTimeIfRunnable(pid_t thread) {
  std::string line;
  std::getline(std::ifstream("/proc/self/task/" + std::to_string(thread) + "/stat"), line);
  std::istringstream fields(line.substr(line.rfind(')') + 1));
  std::string field;
  if (!(fields >> field) || field != "R") return std::nullopt;
  constexpr int kFieldsBeforeTimes = 10;
  for (int i = 0; i < kFieldsBeforeTimes; ++i) fields >> field;
  std::int64_t user = 0;
  std::int64_t system = 0;
  fields >> user >> system;
  return (user + system) * Duration(std::chrono::seconds(1)) / sysconf(_SC_CLK_TCK);
}

}  // namespace

// Tracks whether one of the plugin's loops is inside a callback, and for how long.
struct PluginRun::Activity {
  std::string name;
  bool may_block = false;
  bool is_lane = false;
  std::atomic<pid_t> thread = 0;
  // Incremented before and after each callback, so it is odd while a callback runs.
  std::atomic<std::uint64_t> steps = 0;
  // Only CountBlockedSeconds uses these.
  std::uint64_t last_steps = 0;
  int blocked_seconds = 0;

  bool busy() const { return steps % 2 == 1; }
};

class PluginRun::WatchedLoop final : public Loop {
 public:
  WatchedLoop(std::shared_ptr<PluginRun> run, std::string_view name, LoopKind kind)
      : run_(std::move(run)),
        loop_(run_->host_.NewLoop(name, kind == LoopKind::kShared ? LoopKind::kBlocking : kind)) {
    activity_->name = name;
    activity_->may_block = kind != LoopKind::kShared;
    const std::lock_guard lock(run_->mutex_);
    std::erase_if(run_->activities_, [](const auto& one) { return one.expired(); });
    run_->activities_.push_back(activity_);
  }

  void Post(Function<void()> fn) noexcept override { loop_->Post(Watched(std::move(fn))); }
  std::unique_ptr<Timer> After(Duration delay, Function<void()> fn) noexcept override {
    return loop_->After(delay, Watched(std::move(fn)));
  }
  bool InLoop() const noexcept override { return loop_->InLoop(); }
  void Stop() noexcept override { loop_->Stop(); }
  const std::shared_ptr<Activity>& activity() const { return activity_; }

 private:
  Function<void()> Watched(Function<void()> fn) {
    return [this, fn = std::move(fn)]() mutable {
      if (run_->is_abandoned_ && !activity_->is_lane) return;
      PrepareThreadForCrashes();
      if (activity_->thread == 0) activity_->thread = gettid();
      ++activity_->steps;
      run_->Call(fn);
      ++activity_->steps;
    };
  }

  const std::shared_ptr<PluginRun> run_;
  const std::shared_ptr<Activity> activity_ = std::make_shared<Activity>();
  const std::unique_ptr<Loop> loop_;  // last, so that it stops first
};

struct PluginRun::Waiter {
  enum class State : std::uint8_t { kWaiting, kDone, kFailed, kTimedOut };

  // Sets the outcome unless there already is an outcome, and returns the state that applies.
  State End(State outcome) {
    const std::lock_guard lock(mutex);
    if (state == State::kWaiting) state = outcome;
    changed.notify_all();
    return state;
  }

  std::mutex mutex;
  std::condition_variable changed;
  State state = State::kWaiting;
};

PluginRun::PluginRun(const char* plugin, Runtime& host, Done on_failure)
    : plugin_(plugin), host_(host), on_failure_(std::move(on_failure)) {}

std::shared_ptr<PluginRun> PluginRun::Make(const char* plugin, Runtime& host, Done on_failure) {
  auto run = std::make_shared<PluginRun>(plugin, host, std::move(on_failure));
  for (const Lane lane : {Lane::kCalls, Lane::kCallbacks}) {
    auto loop = std::make_unique<WatchedLoop>(
        run, std::string(plugin) + (lane == Lane::kCalls ? "-calls" : "-callbacks"),
        LoopKind::kShared);
    loop->activity()->is_lane = true;
    run->lane_activities_.at(static_cast<std::size_t>(lane)) = loop->activity();
    run->lanes_.at(static_cast<std::size_t>(lane)) = std::move(loop);
  }
  return run;
}

std::unique_ptr<Loop> PluginRun::NewLoop(std::string_view name, LoopKind kind) noexcept {
  return std::make_unique<WatchedLoop>(shared_from_this(), name, kind);
}

bool PluginRun::Call(Function<void()>& fn) {
  const std::optional<std::string> exception = Contain(plugin_, [&fn] { fn(); });
  if (exception) Fail("has thrown " + *exception);
  return !exception;
}

void PluginRun::Post(Lane lane, Function<void()> fn) {
  const std::lock_guard lock(mutex_);
  if (const auto& loop = lanes_.at(static_cast<std::size_t>(lane))) loop->Post(std::move(fn));
}

// A busy machine must not make a plugin look blocked. So time counts only while the plugin's thread
// sleeps or uses the CPU, and a pause of the whole process counts as only one kWaitSlice.
Duration PluginRun::Await(Lane lane, Duration limit, Waiter& waiter, bool had_failed) {
  const Activity& activity = *lane_activities_.at(static_cast<std::size_t>(lane));
  const auto has_ended = [&waiter] { return waiter.state != Waiter::State::kWaiting; };
  std::optional<Duration> cpu_before;
  Duration spent{};
  while (spent < limit) {
    {
      std::unique_lock lock(waiter.mutex);
      if (waiter.changed.wait_for(lock, kWaitSlice, has_ended)) break;
    }
    if (!had_failed && !failure().empty()) break;
    // This thread may be the only one for the shared loops, which run consensus. Make sure that
    // another thread can run them while this one waits.
    EnsureIdleThread(host_);
    if (activity.thread == 0) continue;  // the lane's thread has not had the CPU yet
    const std::optional<Duration> cpu = CpuTimeIfRunnable(activity.thread);
    const bool is_idle = std::ranges::none_of(
        Activities(), [](const auto& one) { return one->busy() && !one->may_block; });
    spent +=
        cpu ? *cpu - cpu_before.value_or(*cpu) : kWaitSlice / (is_idle ? kIdleTimeoutFactor : 1);
    cpu_before = cpu;
  }
  return spent;
}

bool PluginRun::Wait(Lane lane, Duration limit, Function<void(Done)> step) {
  // Keep waiting even if the run had already failed, because a failed instance must still be
  // stopped.
  const bool had_failed = !failure().empty();
  const auto waiter = std::make_shared<Waiter>();
  Post(lane, [this, waiter, step = std::move(step)]() mutable {
    Function<void()> call = [&] { step([waiter] { waiter->End(Waiter::State::kDone); }); };
    if (!Call(call)) waiter->End(Waiter::State::kFailed);
  });
  Await(lane, limit, *waiter, had_failed);
  return waiter->End(Waiter::State::kTimedOut) == Waiter::State::kDone;
}

Status PluginRun::Ask(Lane lane, Duration limit, Function<void()> fn) {
  SWARM_RETURN_IF_ERROR(Health());
  // Avoid waiting for our own thread: a transaction of the plugin may call the plugin's own
  // admission.
  if (lane_activities_.at(static_cast<std::size_t>(lane))->thread == gettid())
    return Call(fn) ? Status::Ok() : Health();
  const auto waiter = std::make_shared<Waiter>();
  // Only the callers on this lane (the store and the scheduler) hold up other work while they wait.
  const bool blocks_other_work = lane == Lane::kCallbacks;
  Post(lane, [this, waiter, blocks_other_work, fn = std::move(fn)]() mutable {
    const bool returned = Health().ok() && Call(fn);
    const auto outcome = returned ? Waiter::State::kDone : Waiter::State::kFailed;
    if (waiter->End(outcome) == Waiter::State::kTimedOut && blocks_other_work) --overdue_;
  });
  const Duration waited = Await(lane, limit, *waiter, false);
  const Waiter::State outcome = waiter->End(Waiter::State::kTimedOut);
  if (blocks_other_work && outcome == Waiter::State::kTimedOut) ++overdue_;
  if (blocks_other_work) recent_waits_ += waited.count();
  if (Duration(recent_waits_.load()) > kMaxRecentWaitTime)
    Fail("is too slow in its transactions, admission or placement");
  if (outcome == Waiter::State::kDone) return Status::Ok();
  const Status health = Health();
  if (!health.ok()) return health;
  return {Code::kUnavailable, "the plugin " + std::string(plugin_) + " did not answer in time"};
}

void PluginRun::Fail(std::string why) {
  const std::lock_guard lock(mutex_);
  if (!failure_.empty()) return;
  failure_ = std::move(why);
  if (on_failure_) on_failure_();
}

void PluginRun::Detach() {
  const std::lock_guard lock(mutex_);
  on_failure_ = nullptr;
}

std::string PluginRun::failure() const {
  const std::lock_guard lock(mutex_);
  return failure_;
}

Status PluginRun::Health() const {
  std::string why = failure();
  if (why.empty() && is_blocked()) why = "is blocked";
  if (why.empty()) return Status::Ok();
  return {Code::kFailedPrecondition, "the plugin " + std::string(plugin_) + " " + why};
}

void PluginRun::AddWaiting(std::weak_ptr<WaitingCall> call) {
  const std::lock_guard lock(mutex_);
  if (waiting_.size() == waiting_.capacity())
    std::erase_if(waiting_, [](const auto& one) { return one.expired(); });
  waiting_.push_back(std::move(call));
}

void PluginRun::RefuseWaiting(const Status& why) {
  std::unique_lock lock(mutex_);
  const auto waiting = std::exchange(waiting_, {});
  lock.unlock();
  for (const auto& weak : waiting) {
    if (const auto call = weak.lock()) call->Refuse(why);
  }
}

std::vector<std::shared_ptr<PluginRun::Activity>> PluginRun::Activities() const {
  std::vector<std::shared_ptr<Activity>> out;
  const std::lock_guard lock(mutex_);
  for (const auto& weak : activities_) {
    if (auto activity = weak.lock()) out.push_back(std::move(activity));
  }
  return out;
}

int PluginRun::CountBlockedSeconds(std::string* where) {
  recent_waits_ -= std::min(recent_waits_.load(), kWaitDecayPerSecond.count());
  int longest = 0;
  for (const auto& activity : Activities()) {
    const std::uint64_t steps = activity->steps;
    const bool stayed = std::exchange(activity->last_steps, steps) == steps && activity->busy();
    activity->blocked_seconds = stayed && !activity->may_block ? activity->blocked_seconds + 1 : 0;
    if (activity->blocked_seconds <= longest) continue;
    longest = activity->blocked_seconds;
    *where = activity->name;
  }
  is_blocked_ = longest >= kBlockedAfterSeconds;
  return longest;
}

bool PluginRun::IsBusy() const { return std::ranges::any_of(Activities(), &Activity::busy); }

void PluginRun::Abandon() {
  is_abandoned_ = true;
  for (const auto& activity : Activities()) {
    if (activity->busy())
      setpriority(PRIO_PROCESS, static_cast<id_t>(activity->thread.load()), kLowestPriority);
  }
}

void PluginRun::Close() {
  decltype(lanes_) lanes;
  const std::lock_guard lock(mutex_);
  lanes.swap(lanes_);
}

}  // namespace swarm::containment
