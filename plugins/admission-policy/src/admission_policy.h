// The plugin's two instances. Both apply the admission rules from the node's YAML file.
#pragma once

#include <memory>
#include <utility>

#include "policy.h"
#include "swarm/admission.h"
#include "swarm/provides.h"

namespace swarm::admission_policy {

// Threading: [any]; immutable.
class AdmissionPolicy final : public Provides<Admission> {
 public:
  static Result<std::unique_ptr<AdmissionPolicy>> Create(InstanceContext& context);
  explicit AdmissionPolicy(Policy policy) : policy_(std::move(policy)) {}

  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override { done(); }
  Status Check(const ServiceRequest& request) noexcept override { return policy_.Check(request); }
  bool DecidesPrivileges() const noexcept override { return true; }

 private:
  const Policy policy_;
};

// Offers the same rules to other plugins.
class SharedPolicy final : public Instance {
 public:
  static constexpr const char* kProvidedRole = privileges::Policy::kRole;

  static Result<std::unique_ptr<SharedPolicy>> Create(InstanceContext& context);
  explicit SharedPolicy(Policy policy) : policy_(std::move(policy)) {}

  void* role() noexcept override { return static_cast<privileges::Policy*>(&policy_); }
  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override { done(); }

 private:
  Policy policy_;
};

}  // namespace swarm::admission_policy
