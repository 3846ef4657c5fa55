#include "privileges/allowance.h"

#include <algorithm>
#include <utility>

#include "privileges/labels.h"

namespace swarm::privileges {

Result<Allowance> Allowance::Parse(const std::vector<std::string>& texts) {
  Allowance out;
  for (const std::string& text : texts) {
    auto grant = ParseGrant(text);
    if (!grant.ok()) return grant.status().WithContext("allow");
    if (grant->kind && !IsBeyondSwarm(*grant->kind)) {
      return Status(Code::kInvalidArgument,
                    "allow: \"" + text +
                        "\" is not needed, since every task may have it; permissions here are "
                        "privileged, device, device:PATH and gpus");
    }
    out.grants_.push_back(*std::move(grant));
  }
  return out;
}

Status Allowance::Check(const pb::Task& task) const {
  SWARM_ASSIGN_OR_RETURN(const Labelled labelled, ReadLabels(task));
  std::vector<Asked> asked;
  if (labelled.privileged) asked.push_back({Kind::kPrivileged, ""});
  for (const auto& device : labelled.devices) asked.push_back({Kind::kDevice, device.on_host});
  if (labelled.gpus) asked.push_back({Kind::kGpus, ""});
  for (const Asked& one : asked) {
    const bool given = std::any_of(grants_.begin(), grants_.end(),
                                   [&one](const auto& grant) { return grant.Permits(one); });
    if (given) continue;
    return {Code::kPermissionDenied, "this node gives no task " + one.ToString() +
                                         "; to change that, add \"" + one.ToString() +
                                         "\" to `allow` of its executor in the YAML file"};
  }
  return {};
}

void Allowance::Describe(pb::NodeDescription* out) const {
  for (const Kind kind : {Kind::kPrivileged, Kind::kDevice, Kind::kGpus}) {
    const bool some = std::any_of(grants_.begin(), grants_.end(), [kind](const auto& grant) {
      return !grant.kind || *grant.kind == kind;
    });
    if (!some) continue;
    const std::string label = "swarm.allow." + std::string(KindName(kind));
    (*out->mutable_engine()->mutable_labels())[label] = "true";
  }
}

}  // namespace swarm::privileges
