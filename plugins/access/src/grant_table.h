// Looks up grants in this manager's store, and notifies callers when a grant ends.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <vector>

#include "access/authenticator.h"
#include "access/grant_kind.h"
#include "kit/records.h"
#include "pki/root_ca.h"
#include "swarm/runtime.h"
#include "swarm/store.h"
#include "swarmd/v1/grants.pb.h"

namespace swarm::access {

namespace api = ::swarmd::v1;

// A login token consists of this prefix, the grant's name, a hyphen and a secret.
inline constexpr std::string_view kTokenPrefix = "SWMGRT-1-";

// Grants are written through the control API, because a Docker Engine may lead.
inline constexpr kit::Records<api::Grant> kGrants({.kind = kGrantKind, .prefix = "swarm-grant-"});

std::string ResourceName(std::string_view grant);
// Returns nullopt if the resource holds no grant.
std::optional<api::Grant> GrantIn(const pb::Resource& resource);
std::optional<api::Grant> FindGrant(const Reader& objects, std::string_view name);
// Returns null until the cluster has been created.
std::shared_ptr<const pb::Cluster> ClusterOf(const Reader& objects);
api::Grant::State StateOf(const api::Grant& grant, const pb::Cluster& cluster, WallTime now);
// Returns the cluster's root CA with its key, or FailedPrecondition if an external CA has the key.
Result<pki::RootCa> SignerOf(const pb::Cluster& cluster, WallTime now);

// Authenticates grants. The table caches no grant, so a revocation takes effect as soon as the
// store has it.
// Threading: [any].
class GrantTable final : public Authenticator, public std::enable_shared_from_this<GrantTable> {
 public:
  explicit GrantTable(Runtime& runtime);

  // [main] The store is used from Attach until Detach. Detach runs all pending OnEnd callbacks.
  void Attach(Store& store);
  void Detach();
  // [main]
  void Stop() { loop_->Stop(); }

  // Returns Unavailable while no store is attached.
  Result<ViewPtr> Read() const;
  // Returns the caller with the rights that its grant has in `objects`.
  Result<Caller> WithRights(Caller caller, const Reader& objects) const;

  Result<Caller> FromCertificate(std::string_view certificate_pem) noexcept override;
  Result<Caller> FromToken(std::string_view token) noexcept override;
  Status Check(const Caller& caller) noexcept override;
  std::unique_ptr<Registration> OnEnd(const Caller& caller,
                                      Function<void(Status)> ended) noexcept override;
  Result<std::shared_ptr<const Credentials>> ServerCredentials(
      const std::vector<std::string>& names) noexcept override;

 private:
  class WaiterRegistration;
  struct Waiter {
    Caller caller;
    Function<void(Status)> ended;
  };
  struct ServerCertificate {
    std::shared_ptr<const Credentials> credentials;
    WallTime renew_at;
  };

  void EndWaiters();
  void Tick();

  const Clock& clock_;
  const std::unique_ptr<Loop> loop_;
  std::unique_ptr<Subscription> subscription_;  // [main]
  std::unique_ptr<Timer> timer_;                // [loop]

  mutable std::shared_mutex store_mutex_;  // held while a view is taken, so that Detach waits
  Store* store_ = nullptr;

  std::mutex mutex_;  // guards the rest, and is never held during a call
  std::uint64_t next_waiter_ = 0;
  std::map<std::uint64_t, Waiter> waiters_;
  bool ticking_ = false;
  std::map<std::vector<std::string>, ServerCertificate> servers_;  // by their names
};

}  // namespace swarm::access
