// A whole feature: `swarmctl expiry set preview 2h` removes that stack in two hours.
#include <kit/caller.h>
#include <kit/reconciler.h>
#include <kit/records.h>
#include <kit/served_methods.h>
#include <kit/stacks.h>
#include <swarm/times.h>

#include <algorithm>

#include "example/expiry.calls.h"

namespace example {
namespace {

using namespace swarm;

constexpr kit::Records<Expiry> kExpiries({.kind = "example.expiry", .prefix = "example.expiry."});

// Removes the stack's expiry record if it is due. Reads the record again inside the transaction,
// because a user may have changed it in the meantime.
Status ForgetIfDue(Transaction& tx, const std::string& stack, WallTime now) {
  const auto expiry = kExpiries.Get(tx, stack);
  if (!expiry || now < ToWallTime(expiry->ends_at())) return Status::Ok();
  return kExpiries.Remove(tx, stack);
}

bool HasServiceNewerThan(const View& view, const std::string& stack, WallTime time) {
  const auto services = view.Find<pb::Service>(By::All());
  return services.ok() && std::ranges::any_of(*services, [&](const auto& service) {
           const auto& labels = service->spec().annotations().labels();
           const auto label = labels.find(access::kStackLabel);
           return label != labels.end() && label->second == stack &&
                  ToWallTime(service->meta().created_at()) > time;
         });
}

class Feature final : public ComponentLogic {
 public:
  Feature(ComponentContext& context, Router& router)
      : context_(context), methods_(context, router) {}

  void Begin(const ViewPtr& view) override {
    reconciler_.EnqueueAll(kExpiries.Keys(*view));
    methods_.Add(example::Expiries::kSetExpiry, this, &Feature::Set);
    methods_.Add(example::Expiries::kListExpiries, this, &Feature::List);
  }
  void OnCommit(const Commit& commit) override {
    reconciler_.EnqueueAll(kExpiries.Changed(commit));
  }

 private:
  void Set(const CallContext& /*call*/, const SetExpiryRequest& request, UnaryReply reply) {
    const Duration ttl = ToDuration(request.ttl());
    if (request.stack().empty() || ttl <= Duration::zero())
      return reply(Status(Code::kInvalidArgument, "give a stack and a time above 0s"));
    Expiry expiry;
    expiry.set_stack(request.stack());
    SetTimestamp(context_.Now() + ttl, expiry.mutable_ends_at());
    methods_.ReplyAfter(
        [expiry](Transaction& tx) { return kExpiries.Put(tx, expiry.stack(), expiry); }, expiry,
        std::move(reply));
  }

  void List(const CallContext& /*call*/, const ListExpiriesRequest& /*request*/, UnaryReply reply) {
    ListExpiriesResponse response;
    for (const auto& record : kExpiries.List(*context_.Read()))
      *response.add_expiries() = record.value;
    reply(Payload::Of(std::move(response)));
  }

  void Reconcile(const std::string& stack, kit::Reconciler::Done done) {
    const auto expiry = kExpiries.Get(*context_.Read(), stack);
    if (!expiry) return done(Status::Ok());
    const WallTime now = context_.Now();
    const WallTime end = ToWallTime(expiry->ends_at());
    if (now < end) return done(kit::Reconciled::AgainAfter(end - now));
    const auto forget = [stack, now](Transaction& tx) { return ForgetIfDue(tx, stack, now); };
    // A stack that was deployed again after it expired counts as a new stack, and stays.
    if (HasServiceNewerThan(*context_.Read(), stack, end))
      return context_.Update(forget, std::move(done));
    // The record stays until the whole stack is gone, so that the next leader can continue.
    kit::RemoveStack(context_, stack,
                     [this, forget, done = std::move(done)](const kit::Reconciled& step) mutable {
                       if (!step.status.ok() || step.again_after) return done(step);
                       context_.Update(forget, std::move(done));
                     });
  }

  ComponentContext& context_;
  // Each refused removal is written to the audit log, so retries slow down to one in five minutes.
  kit::Reconciler reconciler_{
      context_,
      {.name = "expiry", .backoff = {std::chrono::seconds(1), std::chrono::minutes(5)}},
      std::bind_front(&Feature::Reconcile, this)};
  kit::ServedMethods methods_;
};

Result<std::unique_ptr<Instance>> Create(InstanceContext& host) {
  return MakeComponent(host, {"expiry", {Table::kResource}}, [&host](ComponentContext& context) {
    return std::make_unique<Feature>(context, host.router());
  });
}

Result<std::unique_ptr<Instance>> CreateCheck(InstanceContext& /*host*/) {
  return DeclareProblems(kExpiries.Unreadable());
}

constexpr UnitDescriptor kUnits[] = {{"component/1", Scope::kLeader, "store/1", "", &Create},
                                     {ProblemCheck::kRole, Scope::kNode, "", "", &CreateCheck}};

}  // namespace
}  // namespace example

SWARM_PLUGIN(feature_template) = {SWARM_PLUGIN_HEADER,
                                  "feature-template",
                                  "0.1.0",
                                  "Removes stacks after a while",
                                  swarm::Maturity::kAlpha,
                                  nullptr,
                                  0,
                                  example::kUnits,
                                  std::size(example::kUnits)};
