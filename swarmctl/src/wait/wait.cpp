#include "wait/wait.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "gotext/gotext.h"
#include "output/display.h"
#include "wait/observer.h"

namespace swarm::ctl {
namespace {

using namespace std::chrono_literals;

constexpr Duration kLookAgain = 200ms;
// The same where the manager reports changes by itself.
constexpr Duration kListenAgain = 50ms;
// A look at a large service takes long; the manager has other things to do than answering us.
constexpr int kRestPerLook = 4;
// A task that starts and falls over at once is not running.
constexpr Duration kSettle = 2s;
// The manager may be electing a leader, or be restarted.
constexpr Duration kMostSilence = 1min;
constexpr const char* kMostFailuresFlag = "max-failures";

// What is to become of the waiting after a look.
enum class Verdict : unsigned char { kGoOn, kDone };

// Looks again and again, and shows what it sees.
class Vigil {
 public:
  // `removed`: until nothing of the service is left.
  Vigil(Invocation& run, const pb::Service& service, bool removed)
      : run_(run),
        observer_(run.client, run.environment.steady, service.id(), removed),
        name_(service.spec().annotations().name()),
        display_(name_, run.environment.columns ? run.environment.columns() : 0) {}

  // `judge`: what an observation means; it may end the waiting with an error.
  Status Keep(const std::function<Result<Verdict>(const Observation&)>& judge) {
    // From the first line on, an interrupt ends only the wait.
    SWARM_RETURN_IF_ERROR(Pause(Duration::zero()));
    for (;;) {
      const SteadyTime began = Now();
      const auto seen = observer_.Look();
      if (seen.ok()) {
        silent_since_.reset();
        SWARM_ASSIGN_OR_RETURN(const Verdict verdict, judge(**seen));
        if (verdict == Verdict::kDone) return Status::Ok();
      } else {
        SWARM_RETURN_IF_ERROR(Endure(seen.status()));
      }
      SWARM_RETURN_IF_ERROR(Rest(Now() - began));
    }
  }

  void Show(const Progress& progress) {
    latest_ = ProgressText(progress);
    if (!progress.troubles.empty()) latest_ += "; " + progress.troubles.front();
    if (!progress.activities.empty()) latest_ += "; " + progress.activities.front();
    Print(display_.Show(progress));
  }

  void Say(const std::string& text) { Print(Escaped(name_ + ": " + text) + "\n"); }

  SteadyTime Now() const { return run_.environment.steady(); }
  const std::string& name() const { return name_; }

 private:
  void Print(const std::string& text) {
    run_.err.AppendRaw(text);
    run_.Flush();
  }

  // A manager that does not answer may come back; any other error ends the waiting.
  Status Endure(const Status& error) {
    if (TimeIsOver()) return Late();
    if (error.code() == Code::kNotFound) {
      return {Code::kAborted, "service " + name_ + " was removed while it was waited for"};
    }
    if (error.code() != Code::kUnavailable) return error;
    if (!silent_since_) silent_since_ = Now();
    if (Now() - *silent_since_ > kMostSilence) return error;
    Print(display_.Note("waiting for a manager to answer"));
    return Status::Ok();
  }

  Status Rest(Duration look_took) {
    const Duration least = observer_.listens() ? kListenAgain : kLookAgain;
    Duration rest = std::max(least, look_took * kRestPerLook);
    if (const auto left = run_.client.TimeLeft()) rest = std::min(rest, *left);
    return Pause(rest);
  }

  Status Pause(Duration duration) {
    if (!run_.environment.pause(duration)) {
      return {Code::kCancelled,
              "no longer waiting for service " + name_ + ", which goes on by itself: " + latest_};
    }
    return TimeIsOver() ? Late() : Status::Ok();
  }

  bool TimeIsOver() const {
    const auto left = run_.client.TimeLeft();
    return left && *left <= Duration(0);
  }

  Status Late() const {
    return {Code::kDeadlineExceeded,
            "service " + name_ + " is not there yet" + (latest_.empty() ? "" : ": " + latest_)};
  }

  Invocation& run_;
  Observer observer_;
  const std::string name_;
  Display display_;
  std::string latest_;  // for errors
  std::optional<SteadyTime> silent_since_;
};

// How long something has been so without a break.
class Since {
 public:
  Duration Update(bool so, SteadyTime now) {
    if (!so) start_.reset();
    if (so && !start_) start_ = now;
    return so ? Duration(now - *start_) : Duration(-1);
  }

 private:
  std::optional<SteadyTime> start_;
};

Status NotConverged(const std::string& name, const std::string& why) {
  return {Code::kAborted, "service " + name + " does not converge: " + why};
}

std::set<std::string> RunningTasks(const Observation& seen) {
  std::set<std::string> out;
  for (const pb::Task& task : seen.tasks) {
    if (task.status().state() == pb::RUNNING) out.insert(task.id());
  }
  return out;
}

std::uint64_t MostFailures(const Flags& flags) {
  constexpr std::uint64_t kDefault = 5;
  return flags.Given(kMostFailuresFlag) ? flags.Uint(kMostFailuresFlag) : kDefault;
}

enum class Goal : unsigned char {
  kReached,  // the service is complete at this moment
  kSettled,  // it has stayed so for kSettle
};

// Waits for one service. The time between two calls counts if the same tasks still run after it.
class ServiceWait {
 public:
  ServiceWait(Invocation& run, const pb::Service& service, Aim aim, bool fresh)
      : run_(run), service_(service), judge_(aim, MostFailures(run.flags), fresh) {}

  Status Until(Goal goal) {
    if (settled_) return Status::Ok();
    Vigil vigil(run_, service_, false);
    Since stuck;
    bool shown = std::exchange(called_, true);
    return vigil.Keep([&](const Observation& seen) -> Result<Verdict> {
      const Progress progress = judge_.Assess(seen);
      // An earlier call has shown that it is complete.
      shown = shown && progress.reached;
      if (!shown) vigil.Show(progress);
      if (!progress.failed.empty()) return NotConverged(vigil.name(), progress.failed);
      if (stuck.Update(!progress.stuck.empty(), vigil.Now()) >= kSettle) {
        return NotConverged(vigil.name(), progress.stuck);
      }
      auto running = progress.reached ? RunningTasks(seen) : std::set<std::string>();
      if (running != running_) reached_ = {};
      running_ = std::move(running);
      const Duration held = reached_.Update(progress.reached, vigil.Now());
      if (!progress.reached) return Verdict::kGoOn;
      settled_ = progress.sure || held >= kSettle;
      if (settled_ && !progress.note.empty()) vigil.Say(progress.note);
      if (settled_) vigil.Say("converged");
      return settled_ || goal == Goal::kReached ? Verdict::kDone : Verdict::kGoOn;
    });
  }

 private:
  Invocation& run_;
  const pb::Service& service_;
  Judge judge_;
  Since reached_;
  std::set<std::string> running_;  // ids of the tasks with which it is complete
  bool called_ = false;
  bool settled_ = false;
};

}  // namespace

std::vector<FlagSpec> WaitFlags() {
  return {
      {"wait", 0, FlagKind::kBool, "",
       "Wait until the change is complete, and show the progress; see also --timeout", "Waiting"},
      {kMostFailuresFlag, 0, FlagKind::kUint, "5",
       "With --wait, give up after a task has failed this many times (0 = never)", "Waiting"}};
}

bool ShallWait(const Invocation& run) { return run.flags.Bool("wait"); }

Status AwaitService(Invocation& run, const pb::Service& service, Aim aim, bool fresh) {
  return ServiceWait(run, service, aim, fresh).Until(Goal::kSettled);
}

// One service is watched at a time, because a stack may have more than a manager allows streams.
Status AwaitServices(Invocation& run, const std::vector<AwaitedService>& services) {
  std::vector<ServiceWait> waits;
  waits.reserve(services.size());
  for (const auto& [service, fresh] : services) {
    run.Flush();
    waits.emplace_back(run, service, Aim::kSpec, fresh);
    if (services.size() > 1) SWARM_RETURN_IF_ERROR(waits.back().Until(Goal::kReached));
  }
  for (ServiceWait& wait : waits) SWARM_RETURN_IF_ERROR(wait.Until(Goal::kSettled));
  return Status::Ok();
}

Status AwaitRemoval(Invocation& run, const pb::Service& service) {
  Vigil vigil(run, service, true);
  return vigil.Keep([&vigil](const Observation& seen) -> Result<Verdict> {
    Progress progress;
    for (const pb::Task& task : seen.tasks) {
      const bool lives = task.status().state() <= pb::RUNNING && !task.node_id().empty();
      if (lives && !seen.down_nodes.contains(task.node_id())) ++progress.leftover;
    }
    vigil.Show(progress);
    if (progress.leftover > 0) return Verdict::kGoOn;
    vigil.Say("removed");
    return Verdict::kDone;
  });
}

}  // namespace swarm::ctl
