#include "service/removed_objects.h"

namespace swarm::services {

std::string FirstRemovedObject(const pb::ServiceSpec& spec, const Reader& store) {
  for (const auto& use : spec.task().networks()) {
    if (!store.Get<pb::Network>(use.target())) return "network " + use.target();
  }
  for (const auto& use : spec.task().container().secrets()) {
    if (!store.Get<pb::Secret>(use.secret_id())) return "secret " + use.secret_name();
  }
  for (const auto& use : spec.task().container().configs()) {
    if (!store.Get<pb::Config>(use.config_id())) return "config " + use.config_name();
  }
  return "";
}

}  // namespace swarm::services
