// The node's certificate: loaded, requested from the cluster, or created with a new cluster. The
// node asks for it before it starts anything else. plugins/ca implements it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/network.h"
#include "swarm/status.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm {

namespace pb = ::docker::swarmkit::v1;

class ManagerSource;

struct NodeIdentity {
  std::string node_id;
  std::string cluster_id;
  pb::NodeRole role = pb::WORKER;
  std::shared_ptr<const Credentials> credentials;
  // Key of the root certificate. Set only on the node that has just created the cluster.
  std::string root_key_pem;
  pb::NodeTLSInfo tls_info;
};

struct IdentityRequest {
  std::string state_dir;     // <state>; files lie in <state>/certificates
  std::string join_address;  // empty: load the certificate, or create a cluster if there is none
  std::string join_token;
  std::string unlock_key;  // SWMKEY-1-... or empty
  // Accept an expired certificate, because its cluster is about to be created again.
  bool force_new_cluster = false;
  // The node begins with this availability if it joins or creates a cluster.
  pb::NodeSpec::Availability availability = pb::NodeSpec::ACTIVE;
  // Settings of a cluster that is created. Those that are empty or 0 are left to the provider.
  // LoadOrCreate refuses bad ones before it writes anything.
  std::vector<std::string> address_pools = {};
  std::uint32_t subnet_size = 0;
  std::uint32_t data_path_port = 0;
};

// Keys that encrypt the log. They are kept in the headers of the node's key file.
struct LogKeys {
  std::string current;  // 32 bytes
  std::string pending;  // empty: none
  // The current key was once stored unencrypted, so it has to be replaced.
  bool rotation_wanted = false;
};

// Keeps a node's certificate valid: renews it before it expires, and when it is asked to.
// Threading: [any]. Work ends soon after it is destroyed, but callbacks may still run until the
// provider has stopped.
class SWARM_EXPORT Renewal {
 public:
  virtual ~Renewal();
  // Requests a new certificate. With `role`, repeats the request until the cluster issues a
  // certificate of that role, and reports no other.
  virtual void Renew(std::optional<pb::NodeRole> role) noexcept = 0;
  // Sets the roots that the cluster trusts from now on. If the text holds no roots, or the node's
  // certificate was not issued under one of them, logs that and keeps the old ones.
  virtual void SetRoots(std::string roots_pem) noexcept = 0;
};

struct RenewalParts {
  std::string state_dir;
  NodeIdentity identity;                    // the current one
  std::shared_ptr<ManagerSource> managers;  // which manager to ask
  // [any] Called when the certificate or the roots have changed and are on disk.
  Function<void(NodeIdentity)> changed;
};

// Threading: [any] for functions that take `done`, [blocking] for the others.
class SWARM_EXPORT IdentityProvider {
 public:
  static constexpr const char* kRole = "identity/1";

  virtual ~IdentityProvider();
  // Loads the identity from disk, or creates it together with a new cluster. NotFound if there is a
  // join address but no certificate yet: then call Join.
  virtual Result<NodeIdentity> LoadOrCreate(const IdentityRequest& request) noexcept = 0;
  // Requests a certificate at the join address and stores it. `done` may run on any thread. Errors
  // say what is wrong and what to do. Cancelled if the provider stops first.
  virtual void Join(const IdentityRequest& request,
                    Function<void(Result<NodeIdentity>)> done) noexcept = 0;
  virtual std::unique_ptr<Renewal> KeepValid(RenewalParts parts) noexcept = 0;
  // [any] The node's current credentials; null before it has a certificate.
  virtual std::shared_ptr<const Credentials> Current(std::string_view state_dir) noexcept = 0;
  // Creates the keys if there are none.
  virtual Result<LogKeys> LoadLogKeys(const IdentityRequest& request) noexcept = 0;
  // Stores the keys, encrypted like the rest of the key file. Pass two empty keys after the log was
  // deleted. `done` runs on any thread, once the file is on disk.
  virtual void SaveLogKeys(std::string_view state_dir, LogKeys keys,
                           Function<void(Status)> done) noexcept = 0;
  // These two replace the log key. BeginLogKeyRotation creates a pending key, or returns the
  // existing one; if the result has none, no rotation is needed. EndLogKeyRotation makes the
  // pending `key` the current one; another rotation may be needed by then. `done` runs on any
  // thread, once the file is on disk.
  virtual void BeginLogKeyRotation(std::string_view state_dir,
                                   Function<void(Result<LogKeys>)> done) noexcept = 0;
  virtual void EndLogKeyRotation(std::string_view state_dir, std::string key,
                                 Function<void(Status)> done) noexcept = 0;
  // Encrypts the key file with `key` (raw bytes; empty: not encrypted), which is the cluster's
  // unlock key since `version` of the cluster object. Does nothing if the version is older or the
  // key is the same. FailedPrecondition if the same version came with another key before. `done`
  // runs on any thread.
  virtual void ChangeUnlockKey(std::string_view state_dir, std::string key, std::uint64_t version,
                               Function<void(Status)> done) noexcept = 0;
};

inline constexpr std::string_view kIdentityRole = IdentityProvider::kRole;

}  // namespace swarm
