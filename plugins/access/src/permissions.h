// The permissions that give a deployer access beyond its stacks.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "grant_table.h"
#include "privileges/policy.h"

namespace swarm::access {

// The permissions that are stored with a grant, together with the rules of the plugin
// admission-policy.
// Threading: [any].
class GrantPolicy final : public privileges::Policy {
 public:
  enum class Purpose : unsigned char {
    kDeploying,
    // For calls that enter a task, such as exec. A deployer who may change a service may enter its
    // tasks, even if they use a network that only another deployer of the stack is permitted to
    // use.
    kEntering,
  };
  // `rules` may be null.
  GrantPolicy(std::shared_ptr<GrantTable> table, const privileges::Policy* rules, Purpose purpose);

  Status CheckContainer(const pb::Annotations& container, std::vector<privileges::Asked> asked,
                        const privileges::Asker& asker) const override;
  bool PermitsGrant(const std::string& grant, const pb::Annotations* service,
                    const privileges::Asked& asked) const override;

 private:
  const std::shared_ptr<GrantTable> table_;
  const privileges::Policy* const rules_;
  const Purpose purpose_;
};

// Changes the permissions and limits of a deployer. Refuses changes that would have no effect.
Status ChangeRights(const api::UpdateGrantRequest& change, api::Grant* grant);

}  // namespace swarm::access
