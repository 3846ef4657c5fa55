#include "wait/rollout.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include <algorithm>
#include <cctype>
#include <chrono>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "manager/adapter.h"
#include "manager/releases.h"
#include "output/display.h"
#include "rollout/rollout.h"
#include "swarmd/v1/releases.calls.h"
#include "wait/failure_cause.h"
#include "wait/observer.h"
#include "wait/pacer.h"

namespace swarm::ctl {
namespace {

using ::swarmd::v1::RolloutEvent;
using ::swarmd::v1::RolloutProgress;

// The leader enforces the timeout. This extra time lets it report the outcome, even after an
// election.
constexpr Duration kTimeForOutcome = std::chrono::seconds(20);
constexpr Duration kProgressLineInterval = std::chrono::seconds(10);

class RolloutDisplay {
 public:
  // With `at_once`, output that is not a terminal gets each service's state at once, instead of
  // after kProgressLineInterval.
  RolloutDisplay(Invocation& run, std::string stack, bool at_once, bool terse)
      : run_(run),
        stack_(std::move(stack)),
        at_once_(at_once),
        terse_(terse),
        columns_(run.environment.columns ? run.environment.columns() : 0),
        block_("stack", columns_) {}
  ~RolloutDisplay() {
    for (auto& [id, failure] : other_failures_) run_.Complain(std::move(failure));
    for (Status& failure : failures_) run_.Complain(std::move(failure));
  }

  void Show(const RolloutProgress& progress) {
    for (const RolloutEvent& event : progress.events()) {
      // Show each event only once, because a new leader repeats its predecessor's events.
      const std::uint64_t release = event.kind() == RolloutEvent::FAILURE ? 0 : event.release();
      if (shown_.insert(absl::StrCat(release, " ", event.service(), " ", event.text())).second)
        Show(event);
    }
    constexpr int kMostLines = 10;
    std::vector<std::string> lines;
    for (const RolloutProgress::Waiting& waiting : progress.waiting()) {
      // The live display on a terminal has only one line per service, so print advice as a separate
      // log line.
      if (columns_ != 0 || ShouldPrintLine(waiting))
        Log(waiting.service(), columns_ == 0 ? waiting.log_line() : waiting.advice());
      if (lines.size() == kMostLines) continue;
      // Shorten the task names, which would repeat the service's name.
      const std::string task = "; " + waiting.service() + ".";
      lines.push_back(
          absl::StrCat(waiting.service(), ": ",
                       absl::StrReplaceAll(waiting.status_line(), {{task, "; task "}})));
    }
    if (progress.waiting_size() > kMostLines)
      lines.push_back(absl::StrCat("and ", progress.waiting_size() - kMostLines, " more services"));
    if (columns_ != 0) run_.err.AppendRaw(block_.Draw(lines));
    run_.Flush();
  }

  void ShowNoManager() {
    run_.err.AppendRaw(block_.Note(kNoManagerNote));
    run_.Flush();
  }

  // Removes and returns the last failure. The destructor prints the failures that remain.
  Status TakeLastFailure() {
    if (failures_.empty()) return {Code::kAborted, "the release has failed"};
    Status last = std::move(failures_.back());
    failures_.pop_back();
    return last;
  }
  // Forgets the failures so far, because a new leader may judge a service healthy that the former
  // leader considered failed.
  void DropFailures() {
    failures_.clear();
    other_failures_.clear();
  }

 private:
  // For output that is not a terminal: a new reason for waiting is printed at once, and other
  // progress at most once per kProgressLineInterval.
  bool ShouldPrintLine(const RolloutProgress::Waiting& waiting) {
    const SteadyTime now = run_.environment.steady();
    SteadyTime& last =
        logged_at_.try_emplace(waiting.service(), at_once_ ? now - kProgressLineInterval : now)
            .first->second;
    const std::string& line = waiting.log_line();
    std::string reason = line.substr(std::min(line.find(" ("), line.size()));
    if (reason.empty()) reason = waiting.advice();
    std::erase_if(reason, [](unsigned char c) { return std::isdigit(c) != 0; });
    const bool is_new = !reason.empty() && reasons_.insert(waiting.service() + reason).second;
    if (!is_new && now - last < kProgressLineInterval) return false;
    last = now;
    return true;
  }

  // Records a failure. At the first failure it also collects the logs of the stack's other failing
  // services, because the release ends there and will not report them.
  void AddFailure(const RolloutEvent& event) {
    const auto code = static_cast<Code>(event.code());
    if (failures_.empty() && (!event.service_id().empty() || code == Code::kDeadlineExceeded))
      other_failures_ = FailuresOfStack(run_, stack_, event.service_id());
    other_failures_.erase(event.service_id());
    failures_.push_back(WithCause(event));
  }

  void Show(const RolloutEvent& event) {
    EraseBlock();
    if (event.kind() == RolloutEvent::FAILURE) {
      AddFailure(event);
    } else if (event.kind() == RolloutEvent::WARNING) {
      run_.Warn(event.text());
    } else if (terse_) {
      if (event.text().ends_with(" removed")) run_.err += Escaped(event.text()) + "\n";
    } else if (!event.service().empty()) {
      Log(event.service(), event.text());
    } else {
      (event.kind() == RolloutEvent::CHANGE ? run_.out : run_.err) += Escaped(event.text()) + "\n";
    }
    run_.Flush();
  }

  Status WithCause(const RolloutEvent& event) {
    const Status failure(event.code() == 0 ? Code::kUnknown : static_cast<Code>(event.code()),
                         event.text());
    if (event.service_id().empty()) return failure;
    const auto all = ObserveAll(run_.client, {event.service_id()});
    return all.ok() && !all->empty() ? WithFailureCause(failure, run_, all->begin()->second)
                                     : failure;
  }

  void Log(const std::string& service, const std::string& text) {
    if (text.empty() || std::exchange(last_lines_[service], text) == text) return;
    EraseBlock();
    run_.err += Escaped(absl::StrCat(service, ": ", text)) + "\n";
  }

  void EraseBlock() {
    if (columns_ == 0) return;
    run_.err.AppendRaw(block_.Draw({}));
    run_.Flush();
  }

  Invocation& run_;
  const std::string stack_;
  const bool at_once_;
  const bool terse_;
  const int columns_;
  // On a terminal, shows the services that the command still waits for.
  Display block_;
  std::map<std::string, std::string> last_lines_;  // by service
  std::set<std::string> shown_;
  std::map<std::string, SteadyTime> logged_at_;  // by service
  std::set<std::string> reasons_;  // the reasons for waiting already printed to a pipe
  std::vector<Status> failures_;
  // The failures of services that the leader has not reported, by service ID.
  std::map<std::string, Status> other_failures_;
};

Status ObserveWatched(Invocation& run, rollout::Rollout& steps) {
  const std::vector<std::string> ids = steps.Watched();
  SWARM_ASSIGN_OR_RETURN(const auto all, ObserveAll(run.client, ids));
  for (const std::string& id : ids) {
    const auto seen = all.find(id);
    steps.Observe(id, seen == all.end() ? nullptr : &seen->second, run.environment.steady(),
                  run.environment.now());
  }
  return Status::Ok();
}

Result<RolloutProgress> NextProgress(Invocation& run, Pacer& pacer,
                                     const swarmd::v1::WatchReleaseRequest& request) {
  // The leader answers within a second. The remaining time allows for an election.
  constexpr Duration kAnswerTimeout = std::chrono::seconds(30);
  const SteadyTime end = run.environment.steady() + kAnswerTimeout;
  SWARM_ASSIGN_OR_RETURN(const auto answer,
                         run.client.Begin(swarmd::v1::Releases::kWatchRelease, request));
  do {
    SWARM_RETURN_IF_ERROR(pacer.Begin());
    if (run.environment.steady() > end)
      return Status(Code::kUnavailable, "the manager does not answer");
  } while (!answer->Wait(kPollInterval));
  const auto reply = answer->Take();
  if (rollout::IsUnanswered(reply.status()))
    return Status(Code::kUnavailable, reply.status().message(), reply.status().cause());
  const Status status =
      ExplainLack(run.client, swarmd::v1::Releases::kWatchRelease.path, reply.status());
  // A Docker Engine has won an election. The next swarmd leader resumes the release.
  if (IsLacking(status) && !request.id().empty())
    return Status(Code::kUnavailable, "the release is paused, because the leader cannot run it");
  SWARM_RETURN_IF_ERROR(status);
  return **reply;
}

}  // namespace

Status DriveRollout(Invocation& run, const std::string& stack,
                    const swarmd::v1::ReleasePlan& plan) {
  rollout::Rollout steps(plan);
  RolloutDisplay display(run, stack, false, plan.starts_as_compose());
  Pacer pacer(run);
  for (std::optional<Duration> poll_duration;;) {
    auto call = steps.NextCall(run.environment.steady());
    const RolloutProgress progress = steps.TakeProgress();
    display.Show(progress);
    if (steps.done() && steps.result().ok()) return Status::Ok();
    if (steps.done()) {
      // The events of a rollout carry no Status::cause, so take it from the result.
      const Status last = display.TakeLastFailure();
      return {last.code(), last.message(), steps.result().cause()};
    }
    if (call) {
      const Result<Payload> answer = run.client.Wait(call->method, std::move(call->request));
      steps.OnAnswer(answer, run.environment.steady());
      continue;
    }
    if (!progress.waiting().empty())
      pacer.Describe(progress.waiting(0).service(), progress.waiting(0).status_line());
    Status status = poll_duration ? pacer.Rest(kPollInterval, *poll_duration) : pacer.Begin();
    if (status.ok()) {
      const SteadyTime began = run.environment.steady();
      const Status polled = ObserveWatched(run, steps);
      poll_duration = run.environment.steady() - began;
      status = polled.ok() ? polled : pacer.Tolerate(polled);
      if (status.ok()) polled.ok() ? pacer.Answered() : display.ShowNoManager();
    }
    if (!status.ok())
      status.code() == Code::kDeadlineExceeded ? steps.TimeOut() : steps.Abort(status);
  }
}

Result<RolloutEnd> WatchRollout(Invocation& run, const std::string& stack, const std::string& id,
                                bool detach, bool terse) {
  swarmd::v1::WatchReleaseRequest request;
  request.set_stack(stack);
  request.set_id(id);
  RolloutDisplay display(run, stack, id.empty(), terse);
  Pacer pacer(run, "the release of stack");
  pacer.Describe(stack, "the leader runs it");
  const bool is_own = !id.empty();
  if (is_own) run.client.ExtendTimeout(kTimeForOutcome);
  for (std::uint64_t release = 0;;) {
    const auto progress = NextProgress(run, pacer, request);
    if (!progress.ok()) {
      SWARM_RETURN_IF_ERROR(pacer.Tolerate(progress.status()));
      display.ShowNoManager();
      SWARM_RETURN_IF_ERROR(pacer.Rest(kPollInterval, {}));
      continue;
    }
    pacer.Answered();
    // The rollback of --atomic has a timeout of its own.
    if (progress->release() > release && std::exchange(release, progress->release()) != 0 &&
        is_own) {
      run.client.RestartTimeout();
      run.client.ExtendTimeout(kTimeForOutcome);
    }
    display.Show(*progress);
    if (progress->done() && !progress->failed()) display.DropFailures();
    if (progress->done())
      return RolloutEnd{progress->failed() ? display.TakeLastFailure() : Status::Ok(),
                        progress->superseded()};
    if (detach && !progress->waiting().empty()) return RolloutEnd{.status = {}, .goes_on = true};
    request.set_id(progress->id());
    *request.mutable_cursor() = progress->cursor();
  }
}

}  // namespace swarm::ctl
