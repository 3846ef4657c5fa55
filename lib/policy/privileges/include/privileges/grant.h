// Parses permissions, and finds those that a service needs. Examples of permissions:
//
//   privileged   device:/dev/ttyUSB*   gpus   capability:NET_ADMIN   mount:/srv/*   host-network
//   security-profile   executor:process   driver:syslog   viewer-socket   network:proxy
//   port:8000-8099   exec   label:swarm.myplugin.*   domain:*.example.com   host-namespace:pid
//
// In a pattern, `*` matches any characters and `?` matches one character. A word without a pattern
// permits everything of its kind. `all` permits every kind except those that only deployers need.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/status.h"
#include "swarmkit/v1/specs.pb.h"

namespace swarm {
class Reader;
}

namespace swarm::privileges {

namespace pb = ::docker::swarmkit::v1;

// Each kind has a row in the table of src/grant.cpp.
enum class Kind : unsigned char {
  kPrivileged,
  kDevice,
  kHostNamespace,  // pid, ipc, uts or cgroup
  kGpus,
  kCapability,
  kMount,
  kHostNetwork,
  kSecurityProfile,  // seccomp, AppArmor or SELinux is turned off or replaced
  kExecutor,         // the task may run outside of a container
  kDriver,           // a volume or log driver gets options whose effect on the node is unknown
  kViewerSocket,     // Docker's socket with a viewer's rights
  // Only deployers need the following kinds. kNetwork, kSecret, kConfig and kVolume name objects of
  // other stacks.
  kNetwork,
  kSecret,
  kConfig,
  kVolume,
  kPort,    // a published port; 0 for one that the cluster chooses
  kExec,    // the commands exec, run, cp and port-forward
  kLabel,   // a label of a service that begins with "swarm."
  kDomain,  // a host in the label swarm.domain, with all its paths
};

// True for privileged, device, host-namespace and gpus, which Docker Swarm does not offer to
// services.
constexpr bool IsBeyondSwarm(Kind kind) { return kind <= Kind::kGpus; }
constexpr bool IsForDeployers(Kind kind) { return kind >= Kind::kNetwork; }
// Returns the word for this kind in a permission, such as "device".
std::string_view KindName(Kind kind);
std::optional<Kind> KindOf(std::string_view name);

// A permission that a service needs.
struct Asked {
  Kind kind;
  std::string what;  // the device's path on the node, the capability, the folder, a name, or ""
  // True if the final value is known only on the node. Then only a permission without a pattern
  // covers it.
  bool open = false;
  // True for a domain that another team also serves. Then only a permission for this exact name
  // covers it.
  bool shared = false;

  // Returns the permission that covers exactly this, such as "device:/dev/ttyUSB0".
  std::string ToString() const;
  friend bool operator==(const Asked&, const Asked&) = default;
};

// One given permission, which may have a pattern. This is not an access grant (swarmd.v1.Grant),
// which is a user's credentials.
struct Grant {
  std::optional<Kind> kind;  // if unset, all kinds
  std::string pattern = "*";

  bool Permits(const Asked& asked) const;
};

// On failure, returns InvalidArgument with the list of valid words.
Result<Grant> ParseGrant(std::string_view text);

// These return the permission that a capability, a path on the node or a volume needs.
Asked AskedByCapability(std::string_view name);
Asked AskedByFolder(std::string path);
std::optional<Asked> AskedByVolume(const pb::Driver& driver);

// Returns everything that a service asks for, without duplicates. `objects` tells which networks
// are the node's own, and whether the cluster runs commands as processes. If it is null, neither is
// assumed. Returns InvalidArgument for a malformed label.
Result<std::vector<Asked>> AskedBy(const pb::ServiceSpec& spec, const Reader* objects);

// Returns the part of AskedBy that needs a new permission. If the containers run the same program
// as those of the `stored` service, that is only what `stored` lacks. Otherwise it is everything.
// `stored` may be null.
Result<std::vector<Asked>> AddedBy(const pb::ServiceSpec& spec, const pb::ServiceSpec* stored,
                                   const Reader* objects);
// Returns the part of AddedBy that no stored access grant for the service's stack permits. That
// part needs a rule in the managers' configuration files. Any grant for the stack counts, not only
// the caller's. That is safe, because CheckDeployer already limits a deployer to its own grant, and
// other callers could create grants anyway.
Result<std::vector<Asked>> NewlyAskedBy(const pb::ServiceSpec& spec, const pb::ServiceSpec* stored,
                                        const Reader* objects);

// Returns PermissionDenied. The message names the missing permissions, `why`, and the rule of the
// plugin admission-policy that would permit them. That rule names `grant`, if there is one.
Status RefusalWithRule(std::string_view service, const std::vector<Asked>& missing,
                       std::string_view why, std::string_view grant, std::string_view noun);
// The same for a cluster without that plugin. The message has all the YAML that a node needs.
Status RefusalWithSettings(std::string_view service, const std::vector<Asked>& missing,
                           std::string_view executor);
// Works like RefusalWithRule, but for a deployer's `grant` it names a command instead of a rule.
Status Refusal(std::string_view service, const std::vector<Asked>& missing, std::string_view why,
               std::string_view grant = "", std::string_view noun = "service");
// Returns the advice "ask an administrator to run `swarmctl access update ...`".
std::string HowToPermit(std::string_view grant, const std::vector<Asked>& missing);

// Returns whether both specs run the same image and command in the same surroundings, so that a
// permission for `a` also holds for `b`. Limits and most labels are ignored.
bool IsSameProgram(const pb::ServiceSpec& a, const pb::ServiceSpec& b);

// Returns whether the whole text matches the pattern.
bool Fits(std::string_view pattern, std::string_view text);

}  // namespace swarm::privileges
