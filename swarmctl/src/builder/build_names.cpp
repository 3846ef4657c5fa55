#include "builder/build_names.h"

#include <string_view>

#include "base/encoding.h"
#include "registry/pinning.h"
#include "registry/reference.h"

namespace swarm::ctl {
namespace {

constexpr std::string_view kBuildPrefix = "build-";
constexpr std::size_t kBuildIdDigits = 12;
// A tag has at most 128 characters. This many remain for the user's tag before the suffix.
constexpr std::size_t kMaxKeptOfTag = 128 - 1 - kBuildPrefix.size() - kBuildIdDigits;

}  // namespace

std::string BuildName(const std::string& name, const std::string& id) {
  const std::size_t tag_at = name.rfind(':') + 1;
  const std::string tag = name.substr(tag_at, kMaxKeptOfTag);
  return name.substr(0, tag_at) + (tag == "latest" ? "" : tag + "-") + std::string(kBuildPrefix) +
         id.substr(0, kBuildIdDigits);
}

std::string BuildIdIn(const std::string& image) {
  const std::string name = TaggedName(image);
  if (name.size() < kBuildIdDigits) return "";
  const std::size_t id_at = name.size() - kBuildIdDigits;
  const std::string id = name.substr(id_at);
  return name.substr(0, id_at).ends_with(kBuildPrefix) && base::ParseHex(id) ? id : "";
}

bool IsBuildOf(const std::string& image, const std::string& name) {
  const std::string id = BuildIdIn(image);
  return !id.empty() && TaggedName(image) == BuildName(name, id);
}

bool NamesRegistry(const std::string& image) {
  const auto reference = registry::ParseReference(image);
  return reference.ok() &&
         (reference->registry != registry::kDockerHub || image.starts_with("docker.io/") ||
          image.starts_with("index.docker.io/"));
}

}  // namespace swarm::ctl
