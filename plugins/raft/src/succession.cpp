#include "succession.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "swarm/bind.h"

namespace swarm::raft {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

constexpr Duration kSurveyPause = seconds(3);
// A member keeps up with the group if it has what was committed this long ago.
constexpr Duration kLongestLag = milliseconds(500);
// Three heartbeats of the compatible profile. A Docker Engine stands after ten at the earliest.
constexpr Duration kShortestPatience = seconds(3);
// A member's turn to ask for pre-votes, and its turn to ask for a handover.
constexpr Duration kStandingTurn = milliseconds(300);
constexpr Duration kRequestTurn = seconds(2);
// A Docker Engine accepts no change for 10 s after a request that fails, so requests must be rare.
constexpr Backoff kRequestBackoff(seconds(20), minutes(5));
// The back-off ends once a request has been allowed for this long, and none was needed.
constexpr Duration kBackoffMemory = minutes(1);

std::optional<Duration> PatienceOf(const MemberOptions& options) {
  if (options.never_fast()) return std::nullopt;
  return std::max(options.election_timeout, kShortestPatience);
}

}  // namespace

Succession::Succession(const MemberOptions& options, Duration tick, Logger log,
                       std::shared_ptr<Loop> loop, Function<bool()> can_lead)
    : tick_(tick),
      patience_(PatienceOf(options)),
      log_(std::move(log)),
      loop_(std::move(loop)),
      can_lead_(std::move(can_lead)),
      backoff_(kRequestBackoff) {}

std::int64_t Succession::TicksIn(Duration time) const {
  return std::max<std::int64_t>(time / tick_, 1);
}

void Succession::Tick(Raft& core, Transport& transport) {
  ++now_;
  if (core.timing().pre_vote) return others_.clear();
  FollowGroup(core);
  if (now_ >= next_survey_) Survey(transport);
  TakeOver(core);
  StandEarly(core);
}

void Succession::OnMessage(const Message& message) {
  heard_commit_ = std::max(heard_commit_, message.commit);
}

bool Succession::Prefers(RaftId member, Index match) const {
  const auto known = others_.find(member);
  if (known == others_.end() || known->second.foreign) return false;
  return commits_.empty() || match >= commits_.front();
}

void Succession::FollowGroup(const Raft& core) {
  const MemberSet voters = core.configuration().voters.All();
  std::erase_if(others_, [&](const auto& other) { return !voters.Contains(other.first); });
  for (const RaftId id : voters) {
    if (id != core.id() && others_.try_emplace(id).second) next_survey_ = now_;
  }
  if (std::exchange(leader_, core.leader()) != core.leader()) {
    for (auto& [id, known] : others_) known.answers = false;
    next_survey_ = now_;
    commits_.clear();
    waited_ = 0;
  }
  if (leader_ != kNobody) had_leader_ = now_;
  commits_.push_back(std::max(heard_commit_, core.log().committed()));
  if (std::ssize(commits_) > TicksIn(kLongestLag) + 1) commits_.pop_front();
}

// Repeated, because another program may take a member's place.
void Succession::Survey(Transport& transport) {
  next_survey_ = now_ + TicksIn(kSurveyPause);
  const std::weak_ptr<Loop> loop = loop_;
  for (auto& [id, known] : others_) {
    if (std::exchange(known.asked, true)) continue;
    transport.AskTiming(id, Bind(loop, loop, [this, id](const TimingAnswer& answer) {
                          const auto found = others_.find(id);
                          if (found == others_.end()) return;
                          Known& other = found->second;
                          other.asked = false;
                          other.answers = answer.make != Make::kSilent;
                          if (other.answers) other.foreign = answer.make == Make::kForeign;
                        }));
  }
}

std::vector<RaftId> Succession::Foreign() const {
  std::vector<RaftId> foreign;
  for (const auto& [id, known] : others_) {
    if (known.foreign) foreign.push_back(id);
  }
  return foreign;
}

// The leader pauses its changes for the handover, and steps down at the first request for a vote.
// So this member asks only if it is sure to win at once.
void Succession::TakeOver(Raft& core) {
  const auto leader = others_.find(leader_);
  const bool foreign = leader != others_.end() && leader->second.foreign && leader->second.answers;
  if (!foreign && now_ >= next_request_ + TicksIn(kBackoffMemory)) backoff_.Reset();
  if (!foreign || now_ < next_request_ || !can_lead_()) {
    waited_ = 0;
    return;
  }
  std::size_t reached = 1;
  std::int64_t earlier = 0;
  for (const auto& [id, known] : others_) {
    if (known.answers) ++reached;
    if (known.answers && !known.foreign && id < core.id()) ++earlier;
  }
  if (++waited_ <= earlier * TicksIn(kRequestTurn)) return;
  if (2 * reached <= others_.size() + 1 || !IsCaughtUp(core) || !core.MayStand()) return;
  const Duration pause = backoff_.Next();
  next_request_ = now_ + TicksIn(pause);
  log_.Info("The leader is a Docker Engine: asking it to hand the leadership to this manager",
            {{"attempt", std::to_string(backoff_.failures())}});
  core.TransferLeadership(core.id());
}

bool Succession::IsCaughtUp(const Raft& core) const {
  const Log& log = core.log();
  return std::ssize(commits_) > TicksIn(kLongestLag) && log.applied() >= commits_.front() &&
         log.TermAt(log.committed()) == core.term();
}

void Succession::StandEarly(Raft& core) {
  if (!patience_ || core.role() == Role::kLeader) return;
  const std::int64_t overdue = core.silent_ticks() - TicksIn(*patience_);
  if (overdue < 0) return;
  std::vector<RaftId> foreign = Foreign();
  if (foreign.empty()) return;
  // The first turn is nobody's, so that all have forgotten the leader when the first one asks.
  core.ForgetLeader();
  const std::int64_t turn = TicksIn(kStandingTurn);
  if (overdue == 0 || overdue % turn != 0) return;
  const auto earlier = std::ranges::count_if(
      others_, [&](const auto& other) { return !other.second.foreign && other.first < core.id(); });
  const std::int64_t turns = std::ssize(others_) - std::ssize(foreign) + 1;
  if ((overdue / turn - 1) % turns != earlier || !can_lead_()) return;
  // Only a member that has just lost a leader may end the others' leases. One that has just
  // started, or was cut off for long, does not know whether they still hear theirs.
  if (!had_leader_ || now_ - *had_leader_ > core.timing().election_ticks) foreign.clear();
  // Nor does one that reaches nobody: its own link has failed, and may be back with this request.
  std::erase_if(foreign, [this](RaftId id) { return !others_.at(id).answers; });
  core.StandEarly(std::move(foreign));
}

}  // namespace swarm::raft
