// Permissions, as configuration files write them, and what needs one.
//
//   privileged   device:/dev/ttyUSB*   gpus   capability:NET_ADMIN   mount:/srv/*   host-network
//   security-profile   executor:process   driver:syslog   viewer-socket   network:proxy
//   port:8000-8099   exec   label:swarm.myplugin.*   domain:*.example.com
//
// In a pattern, `*` stands for any characters and `?` for one. A word without a pattern permits all
// of its kind, and `all` permits everything but what only deployers ask for.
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

// Each has a row in the table of src/grant.cpp.
enum class Kind : unsigned char {
  kPrivileged,
  kDevice,
  kGpus,
  kCapability,
  kMount,
  kHostNetwork,
  kSecurityProfile,  // seccomp, AppArmor or SELinux is turned off or replaced
  kExecutor,         // the task may run outside of a container
  kDriver,           // a volume or log driver gets options whose effect on the node is unknown
  kViewerSocket,     // Docker's socket with a viewer's rights
  // Only deployers ask for the rest. The first four are objects of other stacks, by name.
  kNetwork,
  kSecret,
  kConfig,
  kVolume,
  kPort,    // a published port; 0 for one that the cluster chooses
  kExec,    // exec, run, cp and port-forward
  kLabel,   // a label of a service that begins with "swarm."
  kDomain,  // a host in the label swarm.domain, with all its paths
};

// Docker Swarm gives the others to everybody.
constexpr bool IsBeyondSwarm(Kind kind) { return kind <= Kind::kGpus; }
constexpr bool IsForDeployers(Kind kind) { return kind >= Kind::kNetwork; }
// "device", as in a grant.
std::string_view KindName(Kind kind);
std::optional<Kind> KindOf(std::string_view name);

// One thing that a service asks for.
struct Asked {
  Kind kind;
  std::string what;  // the device's path on the node, the capability, the folder, a name; else ""
  // What the value may become on a node is not known here, so only a grant of all its kind fits.
  bool open = false;
  // Of a domain: another team answers there, so only a grant of this very name fits.
  bool shared = false;

  // As the grant that permits exactly this: "device:/dev/ttyUSB0".
  std::string ToString() const;
  friend bool operator==(const Asked&, const Asked&) = default;
};

struct Grant {
  std::optional<Kind> kind;  // nothing: all kinds
  std::string pattern = "*";

  bool Permits(const Asked& asked) const;
};

// InvalidArgument says which words there are.
Result<Grant> ParseGrant(std::string_view text);

// These return what one capability, one path of the node and one volume ask for.
Asked AskedByCapability(std::string_view name);
Asked AskedByFolder(std::string path);
std::optional<Asked> AskedByVolume(const pb::Driver& driver);

// Everything that a service asks for, each thing once. `objects` tells which networks are the
// node's own, and whether the cluster runs commands as processes; null: neither. InvalidArgument if
// a label cannot be read.
Result<std::vector<Asked>> AskedBy(const pb::ServiceSpec& spec, const Reader* objects);

// What of it needs a permission anew: all, or if the containers run the same program as those of
// the `stored` service, only what that does not have yet. `stored` may be null.
Result<std::vector<Asked>> AddedBy(const pb::ServiceSpec& spec, const pb::ServiceSpec* stored,
                                   const Reader* objects);
// What of that needs a rule in the managers' files: all that no stored grant for the service's
// stack permits. CheckDeployer holds a deployer to its own grant, and other callers can make
// grants.
Result<std::vector<Asked>> NewlyAskedBy(const pb::ServiceSpec& spec, const pb::ServiceSpec* stored,
                                        const Reader* objects);

// PermissionDenied: says what the service may not have, `why`, and which rule of the plugin
// admission-policy would permit it. That rule names `grant`, if there is one.
Status RefusalWithRule(std::string_view service, const std::vector<Asked>& missing,
                       std::string_view why, std::string_view grant, std::string_view noun);
// The same, but for the `grant` of a deployer it names the command that permits it.
Status Refusal(std::string_view service, const std::vector<Asked>& missing, std::string_view why,
               std::string_view grant = "", std::string_view noun = "service");
// "ask an administrator to run `swarmctl access update ...`".
std::string HowToPermit(std::string_view grant, const std::vector<Asked>& missing);

// Whether a permission for the containers of one holds for those of the other: they run the same
// image and command, with the same surroundings. Limits and labels do not count.
bool IsSameProgram(const pb::TaskSpec& a, const pb::TaskSpec& b);

// Whether all of the text fits the pattern.
bool Fits(std::string_view pattern, std::string_view text);

}  // namespace swarm::privileges
