#include "admission_policy.h"

namespace swarm::admission_policy {
namespace {

Result<Policy> PolicyOf(const Settings& settings) {
  return Policy::Parse(settings.GetStringList("rules"), settings.GetStringList("restrict"));
}

}  // namespace

Result<std::unique_ptr<AdmissionPolicy>> AdmissionPolicy::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(Policy policy, PolicyOf(context.settings()));
  return std::make_unique<AdmissionPolicy>(std::move(policy));
}

Result<std::unique_ptr<SharedPolicy>> SharedPolicy::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(Policy policy, PolicyOf(context.settings()));
  return std::make_unique<SharedPolicy>(std::move(policy));
}

}  // namespace swarm::admission_policy
