#include "specs.h"

#include "base/canonical_bytes.h"
#include "jobs/one_off.h"
#include "kit/caller.h"
#include "service/defaults.h"

namespace swarm::releases {
namespace {

constexpr const char* kTriedLabel = "swarm.image-updates.tried";

// Returns the bytes that SameVersion compares. Defaults are filled in, because some clients write
// them out and others omit them.
std::string ComparedBytes(pb::ServiceSpec spec) {
  services::InsertServiceDefaults(&spec);
  spec.mutable_task()->clear_force_update();
  if (spec.task().has_container()) spec.mutable_task()->mutable_container()->clear_pull_options();
  auto& labels = *spec.mutable_annotations()->mutable_labels();
  labels.erase(kTriedLabel);
  if (spec.has_replicated() && labels.contains("swarm.autoscale.max")) {
    spec.mutable_replicated()->clear_replicas();
  }
  return base::CanonicalBytes(spec);
}

}  // namespace

std::string StackOf(const pb::ServiceSpec& spec) {
  if (jobs::IsOneOff(spec)) return "";
  const auto found = spec.annotations().labels().find(access::kStackLabel);
  return found == spec.annotations().labels().end() ? "" : found->second;
}

pb::ServiceSpec WithoutLogin(pb::ServiceSpec spec) {
  if (!spec.task().container().has_pull_options()) return spec;
  pb::ContainerSpec& container = *spec.mutable_task()->mutable_container();
  const bool had_login = !container.pull_options().registry_auth().empty();
  container.clear_pull_options();
  if (had_login) container.mutable_pull_options();
  return spec;
}

bool SameVersion(const pb::ServiceSpec& a, const pb::ServiceSpec& b) {
  return ComparedBytes(a) == ComparedBytes(b);
}

bool DiffersOnlyInReplicas(const pb::ServiceSpec& a, pb::ServiceSpec b) {
  if (b.has_replicated()) *b.mutable_replicated() = a.replicated();
  return SameVersion(a, b);
}

bool IsAutomatic(const pb::Service& before, const pb::Service& after) {
  if (before.id() != after.id()) return false;
  // An image update leaves the new digest in this label of the previous specification.
  const auto& labels = after.previous_spec().annotations().labels();
  const auto tried = labels.find(kTriedLabel);
  return (tried != labels.end() &&
          after.spec().task().container().image().ends_with("@" + tried->second)) ||
         SameVersion(before.spec(), after.spec());
}

}  // namespace swarm::releases
