#include "lease_collector.h"

#include <utility>

#include "copies.h"
#include "swarmd/v1/images.calls.h"

namespace swarm::image_sharing {

void LeaseCollector::Schedule() {
  timer_ = context_.loop->After(kLeaseCheckInterval, [this] {
    Check();
    Schedule();
  });
}

void LeaseCollector::Check() {
  constexpr int kMaxLeases = 50'000;  // so that the request fits into a message
  api::CheckLeasesRequest request;
  for (std::string& lease : store_.Leases()) {
    if (!IsCopyLease(lease) && request.task_ids_size() < kMaxLeases) {
      request.add_task_ids(std::move(lease));
    }
  }
  if (request.task_ids().empty() || !uplink_.attached()) return gone_.clear();
  uplink_.Call(api::ImageCache::kCheckLeases, std::move(request), kSessionTimeout,
               [this](const auto& answer) {
                 if (!answer.ok()) return;
                 // A task that the cluster has forgotten may still be stopping, so wait for two
                 // checks in a row.
                 const auto& gone = (*answer)->gone();
                 const auto before =
                     std::exchange(gone_, std::set<std::string>(gone.begin(), gone.end()));
                 for (const std::string& task : gone_) {
                   if (before.contains(task)) store_.Release(task);
                 }
               });
}

}  // namespace swarm::image_sharing
