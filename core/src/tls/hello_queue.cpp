#include "tls/hello_queue.h"

#include <poll.h>
#include <sys/resource.h>

#include <algorithm>
#include <utility>

namespace swarm::tls {
namespace {

constexpr rlim_t kMaxHellos = 8192;

bool PeerHasClosed(const Fd& socket) {
  pollfd asked{socket.get(), POLLRDHUP, 0};
  return poll(&asked, 1, 0) == 1;
}

}  // namespace

HelloQueue::HelloQueue(std::size_t capacity, Duration max_wait, DroppedFn dropped)
    : capacity_(capacity), max_wait_(max_wait), dropped_(std::move(dropped)) {}

std::size_t HelloQueue::DefaultCapacity() {
  rlimit descriptors{};
  getrlimit(RLIMIT_NOFILE, &descriptors);
  return std::clamp<rlim_t>(descriptors.rlim_cur / 4, 1, kMaxHellos);
}

void HelloQueue::Add(Peer peer) {
  peers_.push_back(std::move(peer));
  if (peers_.size() > capacity_) DropOldest();
}

std::optional<HelloQueue::Peer> HelloQueue::Take(SteadyTime now) {
  while (!peers_.empty() && now - peers_.front().since > max_wait_) DropOldest();
  while (!peers_.empty()) {
    Peer peer = std::move(peers_.back());
    peers_.pop_back();
    if (!PeerHasClosed(peer.socket)) return peer;
    dropped_(peer.address, {Code::kCancelled, "it closed the connection"});
  }
  return std::nullopt;
}

void HelloQueue::DropOldest() {
  dropped_(peers_.front().address,
           {Code::kResourceExhausted, "more handshakes arrived than this node could handle"});
  peers_.pop_front();
}

}  // namespace swarm::tls
