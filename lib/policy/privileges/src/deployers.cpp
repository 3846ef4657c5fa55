// Refuses permissions for a deployer's service that amount to root on a node.
#include <algorithm>
#include <array>

#include "privileges/policy.h"

namespace swarm::privileges {
namespace {

// Every container has these capabilities by default, so adding them needs no permission.
bool IsDefaultCapability(const Asked& asked) {
  constexpr std::array<std::string_view, 14> kDefaults = {
      "AUDIT_WRITE",      "CHOWN",   "DAC_OVERRIDE", "FOWNER", "FSETID",  "KILL",   "MKNOD",
      "NET_BIND_SERVICE", "NET_RAW", "SETFCAP",      "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT"};
  return asked.kind == Kind::kCapability && std::ranges::contains(kDefaults, asked.what);
}

std::string_view DangerOf(const Asked& asked) {
  switch (asked.kind) {
    case Kind::kPrivileged:
      return "a privileged container is root on its node";
    case Kind::kDevice:
    case Kind::kGpus:
      return "a device gives access to the node's hardware";
    case Kind::kCapability:
      return "an added capability can let a process escape from the container";
    case Kind::kMount:
      return "a bind mount, or a volume with such options, opens the node's files and sockets";
    case Kind::kHostNetwork:
      return "the host network gives access to servers on the node's loopback address";
    case Kind::kSecurityProfile:
      return "seccomp, AppArmor and SELinux isolate a container from the node";
    case Kind::kExecutor:
      return "the command could run on the node itself (with the label swarm.executor=oci or "
             "docker it cannot)";
    case Kind::kDriver:
      return "a driver's options can name files and sockets of the node";
    case Kind::kViewerSocket:
      return "that socket shows other users' stacks";
    default:
      return "it belongs to others";
  }
}

}  // namespace

Status CheckDeployer(const Policy* policy, const std::string& grant, const pb::ServiceSpec& spec,
                     const pb::ServiceSpec* stored, const Reader& objects) {
  SWARM_ASSIGN_OR_RETURN(std::vector<Asked> asked, AddedBy(spec, stored, &objects));
  std::erase_if(asked, [&](const Asked& one) {
    return IsDefaultCapability(one) ||
           (policy != nullptr && policy->PermitsGrant(grant, &spec.annotations(), one));
  });
  if (asked.empty()) return {};
  return Refusal(spec.annotations().name(), asked,
                 grant + " is a deployer, and " + std::string(DangerOf(asked.front())), grant);
}

}  // namespace swarm::privileges
