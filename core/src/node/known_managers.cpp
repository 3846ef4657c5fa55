#include "node/known_managers.h"

#include <algorithm>

namespace swarm::node {
namespace {

// One failure is nothing: at its start a manager is not ready for its own agent yet.
constexpr int kLocalPatience = 2;

}  // namespace

KnownManagers::KnownManagers(Network& network, std::unique_ptr<Random> random, std::string own_id,
                             std::function<void(std::vector<Peer>)> changed)
    : network_(network),
      own_id_(std::move(own_id)),
      changed_(std::move(changed)),
      random_(std::move(random)) {}

void KnownManagers::Begin(const std::vector<Peer>& peers) {
  const std::lock_guard lock(mutex_);
  for (const Peer& peer : peers) remotes_.Observe(peer, kGoodWeight);
}

void KnownManagers::AddLastResort(const Peer& peer) {
  const std::lock_guard lock(mutex_);
  remotes_.Observe(peer, 0);
}

void KnownManagers::SetLocal(std::shared_ptr<Channel> channel) {
  const std::lock_guard lock(mutex_);
  local_failures_ = 0;
  local_.swap(channel);
}

std::optional<Peer> KnownManagers::Other(const std::string& own_address) {
  const std::lock_guard lock(mutex_);
  return remotes_.Select(*random_, {Peer{own_id_, own_address}});
}

std::string KnownManagers::OwnAddress() const {
  const std::lock_guard lock(mutex_);
  for (const Peer& peer : remotes_.All()) {
    if (peer.node_id == own_id_) return peer.address;
  }
  return "";
}

bool KnownManagers::Empty() const {
  const std::lock_guard lock(mutex_);
  return !local_ && remotes_.All().empty();
}

std::vector<Peer> KnownManagers::All() const {
  const std::lock_guard lock(mutex_);
  return remotes_.All();
}

void KnownManagers::Clear() {
  const std::lock_guard lock(mutex_);
  for (const Peer& peer : remotes_.All()) {
    if (peer.node_id != own_id_) remotes_.Remove(peer);
  }
}

std::shared_ptr<Channel> KnownManagers::Select() noexcept {
  std::optional<Peer> peer;
  {
    const std::lock_guard lock(mutex_);
    const bool cut_off = local_ && local_failures_ >= kLocalPatience;
    if (!local_ || cut_off) peer = remotes_.Select(*random_, {Peer{own_id_, ""}});
    if (!peer) return local_;
    local_failures_ = 0;
  }
  DialOptions options;
  options.server_name = "swarm-manager";
  auto channel = network_.Dial(peer->address, std::move(options));
  if (!channel.ok()) {
    ReportRemote(*peer, false);
    return nullptr;
  }
  const std::lock_guard lock(mutex_);
  std::erase_if(given_, [](const auto& entry) { return entry.channel.expired(); });
  given_.push_back({*channel, *peer});
  return *channel;
}

void KnownManagers::Report(const std::shared_ptr<Channel>& channel, bool good) noexcept {
  const std::lock_guard lock(mutex_);
  if (channel == local_) {
    local_failures_ = good ? 0 : local_failures_ + 1;
    return;
  }
  const auto found = std::find_if(given_.begin(), given_.end(), [&](const auto& entry) {
    return entry.channel.lock() == channel;
  });
  if (found == given_.end()) return;
  if (good) reached_ = found->peer.address;
  remotes_.ObserveIfKnown(found->peer, good ? kGoodWeight : kBadWeight);
}

void KnownManagers::SetManagers(std::vector<Peer> managers) noexcept {
  std::vector<Peer> now;
  {
    const std::lock_guard lock(mutex_);
    const auto before = remotes_.All();
    for (const Peer& peer : managers) remotes_.Observe(peer, kGoodWeight);
    for (const Peer& peer : before) {
      const bool stays = std::find(managers.begin(), managers.end(), peer) != managers.end();
      if (stays) continue;
      remotes_.Remove(peer);
      // A manager on several networks may tell an address that this node has no way to.
      const bool listed = std::any_of(managers.begin(), managers.end(), [&](const Peer& manager) {
        return manager.address == reached_;
      });
      if (!listed && peer.address == reached_) remotes_.Observe({"", reached_}, 0);
    }
    now = remotes_.All();
    if (now == before) return;
  }
  changed_(std::move(now));
}

std::shared_ptr<Channel> KnownManagers::Local() noexcept {
  const std::lock_guard lock(mutex_);
  return local_;
}

std::optional<Peer> KnownManagers::PickRemote() noexcept {
  const std::lock_guard lock(mutex_);
  return remotes_.Select(*random_);
}

void KnownManagers::ReportRemote(const Peer& peer, bool good) noexcept {
  std::unique_lock lock(mutex_);
  remotes_.ObserveIfKnown(peer, good ? kGoodWeight : kBadWeight);
  if (good) return;
  const std::vector<Given> all = given_;
  lock.unlock();
  for (const Given& given : all) {
    if (given.suspect && given.peer.address == peer.address && !given.channel.expired())
      given.suspect();
  }
}

void KnownManagers::OnSuspicion(const std::shared_ptr<Channel>& channel,
                                const std::function<void()>& suspect) noexcept {
  const std::lock_guard lock(mutex_);
  for (Given& given : given_) {
    if (given.channel.lock() == channel) given.suspect = suspect;
  }
}

}  // namespace swarm::node
