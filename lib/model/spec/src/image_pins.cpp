#include "service/image_pins.h"

#include <cstdint>

namespace swarm::services {
namespace {

using swarmd::v1::ImagePin;

ImagePin ScopeOfRun(const pb::TaskSpec& task, std::uint64_t job_iteration) {
  ImagePin scope;
  scope.set_image(task.container().image());
  scope.set_force_update(task.force_update());
  scope.set_job_iteration(job_iteration);
  return scope;
}

}  // namespace

ImagePin PinScopeOf(const pb::Service& service) {
  return ScopeOfRun(service.spec().task(), service.job_status().job_iteration().index());
}

ImagePin PinScopeOf(const Task& task) {
  return ScopeOfRun(*task.spec, task.extras ? task.extras->job_iteration : 0);
}

bool SameScope(const ImagePin& a, const ImagePin& b) {
  return a.image() == b.image() && a.force_update() == b.force_update() &&
         a.job_iteration() == b.job_iteration();
}

std::string PinnedDigestOf(const Reader& reader, const pb::Service& service) {
  const auto record = kImagePins.Get(reader, service.id());
  const bool is_current =
      record && !record->pins().empty() && SameScope(record->pins(0), PinScopeOf(service));
  return is_current ? record->pins(0).digest() : "";
}

Status KeepPinnedImage(Transaction& tx, const pb::Service& service, const pb::Service& restarted) {
  const auto stored = kImagePins.Get(tx, service.id());
  if (!stored || stored->pins().empty() || !SameScope(stored->pins(0), PinScopeOf(service)))
    return Status::Ok();
  const ImagePin& kept = stored->pins(0);
  swarmd::v1::ImagePins next;
  (*next.add_pins() = kept).set_force_update(restarted.spec().task().force_update());
  for (const ImagePin& pin : stored->pins()) {
    // Drop the pins of earlier restarts, or the record would grow with each restart.
    if (&pin == &kept || pin.image() != kept.image() || pin.digest() != kept.digest())
      *next.add_pins() = pin;
  }
  return kImagePins.Put(tx, service.id(), next);
}

void ForEachPinnedImage(const Reader& reader,
                        const std::function<void(const pb::ServiceSpec& spec)>& visit) {
  for (const auto& record : kImagePins.List(reader)) {
    const auto service = reader.Get<pb::Service>(record.key);
    if (!service) continue;
    pb::ServiceSpec spec;
    spec.mutable_annotations()->set_name(service->spec().annotations().name());
    for (const ImagePin& pin : record.value.pins()) {
      if (pin.digest().empty()) continue;
      spec.mutable_task()->mutable_container()->set_image(pin.image() + "@" + pin.digest());
      visit(spec);
    }
  }
}

}  // namespace swarm::services
