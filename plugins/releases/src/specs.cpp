#include "specs.h"

#include "base/canonical_bytes.h"
#include "model/service.h"
#include "service/defaults.h"

namespace swarm::releases {
namespace {

// Returns the bytes that SameVersion compares. Defaults are filled in, because some clients write
// them out and others omit them.
std::string ComparedBytes(pb::ServiceSpec spec) {
  services::InsertServiceDefaults(&spec);
  spec.mutable_task()->clear_force_update();
  if (spec.task().has_container()) spec.mutable_task()->mutable_container()->clear_pull_options();
  option::kStopped.Erase(spec.mutable_annotations()->mutable_labels());
  option::kImageUpdatesTried.Erase(spec.mutable_annotations()->mutable_labels());
  if (spec.has_replicated() && model::Of(spec).Has(option::kAutoscaleMax))
    spec.mutable_replicated()->clear_replicas();
  return base::CanonicalBytes(spec);
}

}  // namespace

pb::ServiceSpec WithoutLogin(pb::ServiceSpec spec) {
  option::kStopped.Erase(spec.mutable_annotations()->mutable_labels());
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
  const std::string* tried = model::Of(after.previous_spec()).TextOf(option::kImageUpdatesTried);
  return (tried != nullptr && after.spec().task().container().image().ends_with("@" + *tried)) ||
         SameVersion(before.spec(), after.spec());
}

}  // namespace swarm::releases
