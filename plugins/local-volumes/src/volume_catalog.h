// Answers other plugins' questions about the data of services, from the stored copies.
// Threading: [any].
#pragma once

#include <memory>
#include <string>

#include "service_data/catalog.h"
#include "swarm/provides.h"

namespace swarm::local_volumes {

class VolumeCatalog final : public Provides<service_data::Catalog> {
 public:
  static Result<std::unique_ptr<VolumeCatalog>> Create(InstanceContext& /*host*/) {
    return std::make_unique<VolumeCatalog>();
  }
  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override { done(); }

  bool HasDataOnNodes(const std::string& service, const Reader& store) const noexcept override;
  bool HasVolume(const std::string& name, const Reader& store) const noexcept override;
  bool HasAnonymousVolume(const std::string& service, const std::string& target,
                          const Reader& store) const noexcept override;
  bool WasReplacedSince(const std::string& service, WallTime time,
                        const Reader& store) const noexcept override;
  std::string FormerId(const pb::ServiceSpec& spec, const Reader& store) const noexcept override;
};

}  // namespace swarm::local_volumes
