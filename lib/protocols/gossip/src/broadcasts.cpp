#include "broadcasts.h"

#include <cmath>
#include <utility>

namespace swarm::gossip {
namespace {

constexpr std::size_t kMostPassedOn = 500;
// Take skips a message that does not fit, because a shorter one may follow. It stops after this
// many skips, so that it does not scan the whole queue.
constexpr int kMaxSkippedMessages = 16;
constexpr std::size_t kMaxMessagesPerPacket = 255;

}  // namespace

int SendsAmong(std::size_t members) {
  constexpr int kRetransmitFactor = 4;
  return kRetransmitFactor *
         static_cast<int>(std::ceil(std::log10(static_cast<double>(members + 1))));
}

void Broadcasts::Queue(Rank rank, const std::string& key, std::string message) {
  const auto found = places_.find(key);
  if (found != places_.end()) {
    queue_.erase(found->second);
  } else if (rank == Rank::kPassedOn && queue_.size() >= kMostPassedOn) {
    return;
  }
  const Place place{rank, 0, next_--};
  places_.insert_or_assign(key, place);
  queue_.emplace(place, Item{key, std::move(message)});
  wake_();
}

std::vector<std::string> Broadcasts::Take(std::size_t bytes, std::size_t overhead, int sends) {
  std::vector<std::string> out;
  std::vector<std::pair<Place, Item>> again;
  int tried = 0;
  for (auto i = queue_.begin();
       i != queue_.end() && tried < kMaxSkippedMessages && out.size() < kMaxMessagesPerPacket;) {
    const std::size_t size = i->second.message.size() + overhead;
    if (size > bytes) {
      ++tried;
      ++i;
      continue;
    }
    bytes -= size;
    out.push_back(i->second.message);
    Place place = i->first;
    Item item = std::move(i->second);
    i = queue_.erase(i);
    if (++place.sent < sends) {
      again.emplace_back(place, std::move(item));
    } else {
      places_.erase(item.key);
    }
  }
  for (auto& [place, item] : again) {
    places_.insert_or_assign(item.key, place);
    queue_.emplace(place, std::move(item));
  }
  return out;
}

bool Broadcasts::UnsentExceed(Rank rank, std::size_t bytes, std::size_t overhead) const {
  std::size_t sum = 0;
  for (auto i = queue_.lower_bound({rank, 0, 0});
       i != queue_.end() && i->first.rank == rank && i->first.sent == 0 && sum <= bytes; ++i) {
    sum += i->second.message.size() + overhead;
  }
  return sum > bytes;
}

}  // namespace swarm::gossip
