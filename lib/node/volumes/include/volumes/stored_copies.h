// Reads the records of the plugin local-volumes, on any manager. A *copy* is a volume or folder on
// one node. A plugin that only asks whether data exists uses service_data/catalog.h instead.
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
inline constexpr char kCopyUserIndex[] = "volume-user";  // an index by the names of services

// Returns the copies of the volume `name`. With the index kCopyUserIndex, `name` is a service's
// name, and the result has the copies that the service uses.
inline std::vector<::swarmd::v1::LocalVolume> StoredCopies(const Reader& store,
                                                           const std::string& name,
                                                           const char* index = kCopyNameIndex) {
  std::vector<::swarmd::v1::LocalVolume> copies;
  // The table has this index, so the search does not fail.
  (void)store.ForEach<pb::Resource>(By::Custom(index, name), [&](const pb::Resource& resource) {
    ::swarmd::v1::LocalVolume copy;
    if (resource.kind() == kCopyKind && copy.ParseFromString(resource.payload().value())) {
      copies.push_back(std::move(copy));
    }
  });
  return copies;
}

}  // namespace swarm::volumes
