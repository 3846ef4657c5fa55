// swarmctl top.
#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "cli/command.h"
#include "manager/feed.h"
#include "monitoring/board.h"
#include "monitoring/usage.h"
#include "output/listing.h"

namespace swarm::ctl {
namespace {

using namespace std::chrono_literals;

constexpr Duration kRedrawInterval = 500ms;
// Where all objects have to be asked for each time.
constexpr Duration kPollInterval = 2s;
// A look at a large cluster takes long; the manager has other things to do than answering us.
constexpr int kRestPerLook = 4;
// Figures are unknown if the leader has not renewed them within this time.
constexpr Duration kUsagePatience = 10s;

// Gives the board the newest usage, as often as nodes report it. The keys must work while the
// leader is silent, so it does not block as other calls do.
class UsagePoller {
 public:
  UsagePoller(Invocation& run, Board& board) : run_(run), board_(board) {}

  void Poll(Duration patience) {
    const SteadyTime now = run_.environment.steady();
    if (!answer_ && now >= next_) Ask(now);
    if (!answer_) return;
    if (!answer_->Wait(patience)) {
      if (now - asked_ > kUsagePatience) Show(nullptr);
      return;
    }
    const Result<Payload> reply = std::exchange(answer_, nullptr)->Take();
    if (!reply.ok()) return Show(nullptr);
    const auto usage = reply->As<::swarmd::v1::GetUsageResponse>();
    Show(usage.ok() ? usage->get() : nullptr);
  }

 private:
  void Ask(SteadyTime now) {
    ::swarmd::v1::GetUsageRequest all;
    all.set_nodes(true);
    all.set_services(true);
    all.set_tasks(true);
    asked_ = now;
    next_ = now + kPollInterval;
    const auto begun = run_.client.Begin(kGetUsage, Payload::Of(std::move(all)));
    if (begun.ok()) answer_ = *begun;
  }

  // Null: all figures are unknown.
  void Show(const ::swarmd::v1::GetUsageResponse* usage) {
    if (usage == nullptr) {
      if (shown_) board_.SetUsage({});
      return;
    }
    board_.SetUsage(*usage);
    shown_ = true;
    const std::chrono::milliseconds interval(usage->interval_milliseconds());
    next_ = asked_ + std::max<Duration>(interval / 2, kPollInterval);
  }

  Invocation& run_;
  Board& board_;
  std::shared_ptr<Mailbox<Result<Payload>>> answer_;  // while a call is under way
  SteadyTime asked_;
  SteadyTime next_ = SteadyTime::min();
  bool shown_ = false;
};

Status Top(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("top"));
  const auto steady = [&run] { return run.environment.steady(); };
  Feed feed(run.client, {{"node", "service", "task"}, true, false}, run.environment.now);
  Board board;
  SteadyTime began = steady();
  SWARM_ASSIGN_OR_RETURN(const Feed::News first, feed.Take());
  board.Apply(first);
  UsagePoller usage(run, board);
  usage.Poll(kUsagePatience);
  const auto screen = run.environment.full_screen ? run.environment.full_screen() : nullptr;
  if (!screen) {
    run.out += board.Listing(run.Width(), run.now);
    return Status::Ok();
  }
  const auto rest = [&] {
    return std::max<Duration>(feed.listens() ? kRedrawInterval : kPollInterval,
                              (steady() - began) * kRestPerLook);
  };
  SteadyTime next = steady() + rest();
  std::string note;
  for (;;) {
    screen->Draw(board.Lines(screen->size(), run.environment.now(), note));
    const auto keys = screen->Keys(std::max<Duration>(next - steady(), Duration(0)));
    if (!keys || !board.Type(*keys)) return Status::Ok();
    if (steady() < next) continue;
    began = steady();
    const auto news = feed.Take();
    if (news.ok()) {
      board.Apply(*news);
      usage.Poll(Duration(0));
    } else if (news.status().code() != Code::kUnavailable) {
      return news.status();
    }
    // What was known last stays on the screen.
    note = news.ok() ? "" : "no manager answers; this is how it was";
    next = steady() + rest();
  }
}

constexpr const char* kAboutTop =
    "Keys: Tab or 1, 2 and 3 switch between nodes, services and tasks; s sorts by the next "
    "column,\n"
    "and r the other way round; a shows ended tasks too; arrows, Page Up and Page Down scroll; q\n"
    "quits. If the output is no terminal, it prints everything once.\n"
    "CPU and memory are those of `stats`. They are left out if the leader collects none.";

}  // namespace

Command TopCommand() {
  return {"top",
          {},
          "",
          "Watch nodes, services and tasks on the whole screen",
          {WholeTextFlag()},
          {},
          Top,
          Completes::kNothing,
          kAboutTop};
}

}  // namespace swarm::ctl
