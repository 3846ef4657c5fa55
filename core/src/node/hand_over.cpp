#include "node/hand_over.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace swarm::node {
namespace {

constexpr Duration kHandOverPoll = std::chrono::milliseconds(2);
// The timeouts of the three waits: for this leader to answer the calls in progress, for the next
// leader to take over, and for the remaining calls to end.
constexpr Duration kAnswersLimit = std::chrono::seconds(5);
constexpr Duration kTransferLimit = std::chrono::seconds(3);
constexpr Duration kDrainLimit = std::chrono::seconds(2);
// One request of a client may take several calls. So new calls are refused only after a pause of
// kQuietPause between calls, or after kQuietLimit.
constexpr Duration kQuietPause = std::chrono::milliseconds(20);
constexpr Duration kQuietLimit = std::chrono::milliseconds(250);

}  // namespace

HandOver::HandOver(Loop& loop, const Clock& clock, Logger logger, rpc::Forwarder& calls,
                   Consensus& consensus)
    : loop_(loop),
      clock_(clock),
      logger_(std::move(logger)),
      calls_(calls),
      consensus_(consensus) {}

void HandOver::GiveUpLeadership(Function<void()> done) {
  if (!consensus_.Leader().self || !CanReachOtherManager()) return done();
  logger_.Info("handing leadership over");
  // Finish all writes first: a write that is uncommitted when leadership moves has an unknown
  // outcome.
  calls_.SetStage(rpc::Stage::kLeaving);
  Await([this] { return !calls_.answering(); }, clock_.SteadyNow() + kAnswersLimit,
        [this, done = std::move(done)]() mutable { Transfer(std::move(done)); });
}

void HandOver::Transfer(Function<void()> done) {
  const auto replaced = [this] {
    const LeaderInfo leader = consensus_.Leader();
    return !leader.self && !leader.node_id.empty();
  };
  // The transfer also fails if this manager has already lost leadership, which is fine.
  const Status begun = consensus_.TransferLeadership();
  if (!begun.ok() && consensus_.Leader().self) {
    logger_.Warn("leadership cannot be handed over", {{"error", begun.message()}});
    return done();
  }
  Await([this, replaced] { return replaced() || !CanReachOtherManager(); },
        clock_.SteadyNow() + kTransferLimit,
        [this, replaced, done = std::move(done)]() mutable {
          logger_.Info(replaced() ? "another manager is now the leader"
                                  : "no other manager has taken over");
          done();
        });
}

void HandOver::Drain(Function<void()> done) {
  calls_.SetStage(rpc::Stage::kServing);
  auto quiet = [this, busy = clock_.SteadyNow()]() mutable {
    if (!calls_.idle()) busy = clock_.SteadyNow();
    return clock_.SteadyNow() - busy >= kQuietPause;
  };
  Await(quiet, clock_.SteadyNow() + kQuietLimit, [this, done = std::move(done)]() mutable {
    calls_.Drain();
    Await([this] { return calls_.idle(); }, clock_.SteadyNow() + kDrainLimit, std::move(done));
  });
}

bool HandOver::CanReachOtherManager() const {
  return std::ranges::any_of(consensus_.Members(),
                             [](const Member& member) { return !member.self && member.reachable; });
}

void HandOver::Await(Function<bool()> condition, SteadyTime limit, Function<void()> done) {
  if (condition() || clock_.SteadyNow() >= limit) return done();
  poll_ = loop_.After(kHandOverPoll, [this, condition = std::move(condition), limit,
                                      done = std::move(done)]() mutable {
    const auto fired = std::move(poll_);
    Await(std::move(condition), limit, std::move(done));
  });
}

}  // namespace swarm::node
