#include "progress_feed.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/canonical_bytes.h"

namespace swarm::releases {
namespace {

// This is short, because a transfer of leadership waits for the leader's open calls.
constexpr Duration kWatchTimeout = std::chrono::seconds(1);
constexpr std::size_t kMaxWatchers = 100;

}  // namespace

ProgressFeed::ProgressFeed(ComponentContext& context, const std::string& rollout_id)
    : context_(context) {
  state_.set_id(rollout_id);
  state_.mutable_cursor()->set_epoch(context.NewId());
}

void ProgressFeed::Add(api::RolloutProgress news, std::uint64_t release) {
  const std::string before = base::CanonicalBytes(state_);
  for (api::RolloutEvent& event : *news.mutable_events())
    events_.emplace_back(std::move(event)).set_release(release);
  state_.set_release(release);
  state_.mutable_waiting()->Swap(news.mutable_waiting());
  state_.mutable_cursor()->set_events(events_.size());
  if (base::CanonicalBytes(state_) != before) Publish();
}

void ProgressFeed::Add(api::RolloutEvent event, std::uint64_t release) {
  api::RolloutProgress news;
  *news.add_events() = std::move(event);
  Add(std::move(news), release);
}

void ProgressFeed::End(const api::StoredRollout& record) {
  state_.clear_waiting();
  state_.set_done(true);
  state_.set_failed(!record.failures().empty());
  state_.set_superseded(record.superseded());
  Publish();
}

void ProgressFeed::Watch(const api::RolloutCursor& cursor, UnaryReply reply) {
  const bool continues = cursor.epoch() == state_.cursor().epoch();
  Watcher watcher{continues ? cursor.events() : 0, std::move(reply)};
  has_reader_ = true;
  confirmed_events_ = std::max(confirmed_events_, watcher.events);
  if (!continues || cursor.revision() != state_.cursor().revision() || state_.done())
    return Answer(std::move(watcher));
  if (watchers_.size() == kMaxWatchers)
    return watcher.reply(
        Status(Code::kUnavailable, "100 clients are already watching this release"));
  if (watchers_.empty()) timeout_ = context_.loop().After(kWatchTimeout, [this] { AnswerAll(); });
  watchers_.push_back(std::move(watcher));
}

void ProgressFeed::Publish() {
  state_.mutable_cursor()->set_revision(state_.cursor().revision() + 1);
  AnswerAll();
}

void ProgressFeed::AnswerAll() {
  for (Watcher& watcher : std::exchange(watchers_, {})) Answer(std::move(watcher));
}

void ProgressFeed::Answer(Watcher watcher) const {
  api::RolloutProgress out = state_;
  for (std::size_t i = watcher.events; i < events_.size(); ++i) *out.add_events() = events_[i];
  watcher.reply(Payload::Of(std::move(out)));
}

}  // namespace swarm::releases
