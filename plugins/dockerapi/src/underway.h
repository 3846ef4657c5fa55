// Containers that are being created. Lists of an engine do not have them yet, but they take up
// room.
#pragma once

#include <chrono>
#include <list>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "placing.h"
#include "swarm/runtime.h"

namespace swarm::dockerapi {

// Threading: [any].
class Underway {
 public:
  struct Entry {
    std::string engine;  // its address
    Resident container;
    std::optional<SteadyTime> end;  // since then lists have it, or it has failed
  };
  using Ticket = std::list<Entry>::iterator;

  explicit Underway(const Clock& clock) : clock_(clock) {}

  SteadyTime Now() const { return clock_.SteadyNow(); }

  // `choose(all)` returns the new entry, or an error. `all`: those that lists made since `since`
  // may lack. One choice is made at a time.
  template <class Choice>
  Result<Ticket> Choose(SteadyTime since, Choice choose) {
    const std::lock_guard lock(mutex_);
    const SteadyTime old = clock_.SteadyNow() - kKept;
    all_.remove_if([old](const Entry& entry) { return entry.end && *entry.end < old; });
    std::list<Entry> missing;
    for (const Entry& entry : all_) {
      if (!entry.end || *entry.end >= since) missing.push_back(entry);
    }
    SWARM_ASSIGN_OR_RETURN(Entry chosen, choose(std::as_const(missing)));
    all_.push_back(std::move(chosen));
    return std::prev(all_.end());
  }

  // `id`: of the new container; empty if there is none.
  void End(Ticket ticket, std::string id) {
    const std::lock_guard lock(mutex_);
    if (id.empty()) {
      all_.erase(ticket);
      return;
    }
    ticket->container.id = std::move(id);
    ticket->end = clock_.SteadyNow();
  }

 private:
  // Longer than anybody takes from a list to a choice.
  static constexpr Duration kKept = std::chrono::minutes(10);

  const Clock& clock_;
  std::mutex mutex_;
  std::list<Entry> all_;  // guarded by mutex_
};

}  // namespace swarm::dockerapi
