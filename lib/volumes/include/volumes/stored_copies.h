// Reads what the plugin local-volumes has stored, on any manager.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "swarm/store.h"
#include "swarmd/v1/local_volumes.pb.h"

namespace swarm::volumes {

// Each copy of a volume is a resource of this kind, with the volume's name in this custom index.
inline constexpr char kCopyKind[] = "swarmd.local-volume";
inline constexpr char kCopyNameIndex[] = "volume";
inline constexpr char kCopyUserIndex[] = "volume-user";  // the names of services

inline std::vector<::swarmd::v1::LocalVolume> StoredCopies(const Reader& store,
                                                           const std::string& name) {
  std::vector<::swarmd::v1::LocalVolume> copies;
  // The table has this index, so the search does not fail.
  (void)store.FindMessages(
      Table::kResource, By::Custom(kCopyNameIndex, name), [&](const MessagePtr& message) {
        const auto& resource = static_cast<const pb::Resource&>(*message);
        ::swarmd::v1::LocalVolume copy;
        if (resource.kind() == kCopyKind && copy.ParseFromString(resource.payload().value())) {
          copies.push_back(std::move(copy));
        }
        return true;
      });
  return copies;
}

}  // namespace swarm::volumes
