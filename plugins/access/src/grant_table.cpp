#include "grant_table.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/cluster_name.h"
#include "pki/text_keys.h"
#include "swarm/call_filter.h"
#include "swarm/times.h"

namespace swarm::access {
namespace {

// Expiry follows the wall clock, which may jump, so it is polled instead of timed exactly.
constexpr Duration kExpiryCheckInterval = std::chrono::milliseconds(500);
constexpr Duration kServerLifetime = std::chrono::days(90);
constexpr std::size_t kMaxServerCertificates = 16;

Status GrantEndedError(const std::string& name, std::string_view how) {
  return {Code::kUnauthenticated, "the grant " + name + " " + std::string(how) +
                                      "\nhint: ask an administrator for new credentials, from "
                                      "`swarmctl access renew` or `grant`"};
}

// Returns nullopt if the grant's role and stacks contradict each other, which can happen if the
// resource was written by hand.
std::optional<Role> RoleOf(const api::Grant& grant) {
  if (grant.role() == api::Grant::VIEWER) return Role::kViewer;
  if (grant.role() == api::Grant::DEPLOYER && !grant.stacks().empty()) return Role::kDeployer;
  if (grant.role() == api::Grant::ADMIN && grant.stacks().empty()) return Role::kAdmin;
  return std::nullopt;
}

bool ConcernsGrants(const Event& event) {
  if (event.table != Table::kResource) return event.table == Table::kCluster;
  return event.As<pb::Resource>()->kind() == kGrantKind;
}

Status NotManagerError() {
  return {Code::kUnavailable,
          "this node accepts no grants now: it is not a manager, or it is starting or "
          "stopping\nhint: ask another manager",
          Cause::kNotManager};
}

}  // namespace

std::string ResourceName(std::string_view grant) {
  return std::string(kGrantKind) + "-" + std::string(grant);
}

std::optional<api::Grant> GrantIn(const pb::Resource& resource) {
  auto grant = kGrants.In(resource);
  return grant && resource.annotations().name() == ResourceName(grant->name()) ? grant
                                                                               : std::nullopt;
}

std::optional<api::Grant> FindGrant(const Reader& objects, std::string_view name) {
  auto grant = kGrants.Get(objects, std::string(name));
  return grant && grant->name() == name ? grant : std::nullopt;
}

std::shared_ptr<const pb::Cluster> ClusterOf(const Reader& objects) {
  const auto found = objects.Find<pb::Cluster>(By::Name(std::string(base::kClusterName)));
  return found.ok() && !found->empty() ? found->front() : nullptr;
}

api::Grant::State StateOf(const api::Grant& grant, const pb::Cluster& cluster, WallTime now) {
  if (ToTaskTime(now).seconds >= grant.expires_at().seconds()) return api::Grant::EXPIRED;
  return grant.root_digest() == pki::Sha256Digest(cluster.root_ca().ca_cert())
             ? api::Grant::VALID
             : api::Grant::ROOT_ROTATED;
}

Result<pki::RootCa> SignerOf(const pb::Cluster& cluster, WallTime now) {
  const pb::RootCA& root = cluster.root_ca();
  if (root.ca_key().empty()) {
    return Status(Code::kFailedPrecondition,
                  "grants need the key of the cluster's root certificate, and only an external CA "
                  "has it\nhint: rotate to a root whose key the managers have, or issue client "
                  "certificates with your CA and name it in the setting tls_ca of dockerapi");
  }
  return pki::RootCa::Load(root.ca_cert(), pki::SignerFiles{root.ca_cert(), root.ca_key(), ""},
                           now);
}

class GrantTable::WaiterRegistration final : public Registration {
 public:
  WaiterRegistration(std::weak_ptr<GrantTable> table, std::uint64_t id)
      : table_(std::move(table)), id_(id) {}
  ~WaiterRegistration() override {
    const auto table = table_.lock();
    if (!table) return;
    std::map<std::uint64_t, Waiter>::node_type gone;  // destroyed after the lock is released
    const std::lock_guard lock(table->mutex_);
    gone = table->waiters_.extract(id_);
  }

 private:
  const std::weak_ptr<GrantTable> table_;
  const std::uint64_t id_;
};

GrantTable::GrantTable(Runtime& runtime)
    : clock_(runtime.clock()), loop_(runtime.NewLoop("grants", LoopKind::kShared)) {}

void GrantTable::Attach(Store& store) {
  subscription_ =
      store.Watch({{Table::kCluster, Table::kResource}}, *loop_, [this](const CommitPtr& commit) {
        if (std::ranges::any_of(commit->events, ConcernsGrants)) EndWaiters();
      });
  const std::lock_guard lock(store_mutex_);
  store_ = &store;
}

void GrantTable::Detach() {
  subscription_.reset();
  {
    const std::lock_guard lock(store_mutex_);
    store_ = nullptr;
  }
  EndWaiters();
}

Result<ViewPtr> GrantTable::Read() const {
  const std::shared_lock lock(store_mutex_);
  if (store_ == nullptr) return NotManagerError();
  return store_->Read();
}

Result<Caller> GrantTable::WithRights(Caller caller, const Reader& objects) const {
  const auto cluster = ClusterOf(objects);
  if (!cluster) return NotManagerError();
  const auto grant = FindGrant(objects, caller.name);
  const auto role = grant ? RoleOf(*grant) : std::nullopt;
  if (!role) return GrantEndedError(caller.name, "was revoked");
  if (grant->serial() != caller.serial)
    return GrantEndedError(caller.name, "was revoked or renewed, and has other credentials now");
  const api::Grant::State state = StateOf(*grant, *cluster, clock_.Now());
  if (state == api::Grant::EXPIRED) return GrantEndedError(caller.name, "has expired");
  if (state != api::Grant::VALID) {
    return GrantEndedError(caller.name,
                           "became invalid when the cluster's root certificate was rotated");
  }
  caller.role = *role;
  caller.stacks.assign(grant->stacks().begin(), grant->stacks().end());
  return caller;
}

Result<Caller> GrantTable::FromCertificate(std::string_view certificate_pem) noexcept {
  SWARM_ASSIGN_OR_RETURN(const ViewPtr view, Read());
  const auto cluster = ClusterOf(*view);
  if (!cluster) return NotManagerError();
  SWARM_ASSIGN_OR_RETURN(const auto roots, pki::ParseCertificates(cluster->root_ca().ca_cert()));
  const auto chain = pki::ParseCertificates(certificate_pem);
  // An expired certificate passes here. The stored grant decides about expiry, with a better
  // message.
  if (!chain.ok() || !pki::VerifyChain(*chain, roots, clock_.Now(), pki::Expiry::kAllowed).ok()) {
    return Status(Code::kNotFound,
                  "the cluster's root has not signed this certificate: it belongs to another "
                  "cluster, or the root was rotated\nhint: ask an administrator for a new grant");
  }
  const pki::Subject& subject = chain->front().subject();
  const std::size_t colon = subject.common_name.find(':');
  if (std::ranges::count(subject.units, kGrantUnit) == 0 || colon == std::string::npos ||
      subject.organization != cluster->id()) {
    return Status(Code::kUnauthenticated,
                  "this certificate belongs to no grant\nhint: use the folder that `swarmctl "
                  "access grant` writes");
  }
  return WithRights({Caller::Kind::kGrant, subject.common_name.substr(0, colon), "",
                     subject.common_name.substr(colon + 1)},
                    *view);
}

Result<Caller> GrantTable::FromToken(std::string_view token) noexcept {
  SWARM_ASSIGN_OR_RETURN(const ViewPtr view, Read());
  std::optional<api::Grant> grant;
  if (token.starts_with(kTokenPrefix)) {
    const std::string_view rest = token.substr(kTokenPrefix.size());
    grant = FindGrant(*view, rest.substr(0, rest.rfind('-')));
  }
  if (!grant || !pki::EqualSecrets(grant->token_digest(), pki::Sha256Digest(token))) {
    return Status(Code::kUnauthenticated,
                  "no grant has this token: it is incomplete, or its grant was revoked\nhint: use "
                  "the content of the file `token` in the grant's folder");
  }
  return WithRights({Caller::Kind::kGrant, grant->name(), "", grant->serial()}, *view);
}

Status GrantTable::Check(const Caller& caller) noexcept {
  if (caller.kind != Caller::Kind::kGrant) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(const ViewPtr view, Read());
  return WithRights(caller, *view).status();
}

std::unique_ptr<Registration> GrantTable::OnEnd(const Caller& caller,
                                                Function<void(Status)> ended) noexcept {
  std::uint64_t id = 0;
  bool begins = false;
  {
    const std::lock_guard lock(mutex_);
    id = next_waiter_++;
    if (caller.kind == Caller::Kind::kGrant) {
      waiters_.emplace(id, Waiter{caller, std::move(ended)});
      begins = !std::exchange(ticking_, true);
    }
  }
  if (begins) loop_->Post([this] { Tick(); });
  // Check only after the waiter was added, so that no revocation can be missed in between.
  if (!Check(caller).ok()) EndWaiters();
  return std::make_unique<WaiterRegistration>(weak_from_this(), id);
}

void GrantTable::EndWaiters() {
  std::map<std::uint64_t, Caller> callers;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [id, waiter] : waiters_) callers.emplace(id, waiter.caller);
  }
  std::map<std::string, Status> verdicts;  // cached: a grant may have thousands of streams
  for (const auto& [id, caller] : callers) {
    const auto [verdict, fresh] = verdicts.try_emplace(caller.name + ":" + caller.serial);
    if (fresh) verdict->second = Check(caller);
    if (verdict->second.ok()) continue;
    std::unique_lock lock(mutex_);
    const auto waiter = waiters_.extract(id);
    lock.unlock();
    if (waiter) waiter.mapped().ended(verdict->second);
  }
}

// [loop] Runs only while there are waiters.
void GrantTable::Tick() {
  EndWaiters();
  {
    const std::lock_guard lock(mutex_);
    ticking_ = !waiters_.empty();
    if (!ticking_) return;
  }
  timer_ = loop_->After(kExpiryCheckInterval, [this] { Tick(); });
}

Result<std::shared_ptr<const Credentials>> GrantTable::ServerCredentials(
    const std::vector<std::string>& names) noexcept {
  SWARM_ASSIGN_OR_RETURN(const ViewPtr view, Read());
  const auto cluster = ClusterOf(*view);
  if (!cluster) return NotManagerError();
  const WallTime now = clock_.Now();
  {
    const std::lock_guard lock(mutex_);
    const auto known = servers_.find(names);
    // Do not reuse a certificate whose renewal is too far away: it was signed while the clock was
    // ahead, so it is not valid yet.
    if (known != servers_.end() && now < known->second.renew_at &&
        known->second.renew_at - now < kServerLifetime / 2 + std::chrono::minutes(1) &&
        known->second.credentials->roots_pem == cluster->root_ca().ca_cert()) {
      return known->second.credentials;
    }
  }
  SWARM_ASSIGN_OR_RETURN(const pki::RootCa signer, SignerOf(*cluster, now));
  SWARM_ASSIGN_OR_RETURN(const pki::PrivateKey key, pki::PrivateKey::Generate());
  SWARM_ASSIGN_OR_RETURN(const std::string csr, pki::MakeCsr(key));
  SWARM_ASSIGN_OR_RETURN(std::string certificate,
                         signer.SignServer(csr, names, now + kServerLifetime, now));
  auto made = std::make_shared<const Credentials>(
      Credentials{std::move(certificate), key.Pkcs8Pem(), signer.roots_pem()});
  const std::lock_guard lock(mutex_);
  if (servers_.size() >= kMaxServerCertificates) servers_.clear();
  servers_[names] = {made, now + kServerLifetime / 2};
  return made;
}

}  // namespace swarm::access
