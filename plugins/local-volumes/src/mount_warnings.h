// Warnings about a service's mounts. A data plan (data_plan.h) shows them before the service is
// written, and ListNotices shows them afterwards.
// Threading: [any]; pure functions.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "users.h"

namespace swarm::local_volumes {

// Joins the items, and shortens a long list to "a, b, c, d, e and 7 more".
std::string ShortList(std::vector<std::string> items);

struct MountedCopy {
  Copy copy;
  std::string target;
  std::uint64_t slot = 0;
};
// Returns the copies (volumes or folders on a node) in which this version of the service has data.
std::vector<MountedCopy> DataOf(const Reader& store, const ServicePtr& service);
// Like DataOf, but includes the versions that still run, because this version may never have
// started.
std::vector<MountedCopy> DataInUse(const Reader& store, const ServicePtr& service);

// Describes what happens to the data in `former` if `next` replaces the service that uses it.
// Returns "" if nothing changes.
std::string ChangeWarning(const Reader& store, const MountedCopy& former, const ServicePtr& next);
// Warns of mounts that keep their volume's name, but get different files through a subpath or
// driver options, and of new mounts that hide files of another mount. `before` is null for a new
// service.
std::vector<std::string> OtherFilesWarnings(const Reader& store, const ServicePtr& before,
                                            const ServicePtr& next);
// Warns if the files in a slot's anonymous volume may hide the files of a new image. Otherwise
// returns "".
std::string HiddenFilesWarning(const MountedCopy& former, const pb::Service& before,
                               const ServicePtr& next);
// Returns a text such as "volume data on node n1", and says so if the copy will expire.
std::string DescribeWithExpiry(const Copy& copy, bool service_ends);
std::vector<std::string> ReplicaWarnings(const Reader& store, const ServicePtr& service);
// Warns if the order start-first causes two writers, or has no effect. Otherwise returns "".
std::string StartFirstWarning(const Reader& store, const ServicePtr& service);
// Warns if the service mounts data next to an image's VOLUME instead of at it, so that the VOLUME's
// files go to an anonymous volume. `image_volumes` lists known VOLUMEs of the image, in addition to
// those that the service has had.
std::vector<std::string> ImageVolumeWarnings(const Reader& store, const ServicePtr& service,
                                             std::set<std::string> image_volumes);

}  // namespace swarm::local_volumes
