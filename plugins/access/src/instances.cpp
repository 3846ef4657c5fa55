#include "instances.h"

#include <utility>

#include "grant_service.h"
#include "guard.h"
#include "owner_claims.h"
#include "owner_upkeep.h"
#include "quota.h"
#include "swarm/admission.h"
#include "swarm/gateway.h"
#include "swarm/provides.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::access {
namespace {

class NodeInstance final : public Instance {
 public:
  explicit NodeInstance(Runtime& runtime) : table_(std::make_shared<GrantTable>(runtime)) {}
  ~NodeInstance() override { table_->Stop(); }

  void* role() noexcept override { return static_cast<Authenticator*>(table_.get()); }
  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override {
    table_->Stop();
    done();
  }

 private:
  const std::shared_ptr<GrantTable> table_;
};

// Checks quotas on the leader. A follower's guard may not yet have seen the writes that came
// through other managers.
class QuotaAdmission final : public Provides<Admission> {
 public:
  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override { done(); }
  Status Check(const ServiceRequest& request) noexcept override {
    // Check only the calls of the control API. The guard has already counted the writes of other
    // calls, such as validations.
    if (request.caller == nullptr || request.objects == nullptr ||
        !request.caller->method().starts_with(pb::Control::kPathPrefix)) {
      return Status::Ok();
    }
    return CheckQuota(CallerOf(*request.caller), *request.objects, request.spec);
  }
};

class ManagerInstance final : public Instance {
 public:
  ManagerInstance(InstanceContext& context, Store& store, std::shared_ptr<GrantTable> table,
                  const std::shared_ptr<Channel>& own)
      : router_(context.router()),
        store_(store),
        table_(std::move(table)),
        loop_(context.runtime().NewLoop("access", LoopKind::kBlocking)),
        guard_(std::make_shared<Guard>(loop_, table_, own, context.Find<privileges::Policy>())),
        claims_(std::make_shared<OwnerClaims>(guard_, loop_, table_, own)),
        upkeep_(std::make_shared<OwnerUpkeep>(context.runtime().clock(), loop_, table_, own)),
        service_(std::make_shared<GrantService>(context.runtime(), loop_, table_, own,
                                                guard_->streams())) {}
  ~ManagerInstance() override { loop_->Stop(); }

  void* role() noexcept override { return nullptr; }
  void Start(Function<void(Status)> done) noexcept override { done(Begin()); }
  void Stop(Function<void()> done) noexcept override {
    filter_.reset();
    table_->Detach();
    loop_->Stop();
    service_->Stop();
    guard_->Stop();
    claims_->Stop();
    upkeep_->Stop();
    done();
  }

 private:
  Status Begin() {
    table_->Attach(store_);
    SWARM_RETURN_IF_ERROR(service_->Register(router_));
    SWARM_ASSIGN_OR_RETURN(filter_, AddCallFilter(router_, claims_));
    upkeep_->Start();
    return Status::Ok();
  }

  Router& router_;
  Store& store_;
  const std::shared_ptr<GrantTable> table_;
  const std::shared_ptr<Loop> loop_;
  const std::shared_ptr<Guard> guard_;
  const std::shared_ptr<OwnerClaims> claims_;  // the call filter, which wraps `guard_`
  const std::shared_ptr<OwnerUpkeep> upkeep_;
  const std::shared_ptr<GrantService> service_;
  std::unique_ptr<Registration> filter_;
};

}  // namespace

Result<std::unique_ptr<Instance>> CreateForNode(InstanceContext& context) {
  return std::unique_ptr<Instance>(std::make_unique<NodeInstance>(context.runtime()));
}

Result<std::unique_ptr<Instance>> CreateAdmission(InstanceContext& /*context*/) {
  return std::unique_ptr<Instance>(std::make_unique<QuotaAdmission>());
}

Result<std::unique_ptr<Instance>> CreateForManager(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(Store * store, context.Require<Store>());
  SWARM_ASSIGN_OR_RETURN(Authenticator * authenticator, context.Require<Authenticator>());
  auto* table = dynamic_cast<GrantTable*>(authenticator);
  if (table == nullptr)
    return Status(Code::kFailedPrecondition, "another plugin provides access/1");
  Gateway* gateway = FindGateway(context);
  const auto own = gateway != nullptr ? gateway->OpenChannel() : nullptr;
  if (!own) return Status(Code::kFailedPrecondition, "this plugin can run only inside a node");
  return std::unique_ptr<Instance>(
      std::make_unique<ManagerInstance>(context, *store, table->shared_from_this(), own));
}

}  // namespace swarm::access
