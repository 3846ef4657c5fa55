// The keys of Compose for which SwarmKit's messages have no field. Each travels as a member of
// option::kContainerKey, and has the key's name:
//
//   swarm.container.pid=host
//   swarm.container.blkio_config.device_read_bps./dev/sda=1048576
//
// A node refuses a member that it does not know. Threading: [any]; pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/status.h"

namespace swarm::model {
class Workload;
}

namespace swarm::privileges {

// An entry of `device_cgroup_rules`, such as "c 188:* rw".
struct DeviceRule {
  char type = 'a';                           // 'b', 'c', or 'a' for both
  std::optional<std::int64_t> major_number;  // if unset, any
  std::optional<std::int64_t> minor_number;
  std::string access;

  // Returns the devices as a permission names them: "c188:*".
  std::string Devices() const;
  std::string ToString() const;
};

// A number that is 0 is not set. Times are in microseconds.
struct ContainerKeys {
  std::set<std::string> host_namespaces;  // any of "pid", "ipc", "uts" and "cgroup"
  bool no_shared_memory = false;          // `ipc: none`
  bool private_cgroup = false;
  bool host_users = false;  // `userns_mode: host`

  std::int64_t cpu_shares = 0;
  std::int64_t cpu_period = 0;
  std::int64_t cpu_quota = 0;
  std::int64_t cpu_rt_period = 0;
  std::int64_t cpu_rt_runtime = 0;
  std::string cpuset;

  std::int64_t blkio_weight = 0;
  // By a key of `blkio_config`, such as "device_read_bps", and then by the device's path.
  std::map<std::string, std::map<std::string, std::int64_t>> blkio_devices;

  std::string domainname;
  std::string runtime;
  std::optional<std::int64_t> umask;
  std::map<std::string, std::string> annotations;

  std::vector<std::string> cdi_devices;       // such as "nvidia.com/gpu=0"
  std::vector<std::string> gpu_capabilities;  // besides "gpu"
  std::vector<DeviceRule> device_rules;

  std::string apparmor;  // a profile that is loaded on the node
  bool unmasked_paths = false;
  // "z" or "Z", by the target of a bind mount whose files get an SELinux label.
  std::map<std::string, std::string> relabel;

  bool UsesHost(const char* type) const { return host_namespaces.contains(type); }
  // Whether the container may be confined less than the node confines others.
  bool ChangesConfinement() const;
  // Returns what an executor must list in conditions::NodeFact::kOwnOffers.
  std::vector<std::string> NeededOffers() const;
};

// What only some executors can do, depending on the machine's programs.
inline constexpr std::string_view kOffersRuntime = "runtime:";  // followed by a name
// An executor may run under any name, so its first offer says what it is: "oci" or "docker".
inline constexpr std::string_view kOffersExecutor = "executor:";
inline constexpr std::string_view kOffersUmask = "umask";
inline constexpr std::string_view kOffersAnnotations = "annotations";
inline constexpr std::string_view kOffersRealtime = "realtime";
inline constexpr std::string_view kOffersCdi = "cdi";
// Returns a sentence, without its full stop, that says what a node needs for this offer.
std::string HowToOffer(std::string_view offer);

// Returns advice such as "use host", or "" if the value is valid for this member.
std::string WhyInvalidContainerKey(std::string_view member, const std::string& value);
// Returns InvalidArgument for an unknown member, an invalid value or a contradiction.
Result<ContainerKeys> ReadContainerKeys(const model::Workload& workload);

// Whether the text has the form "vendor/class=name" of the Container Device Interface.
bool IsCdiName(std::string_view text);

}  // namespace swarm::privileges
