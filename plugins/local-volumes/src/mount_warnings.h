// What a user has to know of a service's mounts. Plans say it before the write, and notices after
// it. Threading: [any]; pure functions.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "users.h"

namespace swarm::local_volumes {

// "a, b, c and 7 more".
std::string ShortList(std::vector<std::string> items);

struct MountedCopy {
  Copy copy;
  std::string target;
  std::uint64_t slot = 0;
};
// The copies in which this version of a service has data.
std::vector<MountedCopy> DataOf(const Reader& store, const ServicePtr& service);
// The same with the data of the versions that still run, since this one may never have started.
std::vector<MountedCopy> DataInUse(const Reader& store, const ServicePtr& service);

// What becomes of the data if `next` follows its user. "" if nothing changes.
std::string ChangeWarning(const Reader& store, const MountedCopy& former, const ServicePtr& next);
// For the mounts that keep their volume's name, but get other files by a subpath or by options.
// `before` is null for a new service.
std::vector<std::string> OtherFilesWarnings(const Reader& store, const ServicePtr& before,
                                            const ServicePtr& next);
// "" unless the files of a slot's volume may hide those of a new image.
std::string HiddenFilesWarning(const MountedCopy& former, const pb::Service& before,
                               const ServicePtr& next);
// "volume data on node n1", and for how long it is kept.
std::string FateOf(const Copy& copy, bool service_ends);
std::vector<std::string> ReplicaWarnings(const Reader& store, const ServicePtr& service);
// "" if there is none.
std::string StartFirstWarning(const Reader& store, const ServicePtr& service);
// `image_volumes`: the VOLUMEs that are known besides those that the service has had.
std::vector<std::string> ImageVolumeWarnings(const Reader& store, const ServicePtr& service,
                                             std::set<std::string> image_volumes);

}  // namespace swarm::local_volumes
