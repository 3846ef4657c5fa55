#include "privileges/stored_permissions.h"

#include <algorithm>
#include <utility>

#include "access/grant_kind.h"
#include "model/stack.h"
#include "swarm/store.h"

namespace swarm::privileges {

std::vector<std::string> PermissionsOf(const swarmd::v1::Grant& grant) {
  if (grant.role() != swarmd::v1::Grant::DEPLOYER) return {};
  if (!grant.has_permissions()) return {"exec", "port"};
  return {grant.permissions().allow().begin(), grant.permissions().allow().end()};
}

bool Permits(const swarmd::v1::Grant& grant, const Asked& asked) {
  return std::ranges::any_of(PermissionsOf(grant), [&asked](const std::string& text) {
    // A later release may have stored a kind that this release does not know.
    const auto permission = ParseGrant(text);
    return permission.ok() && permission->Permits(asked);
  });
}

std::vector<swarmd::v1::Grant> DeployersOf(const pb::Annotations& service, const Reader& objects) {
  const std::string& stack = model::StackOf(service);
  if (stack.empty()) return {};
  const auto resources = objects.Find<pb::Resource>(By::OfKind(access::kGrantKind));
  if (!resources.ok()) return {};
  const auto covers = [&stack](const std::string& pattern) { return Fits(pattern, stack); };
  std::vector<swarmd::v1::Grant> found;
  for (const auto& resource : *resources) {
    swarmd::v1::Grant grant;
    if (resource->payload().UnpackTo(&grant) && grant.role() == swarmd::v1::Grant::DEPLOYER &&
        std::ranges::any_of(grant.stacks(), covers)) {
      found.push_back(std::move(grant));
    }
  }
  return found;
}

Result<std::vector<Asked>> NewlyAskedBy(const pb::ServiceSpec& spec, const pb::ServiceSpec* stored,
                                        const Reader* objects) {
  SWARM_ASSIGN_OR_RETURN(std::vector<Asked> asked, AddedBy(spec, stored, objects));
  if (asked.empty() || objects == nullptr) return asked;
  for (const auto& grant : DeployersOf(spec.annotations(), *objects)) {
    std::erase_if(asked, [&grant](const Asked& one) { return Permits(grant, one); });
  }
  return asked;
}

}  // namespace swarm::privileges
