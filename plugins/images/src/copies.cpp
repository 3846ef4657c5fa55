#include "copies.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "images/errors.h"
#include "swarm/backoff.h"

namespace swarm::image_sharing {
namespace {

constexpr std::string_view kCopyPrefix = "copy-";
constexpr Duration kLongestCopyRetry = std::chrono::minutes(1);
constexpr Backoff kCopyRetries(kAnswerLifetime, kLongestCopyRetry);
// Each wait is twice as long as the one before, which makes about six hours in all.
constexpr Backoff kPullRetries(std::chrono::seconds(10), std::chrono::hours(3));
constexpr int kMostPullAttempts = 12;

}  // namespace

std::string CopyLease(const std::string& name, const std::string& digest) {
  return std::string(kCopyPrefix) + KeyOf(name + " " + digest);
}

bool IsCopyLease(std::string_view lease) { return lease.starts_with(kCopyPrefix); }

void Copies::Keep(const api::ImageOrder::Keep& wanted) {
  std::map<std::string, const api::Image*> by_lease;
  for (const api::Image& image : wanted.images()) {
    by_lease[CopyLease(image.name(), image.digest())] = &image;
  }
  std::erase_if(kept_, [&](const auto& entry) {
    // A later archive may bring further platforms of the same index.
    const auto found = by_lease.find(entry.first);
    return found == by_lease.end() ||
           found->second->platforms_size() != entry.second.image.platforms_size();
  });
  for (const std::string& lease : store_.Leases()) {
    if (IsCopyLease(lease) && !by_lease.contains(lease) && !pulls_.contains(lease)) {
      store_.Release(lease);
    }
  }
  for (const auto& [lease, image] : by_lease) {
    if (kept_.try_emplace(lease, Copy{*image}).second) Fetch(lease);
  }
}

void Copies::RemoveWithdrawn(const api::ImageOrder::Keep& wanted) {
  std::set<std::string> names;
  for (const api::Image& image : wanted.images()) names.insert(image.name());
  const std::vector<std::string> leases = store_.Leases();
  for (const images::ImageInfo& info : store_.List()) {
    // Only a name with a lease was in the catalog. A name without a lease may be about to be
    // published.
    const std::string lease = CopyLease(info.name, info.digest);
    if (names.contains(info.name) || !std::ranges::contains(leases, lease)) continue;
    store_.Release(lease);
    store_.Remove(info.name, true, [](const Result<images::Removed>&) {});
  }
}

void Copies::Fetch(const std::string& lease) {
  Copy& copy = kept_.at(lease);
  copy.attempt = ++last_attempt_;
  copy.fetch = store_.AcquireCopy({lease, copy.image.name(), ""},
                                  {copy.image.platforms().begin(), copy.image.platforms().end()},
                                  context_.OnLoop([this, lease, attempt = copy.attempt](
                                                      const Result<images::UnpackedImage>& image) {
                                    const auto found = kept_.find(lease);
                                    if (found == kept_.end()) return store_.Release(lease);
                                    if (found->second.attempt == attempt) OnFetched(lease, image);
                                  }));
}

void Copies::OnFetched(const std::string& lease, const Result<images::UnpackedImage>& image) {
  Copy& copy = kept_.at(lease);
  copy.fetch.reset();
  if (image.ok() && copy.image.platforms_size() <= 1 && image->id == copy.image.id())
    return copy.fault.reset();
  // Each platform has an ID of its own, so for a multi-platform image compare with the local ID.
  const auto own = store_.Find("image@" + copy.image.digest());
  if (image.ok() && own.ok() && own->id == image->id &&
      std::ranges::includes(own->platforms, copy.image.platforms()))
    return copy.fault.reset();
  store_.Release(lease);
  if (!image.ok() && kCopyRetries.At(copy.failures - 1) < kLongestCopyRetry) {
    copy.fault =
        context_.logger.Raise("this manager has no copy of a loaded image yet; trying again",
                              {{"image", copy.image.name()}, {"error", image.status().message()}});
  }
  copy.retry =
      context_.loop->After(kCopyRetries.At(copy.failures++), [this, lease] { Fetch(lease); });
}

void Copies::Pull(const api::ImageOrder::Pull& order) {
  const std::string lease = CopyLease(order.image(), "");
  if (!copy_pulled_) return;
  PulledCopy& copy = pulls_[lease];
  copy.order = order;
  copy.attempts = 0;
  copy.ordered_again = copy.under_way;
  if (!copy.under_way) BeginPull(lease);
}

void Copies::BeginPull(const std::string& lease) {
  PulledCopy& copy = pulls_.at(lease);
  copy.retry.reset();
  copy.under_way = true;
  ++copy.attempts;
  copy.pull = store_.AcquirePacked(
      {lease, copy.order.image(), copy.order.registry_auth()}, [](const std::string&) {},
      context_.OnLoop([this, lease](const Result<images::UnpackedImage>& image) {
        OnPulled(lease, image.status());
      }));
}

void Copies::OnPulled(const std::string& lease, const Status& status) {
  store_.Release(lease);
  const auto found = pulls_.find(lease);
  if (found == pulls_.end()) return;
  PulledCopy& copy = found->second;
  copy.pull.reset();
  copy.under_way = false;
  if (std::exchange(copy.ordered_again, false)) return BeginPull(lease);
  const bool again = images::IsRetryable(status) && !images::IsDiskFull(status) &&
                     copy.attempts < kMostPullAttempts;
  if (!status.ok() && (!again || copy.attempts == 1)) {
    context_.logger.Warn(again ? "this manager has no copy of a service's image yet; trying again"
                               : "this manager could not pull a copy of a service's image",
                         {{"image", copy.order.image()}, {"error", status.message()}});
  }
  if (!again) {
    pulls_.erase(found);
    return;
  }
  copy.retry =
      context_.loop->After(kPullRetries.At(copy.attempts - 1), [this, lease] { BeginPull(lease); });
}

void Copies::DropAll() {
  pulls_.clear();
  Keep({});
}

}  // namespace swarm::image_sharing
