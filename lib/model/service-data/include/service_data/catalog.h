// The role through which plugins ask what data the cluster keeps for its services. The plugin
// local-volumes provides it, so the other plugins need not know that plugin's records.
#pragma once

#include <string>

#include "model/service.h"
#include "swarm/plugin.h"
#include "swarm/store.h"

namespace swarm::service_data {

// This base class knows of no data, and stands in if no plugin provides the role. The parameter
// `service` is a service's name. Provide the role in the scope kNode.
// Threading: [any]. The functions read only `store`, so transactions may call them.
class Catalog {
 public:
  static constexpr const char* kRole = "data-catalog/1";

  virtual ~Catalog() = default;

  // Returns whether some node has a volume or folder that the service uses.
  virtual bool HasDataOnNodes(const std::string& /*service*/,
                              const Reader& /*store*/) const noexcept {
    return false;
  }
  // Returns whether some node has a volume of that name. A retained copy does not count.
  virtual bool HasVolume(const std::string& /*name*/, const Reader& /*store*/) const noexcept {
    return false;
  }
  // Returns whether the service has an anonymous volume at the path `target` of its containers.
  virtual bool HasAnonymousVolume(const std::string& /*service*/, const std::string& /*target*/,
                                  const Reader& /*store*/) const noexcept {
    return false;
  }
  // Returns whether a restore, an import or a copy has replaced data of the service after `time`.
  virtual bool WasReplacedSince(const std::string& /*service*/, WallTime /*time*/,
                                const Reader& /*store*/) const noexcept {
    return false;
  }
  // Returns the ID that a new service must take to get back the anonymous volumes that it had
  // before it was removed from its stack, or "".
  virtual std::string FormerId(const pb::ServiceSpec& /*spec*/,
                               const Reader& /*store*/) const noexcept {
    return "";
  }

  // Returns whether the service has data on a node or in a cluster volume.
  bool HasData(const pb::ServiceSpec& spec, const Reader& store) const {
    return model::Of(spec).HasMount(model::Mount::Kind::kCluster) ||
           HasDataOnNodes(spec.annotations().name(), store);
  }
};

inline const Catalog& EmptyCatalog() {
  static const Catalog empty;
  return empty;
}

// Returns the provider of the role, or the empty catalog.
inline const Catalog& FindCatalog(InstanceContext& host) {
  const Catalog* found = host.Find<Catalog>();
  return found != nullptr ? *found : EmptyCatalog();
}

}  // namespace swarm::service_data
