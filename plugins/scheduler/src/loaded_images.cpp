#include "loaded_images.h"

#include <algorithm>

#include "base/strings.h"
#include "constraint/constraint.h"
#include "constraint/platforms.h"
#include "registry/reference.h"
#include "swarmd/v1/images.pb.h"

namespace swarm::scheduler {
namespace {

// Returns the machine names, as in `uname -m`, of the kernels that run a platform like
// "linux/arm/v7".
std::vector<std::string> MachinesFor(const std::string& platform) {
  const std::vector<std::string> parts = base::SplitNonEmpty(platform, "/");
  if (parts.size() < 2) return {};
  if (parts[1] == "386") return {"i686", "x86_64"};
  if (parts[1] == "loong64") return {"loongarch64"};
  if (parts[1] != "arm") return {parts[1]};
  std::vector<std::string> out = {"armv7l", "armv8l", "aarch64"};
  if (parts.back() == "v5" || parts.back() == "v6") out.emplace_back("armv6l");
  return out;
}

bool AllowsNodeWith(const pb::Placement& placement, const pb::Placement& limit,
                    const Reader& store) {
  const auto constraints = constraint::Parse(placement.constraints());
  bool found = false;
  (void)store.ForEach<pb::Node>(By::All(), [&](const pb::Node& node) {
    found = constraint::HasPlatform(limit, node) &&
            (!constraints.ok() || constraint::Match(*constraints, node)) &&
            (placement.platforms().empty() || constraint::HasPlatform(placement, node));
    return !found;
  });
  return found;
}

}  // namespace

bool LoadedImages::Follow(const pb::Resource& record, bool removed) {
  if (record.kind() != kKind) return false;
  images_.erase(record.id());
  swarmd::v1::Image image;
  if (!removed && record.payload().UnpackTo(&image) && !image.platforms().empty()) {
    images_[record.id()] = {
        image.name(), image.digest(), {image.platforms().begin(), image.platforms().end()}};
  }
  return true;
}

pb::Placement LoadedImages::LimitOf(const pb::TaskSpec& task) const {
  if (images_.empty()) return {};
  const auto wanted = registry::ParseReference(task.container().image());
  if (!wanted.ok()) return {};
  const std::string name = wanted->registry + "/" + wanted->repository + ":" + wanted->tag;
  const auto found = std::ranges::find_if(images_, [&](const auto& entry) {
    return wanted->digest.empty() ? entry.second.name == name
                                  : entry.second.digest == wanted->digest;
  });
  if (found == images_.end()) return {};
  pb::Placement limit;
  for (const std::string& platform : found->second.platforms) {
    for (const std::string& machine : MachinesFor(platform))
      limit.add_platforms()->set_architecture(machine);
  }
  // If the image has a single architecture and no suitable node has it, set no limit and let the
  // node decide. The image may be mislabelled, or the node may emulate the architecture.
  if (found->second.platforms.size() == 1 &&
      !AllowsNodeWith(task.placement(), limit, *context_.Read()))
    return {};
  return limit;
}

}  // namespace swarm::scheduler
