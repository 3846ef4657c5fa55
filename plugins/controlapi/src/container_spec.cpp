// A container's spec, with its placeholders tried on a task that does not exist.
#include <algorithm>
#include <set>
#include <string>
#include <string_view>

#include "durations.h"
#include "errors.h"
#include "gotext/gotext.h"
#include "messages.h"
#include "registry/reference.h"
#include "service_spec.h"
#include "template/expand.h"

namespace swarm::controlapi {
namespace {

const templates::Context& DummyTask() {
  static const templates::Context kContext = [] {
    templates::Context c;
    c.service = {"serviceid", "servicename", {}};
    c.node = {"nodeid", "nodeHostname", "architecture", "os"};
    c.task = {"", "taskname", "1"};
    return c;
  }();
  return kContext;
}

bool HasPlaceholder(std::string_view text) { return text.find("{{") != std::string_view::npos; }

template <class Map>
bool MapHasPlaceholder(const Map& map) {
  for (const auto& [key, value] : map) {
    if (HasPlaceholder(value)) return true;
  }
  return false;
}

bool HasPlaceholder(const pb::Mount& mount) {
  return HasPlaceholder(mount.source()) || HasPlaceholder(mount.target()) ||
         MapHasPlaceholder(mount.volume_options().labels()) ||
         MapHasPlaceholder(mount.volume_options().driver_config().options());
}

bool HasPlaceholder(const pb::ContainerSpec& spec) {
  if (HasPlaceholder(spec.hostname())) return true;
  for (const std::string& env : spec.env()) {
    if (HasPlaceholder(env)) return true;
  }
  for (const pb::Mount& mount : spec.mounts()) {
    if (HasPlaceholder(mount)) return true;
  }
  return false;
}

Status CheckImage(const std::string& image) {
  if (image.empty()) return Invalid("ContainerSpec: image reference must be provided");
  if (!registry::ParseReference(image).ok()) {
    return Invalid("ContainerSpec: " + gotext::Quote(image) + " is not a valid repository/tag");
  }
  return Status::Ok();
}

Status CheckMounts(const pb::ContainerSpec& spec) {
  if (spec.mounts_size() < 2) return Status::Ok();
  std::set<std::string_view> targets;
  for (const pb::Mount& mount : spec.mounts()) {
    if (!targets.insert(mount.target()).second) {
      return Invalid("ContainerSpec: duplicate mount point: " + mount.target());
    }
  }
  return Status::Ok();
}

Status CheckInterval(const google::protobuf::Duration& value, std::string_view name) {
  SWARM_ASSIGN_OR_RETURN(const Duration interval, ToDuration(value));
  if (interval != Duration::zero() && interval < std::chrono::milliseconds(1)) {
    return Invalid("ContainerSpec: " + std::string(name) +
                   " in HealthConfig cannot be less than 1ms");
  }
  return Status::Ok();
}

Status CheckHealth(const pb::HealthConfig& health) {
  SWARM_RETURN_IF_ERROR(CheckInterval(health.interval(), "Interval"));
  SWARM_RETURN_IF_ERROR(CheckInterval(health.timeout(), "Timeout"));
  SWARM_RETURN_IF_ERROR(CheckInterval(health.start_period(), "StartPeriod"));
  SWARM_RETURN_IF_ERROR(CheckInterval(health.start_interval(), "StartInterval"));
  if (health.retries() < 0) {
    return Invalid("ContainerSpec: Retries in HealthConfig cannot be negative");
  }
  return Status::Ok();
}

Status CheckExpanded(const pb::ContainerSpec& spec) {
  SWARM_RETURN_IF_ERROR(CheckImage(spec.image()));
  SWARM_RETURN_IF_ERROR(CheckMounts(spec));
  return CheckHealth(spec.healthcheck());
}

// What the container's templates are made of, as far as `stored` does not have the same.
pb::ContainerSpec WithoutStored(const pb::ContainerSpec& spec, const pb::ContainerSpec& stored) {
  pb::ContainerSpec out;
  const std::set<std::string_view> stored_env(stored.env().begin(), stored.env().end());
  for (const std::string& env : spec.env()) {
    if (!stored_env.contains(env)) out.add_env(env);
  }
  for (const pb::Mount& mount : spec.mounts()) {
    const bool old = std::any_of(
        stored.mounts().begin(), stored.mounts().end(),
        [&mount](const pb::Mount& m) { return m.target() == mount.target() && Same(m, mount); });
    if (!old) *out.add_mounts() = mount;
  }
  if (spec.hostname() != stored.hostname()) out.set_hostname(spec.hostname());
  return out;
}

}  // namespace

Status CheckContainerSpec(const pb::ContainerSpec& spec, const pb::ContainerSpec* stored) {
  if (!HasPlaceholder(spec)) return CheckExpanded(spec);
  pb::ContainerSpec expanded = spec;
  const Status status = templates::ExpandContainer(DummyTask(), &expanded);
  if (status.ok()) return CheckExpanded(expanded);
  pb::ContainerSpec fresh = stored ? WithoutStored(spec, *stored) : spec;
  if (const Status bad = templates::ExpandContainer(DummyTask(), &fresh); !bad.ok()) {
    return Invalid(bad.message() + "; to keep braces as they are, write {{`{{`}} for {{");
  }
  return CheckExpanded(spec);
}

}  // namespace swarm::controlapi
