// The owners of volumes and loaded images, as one state of the store has them.
//
// A volume pattern is an Owner::name that stands for the many volumes of a templated mount source.
// It consists of their common prefix (the fixed part), followed by `*` for any text or by `#` for
// any text without `_`.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "access/owner_records.h"
#include "model/mount.h"
#include "swarm/store.h"

namespace swarm::access {

// The longest volume name, and the longest fixed part of a volume pattern.
inline constexpr std::size_t kLongestName = 255;

struct OwnerEntry {
  std::string stack;  // empty if no stack owns the name
  // Null until the owner is stored. Until then, `stack` is derived from the name's first user.
  std::shared_ptr<const pb::Resource> record = nullptr;

  bool SetByAdministrator() const {
    return record && !record->annotations().labels().contains(kAutomaticLabel);
  }
};

struct OwnerTable {
  std::map<std::string, OwnerEntry> owners;  // by Owner::name
  // The names of the volumes or images that exist, and of the volumes that a service mounts. The
  // set also has the volume patterns of each service's previous spec, because a rollback restores
  // that spec unchecked.
  std::set<std::string> present;
};

// Returns the stack patterns of each deployer's grant.
std::vector<std::vector<std::string>> DeployerStacks(const Reader& store);

OwnerTable VolumeOwners(const Reader& store);
OwnerTable ImageOwners(const Reader& store);

// Returns whether the mount names a local or a cluster volume.
bool MountsVolume(const model::Mount& mount);
// Returns the Owner::name of the volume, or pattern of volumes, that this mount source can refer
// to. `service` is the service's name.
std::string VolumeNameOf(std::string_view source, std::string_view service);
// Returns whether `volume` is a volume pattern, as defined at the top of this file.
bool IsPattern(std::string_view volume);
std::string_view FixedPart(std::string_view volume);
bool MayBeSameVolume(std::string_view a, std::string_view b);

// Returns the Owner::name of an image, or "" if `image` is not a valid reference.
std::string RepositoryOf(const std::string& image);
// Returns whether services commonly pull this repository from Docker Hub.
bool IsWellKnownImage(std::string_view repository);

// Returns whether `name` begins with `stack` followed by one of the separators.
bool BeginsWithStack(std::string_view name, std::string_view stack, std::string_view separators);

}  // namespace swarm::access
