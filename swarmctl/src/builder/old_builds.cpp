#include "builder/old_builds.h"

#include "builder/build_names.h"
#include "image/calls.h"
#include "registry/pinning.h"

namespace swarm::ctl {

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

Status RemoveUnusedBuilds(Invocation& run, std::set<std::string> builds) {
  if (builds.empty()) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(const auto all, run.client.Call<pb::ListServicesResponse>(
                                             "ListServices", pb::ListServicesRequest()));
  for (const pb::Service& service : all.services()) {
    builds.erase(DigestIn(service.spec().task().container().image()));
    builds.erase(DigestIn(service.previous_spec().task().container().image()));
  }
  if (builds.empty()) return Status::Ok();
  const auto listed = ListImages(run);
  // The node keeps no images, so the builds were pushed.
  if (listed.status().code() == Code::kFailedPrecondition) return Status::Ok();
  SWARM_RETURN_IF_ERROR(listed.status());
  for (const swarmd::v1::Image& image : listed->images()) {
    if (!image.loaded() || BuildIdIn(image.name()).empty() || !builds.contains(image.digest())) {
      continue;
    }
    SWARM_RETURN_IF_ERROR(RemoveImage(run, image.name(), false).status());
    run.out += "image " + TaggedName(image.name()) + " removed\n";
  }
  return Status::Ok();
}

}  // namespace swarm::ctl
