#include "builder/build_names.h"

#include <string_view>

#include "base/encoding.h"
#include "registry/pinning.h"
#include "registry/reference.h"

namespace swarm::ctl {
namespace {

constexpr std::string_view kBuildPrefix = "build-";
// The dot sets these names apart from the builds of a tag "run".
constexpr std::string_view kOneOffPrefix = "run.build-";
constexpr std::size_t kBuildIdDigits = 12;
constexpr std::size_t kLongestTag = 128;

std::string WithSuffix(const std::string& name, std::string_view prefix, const std::string& id) {
  const std::size_t tag_at = name.rfind(':') + 1;
  const std::string tag = name.substr(tag_at, kLongestTag - 1 - prefix.size() - kBuildIdDigits);
  return name.substr(0, tag_at) + (tag == "latest" ? "" : tag + "-") + std::string(prefix) +
         id.substr(0, kBuildIdDigits);
}

}  // namespace

std::string BuildName(const std::string& name, const std::string& id) {
  return WithSuffix(name, kBuildPrefix, id);
}

std::string OneOffBuildName(const std::string& name, const std::string& id) {
  return WithSuffix(name, kOneOffPrefix, id);
}

bool IsOneOffBuild(const std::string& image) {
  const std::string id = BuildIdIn(image);
  return !id.empty() && TaggedName(image).ends_with(std::string(kOneOffPrefix) + id);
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
