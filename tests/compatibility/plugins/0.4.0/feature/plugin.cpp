// A whole feature: `swarmctl expiry set preview 2h` removes that stack's services in two hours.
#include <kit/caller.h>
#include <kit/reconciler.h>
#include <kit/records.h>
#include <kit/served_methods.h>
#include <swarm/times.h>

#include "example/expiry.pb.h"

namespace example {
namespace {

using namespace swarm;

constexpr kit::Records<Expiry> kExpiries({.kind = "example.expiry", .prefix = "example.expiry."});

// A transaction reads anew, because the expiry may have been put off meanwhile.
Status RemoveIfDue(Transaction& tx, const std::string& stack, WallTime now) {
  const auto expiry = kExpiries.Get(tx, stack);
  if (!expiry || now < ToWallTime(expiry->ends_at())) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(const auto services, tx.Find<pb::Service>(By::All()));
  for (const auto& service : services) {
    const auto& labels = service->spec().annotations().labels();
    const auto label = labels.find(access::kStackLabel);
    if (label != labels.end() && label->second == stack)
      SWARM_RETURN_IF_ERROR(tx.Remove<pb::Service>(service->id()));
  }
  return kExpiries.Remove(tx, stack);
}

class Feature final : public ComponentLogic {
 public:
  Feature(ComponentContext& context, Router& router)
      : context_(context), methods_(context, router, "example.Expiries") {}

  void Begin(const ViewPtr& view) override {
    reconciler_.EnqueueAll(kExpiries.Keys(*view));
    methods_.Add("SetExpiry", this, &Feature::Set);
    methods_.Add("ListExpiries", this, &Feature::List);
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
    context_.Update([stack, now](Transaction& tx) { return RemoveIfDue(tx, stack, now); },
                    std::move(done));
  }

  ComponentContext& context_;
  kit::Reconciler reconciler_{
      context_, {.name = "expiry"}, std::bind_front(&Feature::Reconcile, this)};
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
