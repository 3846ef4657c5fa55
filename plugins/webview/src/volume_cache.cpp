#include "volume_cache.h"

#include <chrono>
#include <utility>

#include "coroutines/calls.h"
#include "swarmd/v1/local_volumes.calls.h"

namespace swarm::webview {
namespace {

constexpr Duration kVolumeCacheTime = std::chrono::seconds(2);
constexpr Duration kLongestNoticeWait = std::chrono::milliseconds(300);

CallOptions VolumeCallOptions() {
  CallOptions options;
  options.timeout = std::chrono::seconds(10);
  return options;
}

}  // namespace

void VolumeCache::RefreshNotices(Channel& own, Function<void()> done) {
  if (!notices_due_ && waiting_.empty()) return done();
  waiting_.push_back(std::move(done));
  if (std::exchange(notices_due_, false)) scope_.Spawn(KeepNotices(own));
}

Async<Status> VolumeCache::KeepNotices(Channel& own) {
  const auto patience = scope_.loop()->After(kLongestNoticeWait, [this] { ReleaseWaiting(); });
  const auto answer =
      co_await Call(own, swarmd::v1::LocalVolumes::kListVolumeNotices, {}, VolumeCallOptions());
  if (answer.ok() || answer.status().code() == Code::kUnimplemented) notices_.clear();
  if (answer.ok()) {
    for (const auto& notice : (*answer)->notices()) notices_[notice.service_id()].push_back(notice);
  }
  ReleaseWaiting();
  (void)co_await Pause(scope_, kVolumeCacheTime);
  notices_due_ = true;
  co_return Status::Ok();
}

void VolumeCache::ReleaseWaiting() {
  for (auto& done : std::exchange(waiting_, {})) done();
}

void VolumeCache::List(const std::shared_ptr<Channel>& own, const access::Caller& caller,
                       Function<void(const Status&, const VolumeParts&)> done) {
  const std::string key = caller.Text() + " " + caller.serial;
  const auto [entry, is_new] = listings_.try_emplace(key);
  Listing& listing = entry->second;
  if (!is_new && listing.waiting.empty()) return done(listing.status, listing.parts);
  listing.waiting.push_back(std::move(done));
  if (is_new) scope_.Spawn(KeepListing(access::ChannelAs(own, caller), key));
}

Async<Status> VolumeCache::KeepListing(std::shared_ptr<Channel> channel, std::string key) {
  Listing& listing = listings_.at(key);
  const auto stream =
      OpenStream(*channel, swarmd::v1::LocalVolumes::kListLocalVolumes, VolumeCallOptions(), {});
  auto part = co_await ReadNext(stream);
  while (part.ok() && *part) {
    listing.parts.push_back(*part);
    part = co_await ReadNext(stream);
  }
  listing.status = part.status();
  if (listing.status.code() == Code::kUnimplemented) {
    listing.status = {Code::kUnimplemented,
                      "the leader is a Docker Engine or runs without the plugin local-volumes"};
  }
  for (auto& done : std::exchange(listing.waiting, {})) done(listing.status, listing.parts);
  (void)co_await Pause(scope_, kVolumeCacheTime);
  listings_.erase(key);
  co_return Status::Ok();
}

void VolumeCache::Close() {
  waiting_.clear();
  listings_.clear();
}

}  // namespace swarm::webview
