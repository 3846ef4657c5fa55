#include "privileges/allowance.h"

#include <algorithm>
#include <utility>

#include "base/strings.h"
#include "conditions/node_report.h"

namespace swarm::privileges {

std::vector<Asked> AskedOfNode(const Labelled& labelled) {
  std::vector<Asked> asked;
  if (labelled.privileged || labelled.privileged_hooks) asked.push_back({Kind::kPrivileged, ""});
  for (const auto& device : labelled.devices) asked.push_back({Kind::kDevice, device.on_host});
  const ContainerKeys& keys = labelled.keys;
  for (const std::string& name : keys.cdi_devices) asked.push_back({Kind::kDevice, name});
  // A container may create device files, so a rule gives it the devices with these numbers.
  for (const DeviceRule& rule : keys.device_rules) asked.push_back({Kind::kDevice, rule.Devices()});
  for (const std::string& type : keys.host_namespaces)
    asked.push_back({Kind::kHostNamespace, type});
  // The runtimes of GPU vendors give a container the GPUs that its variables name.
  if (labelled.gpus || keys.runtime.contains("nvidia") || keys.runtime.contains("amd"))
    asked.push_back({Kind::kGpus, ""});
  return asked;
}

std::string HowToAllow(const std::vector<std::string>& permissions) {
  return "add `allow: [\"" + base::Join(permissions, "\", \"") +
         "\"]` to the executor in the node's YAML file, and restart swarmd";
}

Result<Allowance> Allowance::Parse(const std::vector<std::string>& texts) {
  Allowance out;
  for (const std::string& text : texts) {
    auto grant = ParseGrant(text);
    if (!grant.ok()) return grant.status().WithContext("allow");
    if (grant->kind && !IsBeyondSwarm(*grant->kind)) {
      return Status(Code::kInvalidArgument,
                    "allow: \"" + text +
                        "\" is not needed, since every task may have it; permissions here are "
                        "privileged, device, device:PATH, host-namespace:TYPE and gpus");
    }
    out.grants_.push_back(*std::move(grant));
  }
  return out;
}

Status Allowance::Check(const pb::Task& task) const {
  SWARM_ASSIGN_OR_RETURN(const Labelled labelled, ReadLabels(task));
  for (const Asked& one : AskedOfNode(labelled)) {
    const bool given = std::any_of(grants_.begin(), grants_.end(),
                                   [&one](const auto& grant) { return grant.Permits(one); });
    if (given) continue;
    return {Code::kPermissionDenied, "this node does not allow tasks to have " + one.ToString() +
                                         "; to change that, add \"" + one.ToString() +
                                         "\" to `allow` of its executor in the YAML file"};
  }
  return {};
}

void Allowance::Describe(pb::NodeDescription* out) const {
  using enum conditions::Ability;
  for (const auto& [kind, ability] :
       {std::pair(Kind::kPrivileged, kAllowsPrivileged), std::pair(Kind::kDevice, kAllowsDevices),
        std::pair(Kind::kGpus, kAllowsGpus)}) {
    const auto covers = [kind](const Grant& grant) { return !grant.kind || *grant.kind == kind; };
    if (std::ranges::any_of(grants_, covers)) conditions::Set(ability, out);
  }
  std::vector<std::string> patterns;
  patterns.reserve(grants_.size());
  for (const Grant& grant : grants_) {
    patterns.push_back(grant.kind ? Asked{*grant.kind, grant.pattern}.ToString() : "*");
  }
  conditions::Set(conditions::NodeFact::kOwnAllowance,
                  patterns.empty() ? "none" : base::Join(patterns, ","), out);
}

}  // namespace swarm::privileges
