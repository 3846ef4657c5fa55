#include "model/mount.h"

#include <algorithm>

#include "base/strings.h"
#include "model/paths.h"
#include "model/stack.h"

namespace swarm::model {
namespace {

bool IsBuiltInDriver(std::string_view driver) { return driver.empty() || driver == "local"; }

std::string_view DriverOption(const DriverOptions& options, const char* key) {
  const auto found = options.find(key);
  return found != options.end() ? std::string_view(found->second) : "";
}

}  // namespace

bool IsOnLocalDisk(std::string_view driver, const DriverOptions& options) {
  constexpr std::string_view kOthers[] = {"nfs",    "cifs",  "smb",  "ceph",  "glusterfs",
                                          "lustre", "davfs", "fuse", "tmpfs", "9p"};
  const std::string_view type = DriverOption(options, "type");
  return IsBuiltInDriver(driver) &&
         std::ranges::none_of(kOthers, [type](auto other) { return type.starts_with(other); });
}

bool HasMountFlag(const DriverOptions& options, std::string_view flag) {
  return std::ranges::contains(base::Split(DriverOption(options, "o"), ','), flag);
}

std::string BoundFolder(std::string_view driver, const DriverOptions& options) {
  const std::string_view device = DriverOption(options, "device");
  const bool binds = IsBuiltInDriver(driver) && device.starts_with('/') &&
                     (HasMountFlag(options, "bind") || HasMountFlag(options, "rbind"));
  return std::string(binds ? device : "");
}

Mount::Kind Mount::kind() const {
  switch (spec_->type()) {
    case pb::Mount::VOLUME:
      return spec_->source().empty() ? Kind::kAnonymous : Kind::kVolume;
    case pb::Mount::BIND:
      return Kind::kFolder;
    case pb::Mount::CLUSTER:
      return Kind::kCluster;
    case pb::Mount::TMPFS:
      return Kind::kMemory;
    default:
      return Kind::kOther;
  }
}

std::string Mount::source() const {
  return Is(Kind::kFolder) ? CleanPath(spec_->source()) : spec_->source();
}

std::string Mount::target() const { return CleanPath(spec_->target()); }

bool Mount::HoldsData() const {
  if (Is(Kind::kFolder)) return MayHoldData(source());
  return !Is(Kind::kMemory) && !Is(Kind::kOther);
}

bool Mount::HoldsDataOnNode() const {
  if (Is(Kind::kFolder)) return HoldsData();
  return Is(Kind::kVolume) && IsOnLocalDisk(driver(), driver_options());
}

std::string Mount::DataKey() const {
  if (!HoldsData() || Is(Kind::kAnonymous)) return "";
  if (Is(Kind::kFolder)) return source();
  if (Is(Kind::kCluster)) return "cluster:" + source();
  const std::string bound = folder();
  const std::string& part = spec_->volume_options().subpath();
  return (bound.empty() ? source() : bound) + (part.empty() ? "" : CleanPath(part));
}

std::string_view Mount::driver() const {
  const std::string& name = spec_->volume_options().driver_config().name();
  return IsBuiltInDriver(name) ? "" : std::string_view(name);
}

const DriverOptions& Mount::driver_options() const {
  return spec_->volume_options().driver_config().options();
}

bool Mount::IsPlainVolume() const {
  return spec_->type() == pb::Mount::VOLUME && driver().empty() && driver_options().empty();
}

std::string Mount::folder() const {
  if (Is(Kind::kFolder)) return source();
  const std::string bound = BoundFolder(driver(), driver_options());
  return bound.empty() ? "" : CleanPath(bound);
}

const std::string* Mount::declaring_stack() const {
  return StackLabelIn(spec_->volume_options().labels());
}

std::vector<Mount> MountsOf(const pb::ContainerSpec& container) {
  return {container.mounts().begin(), container.mounts().end()};
}

}  // namespace swarm::model
