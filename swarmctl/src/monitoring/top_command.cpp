// swarmctl top. This file fetches the data, and the "board" (board.h) holds and draws it.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <utility>

#include "cli/command.h"
#include "cli/registration.h"
#include "manager/adapter.h"
#include "manager/feed.h"
#include "monitoring/board.h"
#include "monitoring/usage.h"
#include "output/listing.h"
#include "storage/local_volumes.h"
#include "swarmd/v1/local_volumes.calls.h"
#include "swarmd/v1/problems.calls.h"
#include "swarmd/v1/task_lists.calls.h"
#include "swarmd/v1/usage.calls.h"
#include "tasks/service_reports.h"

namespace swarm::ctl {
namespace {

using namespace std::chrono_literals;

constexpr Duration kRedrawInterval = 500ms;
// The poll interval for a manager that does not support Watch.
constexpr Duration kPollInterval = 2s;
// Polling a large cluster is expensive for the manager, so pause this many times as long as a poll
// took.
constexpr int kPauseToPollRatio = 4;
// Usage figures are shown as unknown if the leader has not answered within this time.
constexpr Duration kUsageTimeout = 10s;
// How often to ask for the leader's notices about volumes. The interval is long because the leader
// has to read the services' tasks for each request.
constexpr Duration kNoticesInterval = 10s;

// Above this number of tasks, the board shows the leader's counts and a sample instead of all
// tasks.
constexpr std::size_t kMostFollowedTasks = 5000;
constexpr std::uint32_t kSampleSize = 2000;

// Gives the board its nodes, services and tasks. After the start it never blocks on a summary (the
// leader's task counts, with a sample of tasks), because the keys must work while the leader is
// unreachable.
class BoardSource {
 public:
  BoardSource(Invocation& run, Board& board) : run_(run), board_(board) {}

  Status Begin() {
    const auto summary = run_.client.Call(swarmd::v1::TaskLists::kGetTaskSummary, SummaryRequest());
    has_summaries_ = !IsLacking(summary.status());
    if (has_summaries_ && !summary.ok()) return summary.status();
    std::uint64_t tasks = 0;
    if (summary.ok()) {
      for (const auto& service : summary->services()) tasks += service.tasks();
    }
    Follow(tasks > kMostFollowedTasks);
    SWARM_RETURN_IF_ERROR(Update());
    return answer_ ? TakeSummary() : failure_;
  }

  Status Update() {
    if (has_summaries_ && !uses_sample_ && board_.tasks().size() > kMostFollowedTasks) Follow(true);
    SWARM_ASSIGN_OR_RETURN(const Feed::News news, feed_->Take());
    board_.Apply(news);
    if (!uses_sample_) return Status::Ok();
    if (!answer_ && (news.anew || run_.environment.steady() >= next_call_at_)) {
      SWARM_RETURN_IF_ERROR(AskForSummary());
    }
    // After a reset the board has no counts, so wait briefly for the summary.
    const Duration max_wait = news.anew ? kRedrawInterval : Duration(0);
    return answer_ && answer_->Wait(max_wait) ? TakeSummary() : failure_;
  }

  bool listens() const { return feed_->listens(); }
  bool uses_sample() const { return uses_sample_; }

 private:
  using SummaryRequest = ::swarmd::v1::GetTaskSummaryRequest;
  using Summary = ::swarmd::v1::GetTaskSummaryResponse;

  void Follow(bool uses_sample) {
    uses_sample_ = uses_sample;
    Feed::Options options{{"node", "service"}, true, false};
    if (!uses_sample) options.kinds.emplace_back("task");
    feed_ = std::make_unique<Feed>(run_.client, std::move(options), run_.environment.now);
  }

  Status AskForSummary() {
    SummaryRequest request;
    // List the services in the request. Otherwise tasks of services that the grant cannot see would
    // use up part of the sample.
    for (const auto& [id, service] : board_.services()) request.add_service_ids(id);
    request.set_nodes(true);
    request.set_verdicts(true);
    request.set_sample_size(kSampleSize);
    next_call_at_ = run_.environment.steady() + kPollInterval;
    SWARM_ASSIGN_OR_RETURN(
        answer_, run_.client.Begin(swarmd::v1::TaskLists::kGetTaskSummary, std::move(request)));
    return Status::Ok();
  }

  Status TakeSummary() {
    const auto reply = std::exchange(answer_, nullptr)->Take();
    // A Docker Engine leads now.
    if (IsLacking(reply.status())) {
      has_summaries_ = false;
      Follow(false);
      return Status::Ok();
    }
    failure_ = reply.status();
    if (!reply.ok()) return failure_;
    board_.SetSummary(**reply);
    return Status::Ok();
  }

  Invocation& run_;
  Board& board_;
  std::unique_ptr<Feed> feed_;
  bool has_summaries_ = false;
  bool uses_sample_ = false;
  ReplyBox<Summary> answer_;  // null unless a call is pending
  Status failure_;            // the error of the last call
  SteadyTime next_call_at_ = SteadyTime::min();
};

// Gives the board the newest usage, as often as nodes report it. It does not block, because the
// keys must work while the leader is unreachable.
class UsagePoller {
 public:
  UsagePoller(Invocation& run, Board& board, const BoardSource& source)
      : run_(run), board_(board), source_(source) {}

  void Poll(Duration max_wait) {
    const SteadyTime now = run_.environment.steady();
    if (!answer_ && now >= next_call_at_) Ask(now);
    if (!answer_) return;
    if (!answer_->Wait(max_wait)) {
      if (now - asked_at_ > kUsageTimeout) Show(nullptr);
      return;
    }
    const auto reply = std::exchange(answer_, nullptr)->Take();
    Show(reply.ok() ? reply->get() : nullptr);
  }

 private:
  void Ask(SteadyTime now) {
    ::swarmd::v1::GetUsageRequest all;
    all.set_nodes(true);
    all.set_services(true);
    if (source_.uses_sample()) {
      for (const auto& [id, task] : board_.tasks()) all.add_task_ids(id);
    }
    all.set_tasks(!source_.uses_sample() || !all.task_ids().empty());
    asked_at_ = now;
    next_call_at_ = now + kPollInterval;
    const auto begun = run_.client.Begin(swarmd::v1::Usage::kGetUsage, std::move(all));
    if (begun.ok()) answer_ = *begun;
  }

  // If `usage` is null, all figures are shown as unknown.
  void Show(const ::swarmd::v1::GetUsageResponse* usage) {
    if (usage == nullptr) {
      if (has_shown_usage_) board_.SetUsage({});
      return;
    }
    board_.SetUsage(*usage);
    has_shown_usage_ = true;
    const std::chrono::milliseconds interval(usage->interval_milliseconds());
    next_call_at_ = asked_at_ + std::max<Duration>(interval / 2, kPollInterval);
  }

  Invocation& run_;
  Board& board_;
  const BoardSource& source_;
  ReplyBox<::swarmd::v1::GetUsageResponse> answer_;  // null unless a call is pending
  SteadyTime asked_at_;
  SteadyTime next_call_at_ = SteadyTime::min();
  bool has_shown_usage_ = false;
};

// Repeats a call at an interval, without blocking.
template <class Request, class Response>
class RepeatedCall {
 public:
  RepeatedCall(Invocation& run, UnaryMethod<Request, Response> method, Duration interval)
      : run_(run), method_(method), interval_(interval) {}

  // Returns the response once it has arrived, else nullopt. The response is empty if the call fails
  // or `request` returns nullopt.
  std::optional<Response> Poll(Duration max_wait, Function<std::optional<Request>()> request) {
    if (!answer_ && run_.environment.steady() >= next_call_at_) {
      next_call_at_ = run_.environment.steady() + interval_;
      std::optional<Request> message = request();
      if (!message) return Response();
      const auto begun = run_.client.Begin(method_, *std::move(message));
      if (begun.ok()) answer_ = *begun;
    }
    if (!answer_ || !answer_->Wait(max_wait)) return std::nullopt;
    const auto reply = std::exchange(answer_, nullptr)->Take();
    return reply.ok() ? **reply : Response();
  }

 private:
  Invocation& run_;
  const UnaryMethod<Request, Response> method_;
  const Duration interval_;
  ReplyBox<Response> answer_;  // null unless a call is pending
  SteadyTime next_call_at_ = SteadyTime::min();
};

// Gives the board the leader's notices about volumes, because missing data makes a service
// degraded.
void PollNotices(auto& call, Board& board, Duration max_wait) {
  const auto notices = call.Poll(max_wait, [&board] {
    ::swarmd::v1::ListVolumeNoticesRequest request;
    for (const auto& [id, service] : board.services()) {
      if (MountsLocalVolume(service.spec().task())) request.add_service_ids(id);
    }
    // Skip the call, because a request without service IDs would ask for all services.
    return request.service_ids().empty() ? std::nullopt : std::optional(std::move(request));
  });
  if (notices) board.SetNotices(*notices);
}

void PollProblems(auto& call, Board& board, Duration max_wait) {
  const auto list =
      call.Poll(max_wait, [] { return std::optional(::swarmd::v1::ListProblemsRequest()); });
  if (list) board.SetProblems(*list);
}

Status Top(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("top"));
  const auto steady = [&run] { return run.environment.steady(); };
  Board board;
  BoardSource source(run, board);
  SteadyTime began = steady();
  SWARM_RETURN_IF_ERROR(source.Begin());
  UsagePoller usage(run, board, source);
  usage.Poll(kUsageTimeout);
  RepeatedCall notices(run, swarmd::v1::LocalVolumes::kListVolumeNotices, kNoticesInterval);
  PollNotices(notices, board, kPollInterval);
  const auto screen = run.environment.full_screen ? run.environment.full_screen() : nullptr;
  if (!screen) {
    run.out += board.Listing(run.Width(), run.now);
    return Status::Ok();
  }
  RepeatedCall problems(run, swarmd::v1::Problems::kListProblems, kPollInterval);
  PollProblems(problems, board, kPollInterval);
  const auto poll_pause = [&] {
    return std::max<Duration>(source.listens() ? kRedrawInterval : kPollInterval,
                              (steady() - began) * kPauseToPollRatio);
  };
  SteadyTime next = steady() + poll_pause();
  std::string note;
  for (;;) {
    screen->Draw(board.Lines(screen->size(), run.environment.now(), note));
    const auto keys = screen->Keys(std::max<Duration>(next - steady(), Duration(0)));
    if (!keys || !board.Type(*keys)) return Status::Ok();
    if (steady() < next) continue;
    began = steady();
    const Status updated = source.Update();
    if (updated.ok()) {
      usage.Poll(Duration(0));
      PollNotices(notices, board, Duration(0));
      PollProblems(problems, board, Duration(0));
    } else if (updated.code() != Code::kUnavailable) {
      return updated;
    }
    // The last known state stays on the screen.
    note = updated.ok() ? "" : "no manager answers; showing the last known state";
    next = steady() + poll_pause();
  }
}

constexpr const char* kAboutTop =
    "Keys: Tab or 1, 2 and 3 switch between nodes, services and tasks; s sorts by the next "
    "column;\n"
    "r reverses the order; a also shows stopped tasks; the arrows, Page Up and Page Down scroll;\n"
    "q quits. If the output is not a terminal, the command prints everything once.\n"
    "With more than 5,000 tasks, it lists a sample that includes a failing replica of each "
    "failing\n"
    "service. The counts still cover all tasks.\n"
    "CPU and memory are the figures of `swarmctl stats`, and are left out if the leader collects "
    "none.";

Command TopCommand() {
  return {"top",
          {},
          "",
          "Show a live, full-screen view of nodes, services and tasks",
          {WholeTextFlag()},
          {},
          Top,
          Completes::kNothing,
          kAboutTop};
}

const RegisteredCommand kTopCommand(TopCommand);

}  // namespace
}  // namespace swarm::ctl
