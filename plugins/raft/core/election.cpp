// Standing for election, voting, winning.
#include <algorithm>
#include <utility>

#include "core/invariant.h"
#include "core/raft.h"

namespace swarm::raft {

bool Raft::Promotable() const {
  const Progress* self = group_.Find(id());
  return self && !self->learner() && !log_.unstable().snapshot() && !doubt_;
}

bool Raft::HasUnappliedConfChange() const {
  constexpr std::uint64_t kPage = 1 << 20;
  for (Index at = log_.applied() + 1; at <= log_.committed();) {
    const std::vector<Entry> entries = log_.Read(at, log_.committed() + 1, kPage);
    if (entries.empty()) return true;  // compacted before it was applied: cannot tell
    if (std::any_of(entries.begin(), entries.end(), IsConfChange)) return true;
    at = entries.back().index + 1;
  }
  return false;
}

void Raft::Campaign() { Stand(options_.pre_vote ? CampaignKind::kPreVote : CampaignKind::kVote); }

void Raft::SuspectLeader() {
  if (role_ != Role::kFollower || leader_ == kNobody || !options_.pre_vote) return;
  ForgetLeader();
  if (leader_ != kNobody) return;
  const bool insists = options_.variant.has(Fault::kTrustsItsSuspicion);
  Stand(insists ? CampaignKind::kTransfer : CampaignKind::kPreVote);
  // It ends before the election timeout, so that a member that cannot win holds nobody up.
  if (role_ == Role::kPreCandidate) suspicion_ticks_ = options_.election_ticks / 2;
}

bool Raft::MayStand() const {
  if (!fault_.empty() || role_ == Role::kLeader || !Promotable()) return false;
  // Who may vote is about to change: an election by the old rule could make a second leader.
  return !HasUnappliedConfChange();
}

void Raft::Stand(CampaignKind kind) {
  if (!MayStand()) return;
  leased_.clear();
  StartCampaign(kind);
}

// etcd's library answers pre-votes even if it sends none itself.
void Raft::StandEarly(std::vector<RaftId> leased) {
  if (role_ == Role::kCandidate || leaderless_terms_ > 1 || !MayStand()) return;
  leased_ = std::move(leased);
  StartCampaign(CampaignKind::kPreVote);
}

void Raft::StartCampaign(CampaignKind kind) {
  const bool pre_vote = kind == CampaignKind::kPreVote;
  if (pre_vote) {
    // Term and vote stay: nothing was decided.
    votes_.clear();
    leader_ = kNobody;
    role_ = Role::kPreCandidate;
  } else {
    Reset(term_ + 1);
    vote_ = id();
    role_ = Role::kCandidate;
    ++ties_;
  }
  for (const RaftId voter : configuration().voters.All()) AskForVote(voter, kind);
}

void Raft::AskForVote(RaftId voter, CampaignKind kind) {
  const bool pre_vote = kind == CampaignKind::kPreVote;
  const Term asked = pre_vote ? term_ + 1 : term_;
  if (voter == id()) {
    // Its own vote counts once it is written.
    return Send({.type = pre_vote ? MessageType::kPreVoteResponse : MessageType::kVoteResponse,
                 .to = voter,
                 .term = asked});
  }
  const Position last = log_.Last();
  Message request{.type = pre_vote ? MessageType::kPreVote : MessageType::kVote,
                  .to = voter,
                  .term = asked,
                  .log_term = last.term,
                  .index = last.index};
  if (kind == CampaignKind::kTransfer || std::ranges::contains(leased_, voter))
    request.context = kCampaignTransfer;
  Send(std::move(request));
}

// When a leader ends, all members suspect it at the same moment, and would split the votes. So of
// two that meet, only the one that precedes the other goes on.
bool Raft::IsRival(const Message& request) const {
  return suspicion_ticks_ > 0 && request.type == MessageType::kPreVote &&
         request.term == term_ + 1 && request.from != id() &&
         configuration().voters.Contains(request.from);
}

// The newer log precedes, and of equal logs the lower id.
bool Raft::Precedes(const Message& request) const {
  const Position last = log_.Last();
  if (request.index == last.index && request.log_term == last.term) return id() < request.from;
  return !log_.IsUpToDate({request.index, request.log_term});
}

void Raft::AnswerVote(const Message& message) {
  const bool pre_vote = message.type == MessageType::kPreVote;
  const bool nobody_leads = leader_ == kNobody || options_.variant.rules_2021();
  const bool free = vote_ == message.from || (vote_ == kNobody && nobody_leads) ||
                    (pre_vote && message.term > term_) || options_.variant.has(Fault::kForgetsVote);
  const bool complete = log_.IsUpToDate({message.index, message.log_term}) ||
                        options_.variant.has(Fault::kIgnoresCandidatesLog);
  const bool rival = IsRival(message);
  const bool granted = free && complete && !(rival && Precedes(message));
  Send({.type = pre_vote ? MessageType::kPreVoteResponse : MessageType::kVoteResponse,
        .to = message.from,
        .term = granted ? message.term : term_,
        .reject = !granted});
  if (rival && role_ == Role::kPreCandidate) {
    if (granted) {
      role_ = Role::kFollower;
    } else {
      // It has ignored the first request if it still believed in the leader then.
      AskForVote(message.from, CampaignKind::kPreVote);
    }
  }
  if (pre_vote) return;
  if (granted) {
    election_elapsed_ = 0;
    vote_ = message.from;
    ties_ = 0;  // whoever was given the vote gets the time to use it
  } else if (leader_ == kNobody) {
    ties_ = std::max(ties_, 1);
  }
}

void Raft::CountVote(const Message& message) {
  const bool pre_vote = role_ == Role::kPreCandidate;
  const MessageType expected =
      pre_vote ? MessageType::kPreVoteResponse : MessageType::kVoteResponse;
  if (role_ == Role::kFollower || message.type != expected) return;
  votes_.emplace(message.from, !message.reject);  // the first answer counts
  const VoteResult result =
      configuration().voters.Count([this](RaftId voter) -> std::optional<bool> {
        const auto at = votes_.find(voter);
        if (at == votes_.end()) return std::nullopt;
        return at->second;
      });
  switch (result) {
    case VoteResult::kWon:
      if (pre_vote) {
        StartCampaign(CampaignKind::kVote);
      } else if (votes_.contains(id()) || options_.variant.has(Fault::kLeadsBeforeWritten)) {
        BecomeLeader();
        Broadcast();
      }
      // Until its own vote is written, a crash would make it forget the term, and the same voters
      // elect it in that term again: with other entries at the same places.
      break;
    case VoteResult::kLost:
      BecomeFollower(term_, kNobody);
      break;
    case VoteResult::kPending:
      break;
  }
}

void Raft::BecomeLeader() {
  Reset(term_);
  leader_ = id();
  role_ = Role::kLeader;
  leaderless_terms_ = 0;
  ties_ = 0;
  Progress* self = group_.Find(id());
  RAFT_INVARIANT(self, "only members are elected");
  self->BecomeReplicate();
  self->set_recently_active(true);
  // Some entry of the log may be a conf change that is not applied yet: wait for all of them.
  pending_conf_index_ = log_.LastIndex();
  if (options_.variant.rules_2021()) {
    const std::vector<Entry> tail = log_.Read(log_.committed() + 1, kUnlimited);
    const auto change = std::find_if(tail.rbegin(), tail.rend(), IsConfChange);
    pending_conf_index_ = change == tail.rend() ? Index() : change->index;
  }
  // Commits what earlier leaders left: their entries only count together with one of this term.
  const bool taken = AppendEntries({Entry{}});
  RAFT_INVARIANT(taken, "an empty entry fits always");
}

}  // namespace swarm::raft
