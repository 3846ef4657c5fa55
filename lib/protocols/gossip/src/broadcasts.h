// News that wait to be sent. Each is sent a few times, those first that were sent least.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "swarm/function.h"

namespace swarm::gossip {

// How often each of the news is sent among so many members, this one included.
int SendsAmong(std::size_t members);

// Threading: [loop].
class Broadcasts {
 public:
  enum class Rank : std::uint8_t { kMembers, kOwn, kPassedOn };  // in the order they are sent

  // `wake` runs whenever there is something new.
  explicit Broadcasts(Function<void()> wake) : wake_(std::move(wake)) {}

  // Takes the place of what is queued under the same key. What is only passed on is dropped while
  // very much waits.
  void Queue(Rank rank, const std::string& key, std::string message);
  // As many as fit into `bytes`, if each takes `overhead` more. Those sent `sends` times are gone.
  std::vector<std::string> Take(std::size_t bytes, std::size_t overhead, int sends);
  // Whether those of a rank that were never sent take more than `bytes`.
  bool UnsentExceed(Rank rank, std::size_t bytes, std::size_t overhead) const;
  bool Holds(const std::string& key) const { return places_.contains(key); }
  bool empty() const { return queue_.empty(); }

 private:
  struct Place {
    Rank rank;
    int sent;
    std::uint64_t age;  // the newest has the lowest
    friend auto operator<=>(const Place&, const Place&) = default;
  };
  struct Item {
    std::string key;
    std::string message;
  };

  Function<void()> wake_;
  std::map<Place, Item> queue_;
  std::map<std::string, Place> places_;
  std::uint64_t next_ = ~std::uint64_t{0};
};

}  // namespace swarm::gossip
