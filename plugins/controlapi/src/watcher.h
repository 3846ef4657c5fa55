// Sends changes to one watching client.
//
// One message is in flight at a time. The queue behind it is bounded, and a client that lets it
// overflow is disconnected. A slow client delays nobody else.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "swarm/bind.h"
#include "swarm/consensus.h"
#include "swarm/rpc.h"
#include "swarm/store.h"
#include "watch_selector.h"

namespace swarm::controlapi {

// The source of changes. `loop` is the loop on which all watchers run.
struct WatchSource {
  Store& store;
  Consensus* consensus;  // null if there is no log to resume from
  std::weak_ptr<Loop> loop;
};

// Threading: [loop].
class Watcher : public std::enable_shared_from_this<Watcher> {
 public:
  // `limit` is the most bytes that may be queued.
  Watcher(const WatchSource& source, WatchSelector selector, bool with_old, std::size_t limit,
          ServerStreamPtr stream);

  // Starts the watch. As in SwarmKit, an empty message tells the client that it will get all later
  // changes. With `from`, the changes after that version come first, as far as the log has them.
  // `ended` runs once, when the client leaves or is disconnected.
  void Begin(std::optional<Index> from, Function<void()> ended);
  // Like Begin, but first sends all changes that the log still has, and then the empty message.
  void BeginWithPast(Function<void()> ended);
  void End(Status why);

 private:
  // Some or all changes of one transaction.
  struct Batch {
    std::vector<Event> events;
    std::optional<Index> version;
    std::size_t bytes = 0;
  };

  // Returns a callback for any thread, which runs `fn` on the loop if this watcher still exists.
  template <class Fn>
  auto Later(Fn fn) {
    return Bind(source_.loop, weak_from_this(), std::move(fn));
  }

  void OnCommit(const Commit& commit);
  // Returns the events that the client asked for.
  Batch Select(std::span<const Event> events, std::optional<Index> version) const;
  void ReadPast();
  void OnPast(Result<std::vector<CommittedEntry>> entries);
  // Sends the next past entry that has events for the client. Examines only a few entries per call,
  // and returns false if it sent none.
  bool SendPast();
  void SendNext();
  void Send(Payload message);
  void OnSent(bool sent);

  const WatchSource& source_;
  const WatchSelector selector_;
  const bool with_old_;
  const std::size_t limit_;
  ServerStreamPtr stream_;  // null once ended
  Function<void()> ended_;
  std::unique_ptr<Subscription> subscription_;

  std::deque<Batch> waiting_;
  std::size_t waiting_bytes_ = 0;
  bool busy_ = false;  // a message is under way

  // Past changes, which are sent first: the range of the log that is still to be read, and the
  // entries that were read but not sent.
  Index past_;
  Index past_end_;
  std::deque<CommittedEntry> entries_;
  // The start marker is the empty message that Begin describes.
  bool sent_start_marker_ = false;
  bool marker_after_history_ = false;
};

}  // namespace swarm::controlapi
