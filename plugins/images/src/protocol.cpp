#include "protocol.h"

#include <google/protobuf/util/time_util.h>

#include "registry/reference.h"
#include "swarm/times.h"

namespace swarm::image_sharing {

constexpr std::size_t kMaxImageBytes = 1024;

api::Image ToImage(const images::ImageInfo& info) {
  api::Image out;
  out.set_id(info.id);
  out.set_name(info.name);
  out.set_digest(info.digest);
  out.set_manifest(info.manifest);
  out.set_size(info.size);
  out.set_loaded(info.loaded);
  out.set_loaded_here(info.loaded_here);
  if (info.loaded) out.mutable_platforms()->Assign(info.platforms.begin(), info.platforms.end());
  SetTimestamp(info.named_at, out.mutable_named_at());
  if (!google::protobuf::util::TimeUtil::FromString(info.created, out.mutable_created_at())) {
    out.clear_created_at();
  }
  // Drop an implausible creation time. Reproducible builds write the year 1 or 1970, which means
  // nothing, and an extreme year would overflow a WallTime.
  constexpr std::int64_t kYear2200 = 7'258'118'400;
  const std::int64_t created = out.created_at().seconds();
  if (created <= 0 || created > kYear2200) out.clear_created_at();
  out.set_files_digest(info.files_digest);
  // The image's volumes are needed only for a warning, so drop them if they would make the report
  // too large.
  out.mutable_volumes()->Assign(info.volumes.begin(), info.volumes.end());
  if (out.ByteSizeLong() > kMaxImageBytes * 3 / 4) out.clear_volumes();
  api::ImageDefaults& defaults = *out.mutable_defaults();
  defaults.set_platform(info.platform);
  defaults.set_has_health_check(info.has_health_check);
  defaults.mutable_exposed_ports()->Assign(info.exposed_ports.begin(), info.exposed_ports.end());
  if (out.ByteSizeLong() > kMaxImageBytes * 7 / 8) defaults.clear_exposed_ports();
  defaults.mutable_entrypoint()->Assign(info.entrypoint.begin(), info.entrypoint.end());
  defaults.mutable_command()->Assign(info.cmd.begin(), info.cmd.end());
  if (out.ByteSizeLong() > kMaxImageBytes * 7 / 8) {
    defaults.clear_entrypoint();
    defaults.clear_command();
  }
  if (out.ByteSizeLong() > kMaxImageBytes) out.clear_defaults();
  return out;
}

void AddRemoved(const images::Removed& removed, api::RemoveImagesResponse* out) {
  for (const std::string& name : removed.names) out->add_names(name);
  for (const std::string& id : removed.ids) out->add_ids(id);
  out->set_freed_bytes(out->freed_bytes() + removed.bytes);
}

std::string_view PinnedDigest(std::string_view full_name) {
  const std::size_t at = full_name.find('@');
  return at == std::string_view::npos ? std::string_view() : full_name.substr(at + 1);
}

bool NameMatches(std::string_view full_name, const api::Image& image) {
  const std::string_view pinned = PinnedDigest(full_name);
  if (pinned.empty()) return image.name() == full_name;
  return image.digest() == pinned || image.manifest() == pinned;
}

bool IsWellFormed(const api::Image& image) {
  constexpr std::int64_t kMaxSeconds = 9'000'000'000;  // the range of a WallTime
  for (const auto* time : {&image.named_at(), &image.created_at()}) {
    if (time->seconds() < 0 || time->seconds() > kMaxSeconds) return false;
    if (time->nanos() < 0 || time->nanos() > 999'999'999) return false;
  }
  if (image.ByteSizeLong() > kMaxImageBytes || image.nodes_size() > 0) return false;
  if (!registry::IsDigest(image.id()) || !registry::IsDigest(image.digest()) ||
      !registry::IsDigest(image.manifest())) {
    return false;
  }
  if (image.name().empty()) return true;
  const auto full = images::FullName(image.name());
  return full.ok() && *full == image.name();
}

std::string KeyOf(std::string_view text) {
  const std::string digest = registry::DigestOf(text);
  return digest.substr(digest.size() - 32);
}

}  // namespace swarm::image_sharing
