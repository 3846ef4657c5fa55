// Warns the writer of a service when the change weakens the access protection of its domains.
// Threading: [any].
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "admission/advisor.h"
#include "swarm/provides.h"

namespace swarm::gateway {

class ProtectionAdvisor final : public Provides<admission::Advisor> {
 public:
  static Result<std::unique_ptr<ProtectionAdvisor>> Create(InstanceContext& /*host*/) {
    return std::make_unique<ProtectionAdvisor>();
  }
  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override { done(); }
  std::vector<std::string> Warnings(const pb::ServiceSpec& from, const pb::ServiceSpec& to,
                                    const Reader& store) const noexcept override;
};

}  // namespace swarm::gateway
