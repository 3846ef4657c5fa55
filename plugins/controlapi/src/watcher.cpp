#include "watcher.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <tuple>
#include <utility>

#include "errors.h"
#include "past_changes.h"
#include "watch_message.h"

namespace swarm::controlapi {
namespace {

// How many entries are read from the log at once, and how many are examined before yielding to
// other watchers.
constexpr std::uint64_t kEntriesPerLogRead = 256;
constexpr int kEntriesBeforeYield = 16;
// The most changes of a restored snapshot in one message. Transactions have their own limit.
constexpr std::size_t kMostEvents = 200;
// The estimated size of a stored task, without the parts that it shares with other tasks.
constexpr std::size_t kTaskBytes = 1024;

std::size_t SizeOf(const MessagePtr& object, const TaskPtr& task) {
  return (task ? kTaskBytes : 0) + (object ? object->ByteSizeLong() : 0);
}

}  // namespace

Watcher::Watcher(const WatchSource& source, WatchSelector selector, bool with_old,
                 std::size_t limit, ServerStreamPtr stream)
    : source_(source),
      selector_(std::move(selector)),
      with_old_(with_old),
      limit_(limit),
      stream_(std::move(stream)) {}

void Watcher::Begin(std::optional<Index> from, Function<void()> ended) {
  ended_ = std::move(ended);
  if (from && source_.consensus == nullptr) {
    return End(Plain("store does not support versioning"));
  }
  const std::vector<Table> tables = selector_.tables();
  ViewPtr view;
  if (tables.empty()) {
    view = source_.store.Read();
  } else {
    std::tie(view, subscription_) = source_.store.ReadAndWatch(
        {tables}, *source_.loop.lock(), [this](const CommitPtr& commit) { OnCommit(*commit); });
  }
  stream_->context()->OnCancel(Later([this] { End({Code::kCancelled, "context canceled"}); }));
  if (from) {
    past_ = *from;
    past_end_ = view->index();
    if (!marker_after_history_) return ReadPast();
    busy_ = true;
    return FindOldest(*source_.consensus, past_, Later([this](Index oldest) {
      if (!stream_) return;
      past_ = oldest;
      ReadPast();
    }));
  }
  sent_start_marker_ = true;
  Send({});
}

void Watcher::BeginWithPast(Function<void()> ended) {
  marker_after_history_ = true;
  Begin(source_.store.Read()->index(), std::move(ended));
}

void Watcher::End(Status why) {
  if (!stream_) return;
  const auto self = shared_from_this();
  subscription_.reset();
  waiting_.clear();
  entries_.clear();
  std::exchange(stream_, nullptr)->Finish(std::move(why));
  if (auto ended = std::exchange(ended_, nullptr)) ended();
}

void Watcher::OnCommit(const Commit& commit) {
  std::span<const Event> rest = commit.events;
  while (!rest.empty()) {
    const std::size_t count = commit.index ? rest.size() : std::min(rest.size(), kMostEvents);
    Batch batch = Select(rest.first(count), commit.index);
    rest = rest.subspan(count);
    if (batch.events.empty()) continue;
    waiting_bytes_ += batch.bytes;
    waiting_.push_back(std::move(batch));
  }
  if (waiting_bytes_ > limit_) {
    return End({Code::kResourceExhausted,
                "the client reads too slowly: more than " + std::to_string(limit_ >> 10) +
                    " KiB of changes wait for it; list the objects again, then watch again"});
  }
  SendNext();
}

Watcher::Batch Watcher::Select(std::span<const Event> events, std::optional<Index> version) const {
  Batch out{{}, version, 0};
  for (const Event& event : events) {
    if (!selector_.Fits(event)) continue;
    Event& chosen = out.events.emplace_back(event);
    if (!with_old_) {
      chosen.old_object = nullptr;
      chosen.old_task = nullptr;
    }
    out.bytes += SizeOf(chosen.object, chosen.task) + SizeOf(chosen.old_object, chosen.old_task);
  }
  return out;
}

void Watcher::ReadPast() {
  busy_ = true;
  const Index to = std::min(Index(past_.value() + kEntriesPerLogRead), past_end_);
  source_.consensus->ReadLog(past_, to, Later([this](Result<std::vector<CommittedEntry>> entries) {
                               OnPast(std::move(entries));
                             }));
  past_ = to;
}

void Watcher::OnPast(Result<std::vector<CommittedEntry>> entries) {
  busy_ = false;
  if (!stream_) return;
  // SwarmKit gives such errors no code.
  if (!entries.ok()) return End(Plain(entries.status().message()));
  std::ranges::move(*entries, std::back_inserter(entries_));
  if (!marker_after_history_ && !std::exchange(sent_start_marker_, true)) return Send({});
  SendNext();
}

bool Watcher::SendPast() {
  for (int i = 0; i < kEntriesBeforeYield && !entries_.empty(); ++i) {
    const CommittedEntry entry = std::move(entries_.front());
    entries_.pop_front();
    Batch batch = Select(EventsOf(entry.data), entry.index);
    if (batch.events.empty()) continue;
    Send(WatchMessageOf(std::move(batch.events), batch.version, with_old_));
    return true;
  }
  return false;
}

void Watcher::SendNext() {
  if (busy_ || !stream_) return;
  if (!entries_.empty()) {
    if (SendPast()) return;
    // Yield to the other watchers.
    busy_ = true;
    return Later([this] { OnSent(true); })();
  }
  if (past_ < past_end_) return ReadPast();
  if (!std::exchange(sent_start_marker_, true)) return Send({});
  if (waiting_.empty()) return;
  Batch next = std::move(waiting_.front());
  waiting_.pop_front();
  waiting_bytes_ -= next.bytes;
  Send(WatchMessageOf(std::move(next.events), next.version, with_old_));
}

void Watcher::Send(Payload message) {
  busy_ = true;
  stream_->Send(std::move(message), Later([this](bool sent) { OnSent(sent); }));
}

void Watcher::OnSent(bool sent) {
  busy_ = false;
  if (!sent) return End({Code::kCancelled, "context canceled"});
  SendNext();
}

}  // namespace swarm::controlapi
