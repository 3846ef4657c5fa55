// The owners of volumes and loaded images, as one state of the store has them.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "access/owner_records.h"
#include "swarm/store.h"

namespace swarm::access {

struct OwnerEntry {
  std::string stack;  // empty: none
  // Null until the owner is stored. Until then it is the first user's stack.
  std::shared_ptr<const pb::Resource> record = nullptr;
};

struct OwnerTable {
  std::map<std::string, OwnerEntry> owners;  // by Owner::name
  // What has data or, for a volume, is mounted by a service.
  std::set<std::string> present;
};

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
