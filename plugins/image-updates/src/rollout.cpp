#include "rollout.h"

#include <utility>

#include "model/service.h"
#include "registry/reference.h"
#include "service/version.h"

namespace swarm::image_updates {

std::optional<Image> FollowedBy(const pb::Service& service) {
  const pb::ServiceSpec& spec = service.spec();
  if (!model::Of(spec).Value(option::kImageUpdates)) return std::nullopt;
  // Jobs follow no tag, because they run only once.
  const bool is_long_running = spec.has_replicated() || spec.has_global();
  if (!is_long_running || !spec.task().has_container()) return std::nullopt;
  const pb::ContainerSpec& container = spec.task().container();
  const auto reference = registry::ParseReference(container.image());
  // A name with a digest and no tag always means the same image.
  if (!reference.ok() || reference->tag.empty()) return std::nullopt;
  return Image{std::string(registry::WithoutDigest(container.image())),
               container.pull_options().registry_auth()};
}

bool IsDue(const pb::Service& service, const Image& image, std::string_view digest) {
  if (FollowedBy(service) != image || model::Of(service).IsStopped()) return false;
  switch (service.update_status().state()) {
    case pb::UpdateStatus::UPDATING:
    case pb::UpdateStatus::ROLLBACK_STARTED:
    case pb::UpdateStatus::ROLLBACK_PAUSED:  // an operator must look at the service first
      return false;
    default:
      break;
  }
  const pb::ServiceSpec& spec = service.spec();
  if (model::Of(spec).Get(option::kImageUpdatesTried) == digest) return false;
  return spec.task().container().image() != registry::WithDigest(image.name, digest);
}

bool SkipsNextDigest(const pb::Service& service, const Image& image) {
  return model::Of(service).Get(option::kImageUpdatesTried) == image.name;
}

void Pin(std::string_view digest, pb::Service* service) {
  pb::ServiceSpec next = service->spec();
  option::kImageUpdatesTried.Erase(next.mutable_annotations()->mutable_labels());
  pb::ContainerSpec* container = next.mutable_task()->mutable_container();
  container->set_image(registry::WithDigest(container->image(), digest));
  services::BeginVersion(std::move(next), service);
  auto* previous = service->mutable_previous_spec()->mutable_annotations();
  option::kImageUpdatesTried.Set(previous->mutable_labels(), digest);
}

}  // namespace swarm::image_updates
