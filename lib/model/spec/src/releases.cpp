#include "service/releases.h"

#include "service/image_pins.h"
#include "service/released_image.h"
#include "swarmd/v1/releases.pb.h"

namespace swarm::services {

void ForEachKeptSpec(const Reader& reader,
                     const std::function<void(const pb::ServiceSpec& spec)>& visit) {
  ForEachPinnedImage(reader, visit);
  const By kinds = By::Or({By::OfKind(kReleaseKind), By::OfKind(kVersionsKind)});
  (void)reader.ForEach<pb::Resource>(kinds, [&visit](const pb::Resource& record) {
    const auto& payload = record.payload();
    if (swarmd::v1::Release release; payload.UnpackTo(&release)) {
      for (auto& [name, service] : *release.mutable_services()) {
        visit(service.spec());
        const std::string digest = PinOfReleasedImage(service.image_digest()).digest();
        if (digest.empty()) continue;
        // Add the digest, because the tag may point to another image by now.
        *service.mutable_spec()->mutable_task()->mutable_container()->mutable_image() +=
            "@" + digest;
        visit(service.spec());
      }
    } else if (swarmd::v1::ServiceVersions versions; payload.UnpackTo(&versions)) {
      for (const pb::ServiceSpec& spec : versions.specs()) visit(spec);
    }
  });
}

std::set<std::string> KeptPayloads(const Reader& reader) {
  std::set<std::string> out;
  ForEachKeptSpec(reader, [&out](const pb::ServiceSpec& spec) {
    for (const auto& use : spec.task().container().secrets()) out.insert(use.secret_id());
    for (const auto& use : spec.task().container().configs()) out.insert(use.config_id());
  });
  return out;
}

std::vector<ReleaseSummary> KeptReleases(const Reader& reader) {
  std::vector<ReleaseSummary> out;
  (void)reader.ForEach<pb::Resource>(By::OfKind(kReleaseKind), [&](const pb::Resource& record) {
    swarmd::v1::Release release;
    if (!record.payload().UnpackTo(&release)) return;
    const bool by_user = release.user().starts_with("grant:") || release.client().empty();
    out.push_back({release.stack(), release.number(), release.created_at(),
                   by_user ? release.user() : release.client()});
  });
  return out;
}

}  // namespace swarm::services
