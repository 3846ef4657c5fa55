#include "volume_catalog.h"

#include <algorithm>

#include "returning.h"
#include "swarm/times.h"
#include "volumes/stored_copies.h"

namespace swarm::local_volumes {

bool VolumeCatalog::HasDataOnNodes(const std::string& service, const Reader& store) const noexcept {
  // The orchestrator asks for each new task, so this search parses no record.
  bool found = false;
  (void)store.ForEach<pb::Resource>(By::Custom(volumes::kCopyUserIndex, service),
                                    [&found](const pb::Resource&) {
                                      found = true;
                                      return false;
                                    });
  return found;
}

bool VolumeCatalog::HasVolume(const std::string& name, const Reader& store) const noexcept {
  return std::ranges::any_of(volumes::StoredCopies(store, name), [](const auto& copy) {
    return copy.state() != swarmd::v1::LocalVolume::SET_ASIDE;
  });
}

bool VolumeCatalog::HasAnonymousVolume(const std::string& service, const std::string& target,
                                       const Reader& store) const noexcept {
  return std::ranges::any_of(
      volumes::StoredCopies(store, service, volumes::kCopyUserIndex),
      [&target](const auto& copy) { return copy.volume().slot().target() == target; });
}

bool VolumeCatalog::WasReplacedSince(const std::string& service, WallTime time,
                                     const Reader& store) const noexcept {
  return std::ranges::any_of(
      volumes::StoredCopies(store, service, volumes::kCopyUserIndex), [time](const auto& copy) {
        return copy.has_refilled_at() && ToWallTime(copy.refilled_at()) > time;
      });
}

std::string VolumeCatalog::FormerId(const pb::ServiceSpec& spec,
                                    const Reader& store) const noexcept {
  return FormerIdOf(store, spec);
}

}  // namespace swarm::local_volumes
