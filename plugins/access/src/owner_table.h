// The owners of volumes and loaded images, as one state of the store has them.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "access/owner_records.h"
#include "swarm/store.h"

namespace swarm::access {

// Of a volume, and of the fixed part of a pattern.
inline constexpr std::size_t kLongestName = 255;

struct OwnerEntry {
  std::string stack;  // empty: none
  // Null until the owner is stored. Until then it is the first user's stack.
  std::shared_ptr<const pb::Resource> record = nullptr;

  bool SetByAdministrator() const {
    return record && !record->annotations().labels().contains(kAutomaticLabel);
  }
};

struct OwnerTable {
  std::map<std::string, OwnerEntry> owners;  // by Owner::name
  // What has data or, for a volume, is mounted by a service. A pattern is also present while
  // a service's previous version has it, since a failed update brings that back without a check.
  std::set<std::string> present;
};

// The patterns of each deployer's grant.
std::vector<std::vector<std::string>> DeployerStacks(const Reader& store);

OwnerTable VolumeOwners(const Reader& store);
OwnerTable ImageOwners(const Reader& store);

// Whether it names a local or a cluster volume.
bool MountsVolume(const pb::Mount& mount);
// The Owner::name of what a mount with this source can mean. `service` is the service's name.
std::string VolumeNameOf(std::string_view source, std::string_view service);
// Whether an Owner::name stands for many volumes, and the text that they all begin with.
bool IsPattern(std::string_view volume);
std::string_view FixedPart(std::string_view volume);
bool MayBeSameVolume(std::string_view a, std::string_view b);

// The Owner::name of an image; empty if it is no reference.
std::string RepositoryOf(const std::string& image);
// Whether services commonly pull this repository from Docker Hub.
bool IsWellKnownImage(std::string_view repository);

// Whether `name` is `stack`, one of the separators, and any text.
bool BeginsWithStack(std::string_view name, std::string_view stack, std::string_view separators);

}  // namespace swarm::access
