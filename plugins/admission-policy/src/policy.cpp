#include "policy.h"

#include <algorithm>
#include <utility>

#include "kit/caller.h"

namespace swarm::admission_policy {
namespace {

privileges::Asker AskerOf(const CallContext* call) {
  using Kind = access::Caller::Kind;
  privileges::Asker asker;
  asker.automation = call == nullptr;
  if (asker.automation) return asker;
  const access::Caller caller = access::CallerOf(*call);
  asker.at_socket = caller.kind == Kind::kSocket;
  if (caller.kind == Kind::kGrant) asker.grant = caller.name;
  if (caller.kind == Kind::kCertificate) asker.certificate = caller.name;
  // Set the node only for its own calls. The clients of a plugin such as dockerapi arrive with the
  // identity of that plugin's node, but must not get its rights.
  if (asker.at_socket || caller.kind == Kind::kNode) asker.node = call->caller();
  return asker;
}

}  // namespace

Result<Policy> Policy::Parse(const std::vector<std::string>& rules,
                             const std::vector<std::string>& restricted) {
  Policy policy;
  for (const std::string& text : rules) {
    SWARM_ASSIGN_OR_RETURN(Rule rule, Rule::Parse(text));
    policy.rules_.push_back(std::move(rule));
  }
  for (const std::string& name : restricted) {
    const auto kind = privileges::KindOf(name);
    if (!kind || privileges::IsBeyondSwarm(*kind) || privileges::IsForDeployers(*kind)) {
      const bool always = kind && privileges::IsBeyondSwarm(*kind);
      return Status(Code::kInvalidArgument,
                    "restrict: \"" + name +
                        "\" is not one of capability, mount, host-network, security-profile, "
                        "executor and driver" +
                        (always ? "; it always needs a rule" : ""));
    }
    // A Docker socket with a viewer's rights is a file of the node too, so it is restricted along
    // with mounts.
    if (*kind == privileges::Kind::kMount)
      policy.restricted_.insert(privileges::Kind::kViewerSocket);
    policy.restricted_.insert(*kind);
  }
  return policy;
}

Status Policy::Check(const ServiceRequest& request) const {
  SWARM_ASSIGN_OR_RETURN(std::vector<privileges::Asked> asked,
                         privileges::NewlyAskedBy(request.spec, request.stored, request.objects));
  if (asked.empty()) return {};
  return CheckAsked("service", request.spec.annotations(), std::move(asked),
                    AskerOf(request.caller));
}

Status Policy::CheckContainer(const pb::Annotations& container,
                              std::vector<privileges::Asked> asked,
                              const privileges::Asker& asker) const {
  return CheckAsked("container", container, std::move(asked), asker);
}

bool Policy::PermitsGrant(const std::string& grant, const pb::Annotations* service,
                          const privileges::Asked& asked) const {
  return std::ranges::any_of(rules_, [&](const Rule& rule) {
    return rule.NamesGrant(grant) && rule.Permits(asked) &&
           (service == nullptr || rule.ConcernsService(*service));
  });
}

Status Policy::CheckAsked(std::string_view noun, const pb::Annotations& object,
                          std::vector<privileges::Asked> asked,
                          const privileges::Asker& asker) const {
  const Rule* for_others = nullptr;
  std::erase_if(asked, [&](const privileges::Asked& one) {
    if (!NeedsRule(one.kind)) return true;
    const Rule* closest = for_others;
    for (const Rule& rule : rules_) {
      if (!rule.Permits(one) || !rule.ConcernsService(object)) continue;
      if (rule.ConcernsCaller(asker)) return true;
      closest = &rule;
    }
    // The privilege is refused. Remember a rule that permits it to other callers, for the error.
    for_others = closest;
    return false;
  });
  if (asked.empty()) return Status::Ok();
  std::string why = "no rule of the plugin admission-policy permits it";
  if (for_others) why += " to this caller, only \"" + for_others->text() + "\" to others";
  return privileges::RefusalWithRule(object.name(), asked, why, asker.grant, noun);
}

}  // namespace swarm::admission_policy
