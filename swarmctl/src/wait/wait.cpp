#include "wait/wait.h"

#include <functional>
#include <utility>

#include "gotext/gotext.h"
#include "output/display.h"
#include "wait/failure_cause.h"
#include "wait/observer.h"
#include "wait/pacer.h"

namespace swarm::ctl {
namespace {

using namespace std::chrono_literals;

// The pause between looks where the manager reports changes by itself.
constexpr Duration kListenAgain = 50ms;

constexpr const char* kMostFailuresFlag = "max-failures";

// What is to become of the waiting after a look.
enum class Verdict : unsigned char { kGoOn, kDone };

// Looks again and again, and shows what it sees.
class Vigil {
 public:
  // `removed`: until nothing of the service is left.
  Vigil(Invocation& run, const pb::Service& service, bool removed)
      : run_(run),
        pacer_(run),
        observer_(run.client, run.environment.steady, service.id(), removed),
        name_(service.spec().annotations().name()),
        display_(name_, run.environment.columns ? run.environment.columns() : 0) {
    pacer_.Describe(name_, "");
  }

  // `judge`: what an observation means; it may end the waiting with an error.
  Status Keep(const std::function<Result<Verdict>(const Observation&)>& judge) {
    // From the first line on, an interrupt ends only the wait.
    SWARM_RETURN_IF_ERROR(pacer_.Begin());
    for (;;) {
      const SteadyTime began = Now();
      const auto seen = observer_.Look();
      if (seen.ok()) {
        pacer_.Answered();
        SWARM_ASSIGN_OR_RETURN(const Verdict verdict, judge(**seen));
        if (verdict == Verdict::kDone) return Status::Ok();
      } else {
        if (seen.status().code() == Code::kNotFound) return RemovedMeanwhile(name_);
        SWARM_RETURN_IF_ERROR(pacer_.Tolerate(seen.status()));
        Print(display_.Note(kNoManagerNote));
      }
      SWARM_RETURN_IF_ERROR(
          pacer_.Rest(observer_.listens() ? kListenAgain : kPollInterval, Now() - began));
    }
  }

  void Show(const Progress& progress) {
    pacer_.Describe(name_, StatusLine(progress));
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

  Invocation& run_;
  Pacer pacer_;
  Observer observer_;
  const std::string name_;
  Display display_;
};

// Waits for one service. The time between two calls counts if the same tasks still run after it.
class ServiceWait {
 public:
  ServiceWait(Invocation& run, const pb::Service& service, Aim aim, bool fresh)
      : run_(run), service_(service), tracker_({aim, MostFailures(run.flags), fresh}) {}

  Status Until(Stage goal) {
    if (tracker_.stage() == Stage::kSettled) return Status::Ok();
    Vigil vigil(run_, service_, false);
    bool shown = std::exchange(called_, true);
    return vigil.Keep([&](const Observation& seen) -> Result<Verdict> {
      tracker_.Advance(seen, vigil.Now(), run_.environment.now());
      // An earlier call has shown that it is complete.
      shown = shown && tracker_.stage() >= Stage::kReached;
      if (!shown) vigil.Show(tracker_.progress());
      if (!tracker_.failure().empty())
        return WithFailureCause(NotConverged(vigil.name(), tracker_.failure()), run_, seen);
      if (tracker_.stage() == Stage::kSettled) {
        if (!tracker_.note().empty()) vigil.Say(tracker_.note());
        vigil.Say("converged");
      }
      return tracker_.stage() >= goal ? Verdict::kDone : Verdict::kGoOn;
    });
  }

 private:
  Invocation& run_;
  const pb::Service& service_;
  Tracker tracker_;
  bool called_ = false;
};

}  // namespace

std::vector<FlagSpec> WaitFlags(bool by_default) {
  return {
      {"wait", 0, FlagKind::kBool, "",
       by_default ? "Wait for the result; this is the default, with a --timeout of 10 minutes"
                  : "Wait until the change is complete, and show the progress; see also --timeout",
       "Waiting"},
      {kMostFailuresFlag, 0, FlagKind::kUint, "5",
       "While waiting, fail after a task has failed this many times (0 = never)", "Waiting"}};
}

bool ShallWait(const Invocation& run) { return run.flags.Bool("wait"); }

std::uint64_t MostFailures(const Flags& flags) {
  constexpr std::uint64_t kDefault = 5;
  return flags.Given(kMostFailuresFlag) ? flags.Uint(kMostFailuresFlag) : kDefault;
}

Status AwaitService(Invocation& run, const pb::Service& service, Aim aim, bool fresh) {
  return ServiceWait(run, service, aim, fresh).Until(Stage::kSettled);
}

// One service is watched at a time, because a stack may have more than a manager allows streams.
Status AwaitServices(Invocation& run, const std::vector<pb::Service>& services) {
  std::vector<ServiceWait> waits;
  waits.reserve(services.size());
  for (const pb::Service& service : services) {
    run.Flush();
    waits.emplace_back(run, service, Aim::kSpec, /*fresh=*/false);
    if (services.size() > 1) SWARM_RETURN_IF_ERROR(waits.back().Until(Stage::kReached));
  }
  for (ServiceWait& wait : waits) SWARM_RETURN_IF_ERROR(wait.Until(Stage::kSettled));
  return Status::Ok();
}

Status AwaitRemoval(Invocation& run, const pb::Service& service) {
  Vigil vigil(run, service, true);
  return vigil.Keep([&vigil](const Observation& seen) -> Result<Verdict> {
    Progress progress;
    for (const TaskPtr& task : seen.tasks) {
      const bool lives = task->status.state <= pb::RUNNING && !task->node_id.empty();
      if (lives && !seen.IsOnDownNode(*task)) ++progress.leftover;
    }
    vigil.Show(progress);
    if (progress.leftover > 0) return Verdict::kGoOn;
    vigil.Say("removed");
    return Verdict::kDone;
  });
}

}  // namespace swarm::ctl
