#include "builder/old_builds.h"

#include <algorithm>
#include <cstdint>
#include <map>

#include "builder/build_names.h"
#include "image/calls.h"
#include "manager/adapter.h"
#include "manager/releases.h"
#include "output/words.h"
#include "registry/pinning.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

Result<std::set<std::string>> NeededDigests(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const auto all,
                         run.client.Call(pb::Control::kListServices, pb::ListServicesRequest()));
  std::set<std::string> needed;
  for (const pb::Service& service : all.services()) {
    needed.insert(DigestIn(service.spec().task().container().image()));
    needed.insert(DigestIn(service.previous_spec().task().container().image()));
  }
  SWARM_ASSIGN_OR_RETURN(const auto kept, ListReleaseNeeds(run.client));
  for (const auto& needs : kept.needs()) {
    for (const std::string& image : needs.images()) needed.insert(DigestIn(image));
  }
  return needed;
}

// A series is all builds of one image name. Its key is a build's name without the ID, or "" for an
// image that is not a loaded build.
std::string SeriesOf(const swarmd::v1::Image& image) {
  const std::string id = image.loaded() ? BuildIdIn(image.name()) : "";
  const std::string name = TaggedName(image.name());
  return id.empty() ? id : name.substr(0, name.size() - id.size());
}

// Returns the name of each series' newest build. In Docker it would have the tag, and the next
// `compose up` deploys it.
std::set<std::string> TaggedBuilds(const swarmd::v1::ListImagesResponse& listed) {
  std::map<std::string, const swarmd::v1::Image*> newest;
  for (const swarmd::v1::Image& image : listed.images()) {
    if (SeriesOf(image).empty() || IsOneOffBuild(image.name())) continue;
    const swarmd::v1::Image*& known = newest[SeriesOf(image)];
    if (known == nullptr || ToWallTime(image.named_at()) > ToWallTime(known->named_at()))
      known = &image;
  }
  std::set<std::string> out;
  for (const auto& [series, image] : newest) out.insert(image->name());
  return out;
}

}  // namespace

std::set<std::string> BuildsOf(const pb::ListServicesResponse& services) {
  std::set<std::string> out;
  for (const pb::Service& service : services.services()) {
    for (const pb::ServiceSpec* spec : {&service.spec(), &service.previous_spec()}) {
      const std::string& image = spec->task().container().image();
      if (!BuildIdIn(image).empty()) out.insert(DigestIn(image));
    }
  }
  return out;
}

Status RemoveUnusedBuilds(Invocation& run, const std::set<std::string>& builds) {
  if (builds.empty()) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(const std::set<std::string> needed, NeededDigests(run));
  const auto listed = ListImages(run);
  // Nothing to remove: the node keeps no images, so the builds were pushed.
  if (IsLacking(listed.status())) return Status::Ok();
  SWARM_RETURN_IF_ERROR(listed.status());
  const std::set<std::string> tagged = TaggedBuilds(*listed);
  // Keep builds newer than `builds`: they may belong to a deployment that is still in progress.
  std::map<std::string, WallTime> newest;
  for (const swarmd::v1::Image& image : listed->images()) {
    if (SeriesOf(image).empty() || !builds.contains(image.digest())) continue;
    WallTime& time = newest[SeriesOf(image)];
    time = std::max(time, ToWallTime(image.named_at()));
  }
  for (const swarmd::v1::Image& image : listed->images()) {
    const auto series = newest.find(SeriesOf(image));
    if (series == newest.end() || ToWallTime(image.named_at()) > series->second ||
        needed.contains(image.digest()) || tagged.contains(image.name())) {
      continue;
    }
    SWARM_RETURN_IF_ERROR(RemoveImage(run, image.name(), false).status());
    run.out += "image " + TaggedName(image.name()) + " removed\n";
  }
  return Status::Ok();
}

Result<swarmd::v1::RemoveImagesResponse> RemoveAllUnusedBuilds(Invocation& run) {
  swarmd::v1::RemoveImagesResponse out;
  SWARM_ASSIGN_OR_RETURN(const auto listed, ListImages(run));
  const std::set<std::string> tagged = TaggedBuilds(listed);
  std::map<std::string, std::string> builds;  // digests by name
  for (const swarmd::v1::Image& image : listed.images()) {
    if (!SeriesOf(image).empty() && !tagged.contains(image.name()))
      builds[image.name()] = image.digest();
  }
  // A worker cannot tell which builds are needed.
  if (builds.empty() || !listed.pins_tags()) return out;
  SWARM_ASSIGN_OR_RETURN(const std::set<std::string> needed, NeededDigests(run));
  for (const auto& [name, digest] : builds) {
    if (needed.contains(digest)) continue;
    const auto removed = RemoveImage(run, name, false);
    // A service may name the build by its tag alone.
    if (removed.status().code() == Code::kFailedPrecondition) continue;
    SWARM_RETURN_IF_ERROR(removed.status());
    const std::uint64_t freed = out.freed_bytes() + removed->freed_bytes();
    out.MergeFrom(*removed);
    out.set_freed_bytes(freed);
  }
  return out;
}

}  // namespace swarm::ctl
