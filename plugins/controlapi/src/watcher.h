// One client that watches: what waits for it, and what is on its way.
//
// One message is under way at a time. What waits behind it is bounded, and a client that leaves too
// much waiting is let go. Nobody else notices how slowly it reads.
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

// Where changes come from. `loop` is the watchers' own.
struct WatchSource {
  Store& store;
  Consensus* consensus;  // null: there is no log to resume from
  std::weak_ptr<Loop> loop;
};

// Threading: [loop].
class Watcher : public std::enable_shared_from_this<Watcher> {
 public:
  // `limit`: of what waits, in bytes.
  Watcher(const WatchSource& source, WatchSelector selector, bool with_old, std::size_t limit,
          ServerStreamPtr stream);

  // Sends an empty message once everything that happens from then on will follow, as SwarmKit does.
  // `from`: first come the changes after this version, as far as the log has them. `ended` runs
  // once when the client leaves or is let go.
  void Begin(std::optional<Index> from, Function<void()> ended);
  // The same with all changes that the log still has, and the empty message behind them.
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
  // Those that the client asked for.
  Batch Select(std::span<const Event> events, std::optional<Index> version) const;
  void ReadPast();
  void OnPast(Result<std::vector<CommittedEntry>> entries);
  // Sends the next entry that has something for the client; false when it looked in vain.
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

  // What comes before: the part of the log that was not read yet, and entries that were not sent.
  Index past_;
  Index past_end_;
  std::deque<CommittedEntry> entries_;
  bool greeted_ = false;
  bool greets_late_ = false;
};

}  // namespace swarm::controlapi
