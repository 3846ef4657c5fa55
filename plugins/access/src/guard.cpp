#include "guard.h"

#include <string>
#include <utility>

#include "admitted_call.h"
#include "swarm/bind.h"

namespace swarm::access {
namespace {

constexpr std::size_t kMaxFetches = 200;

Status NotAllowed(const Caller& caller, const std::string& method, const Rule* rule) {
  const std::string who =
      caller.kind == Caller::Kind::kGrant
          ? "the grant " + caller.name + " has the role " + std::string(RoleName(caller.role))
          : "this socket has the role viewer";
  const std::string what = method.substr(method.rfind('/') + 1);
  if (rule == nullptr || !rule->least) {
    return {Code::kPermissionDenied,
            "no grant may call " + what + ": it is for nodes, or for a manager's own socket"};
  }
  return {Code::kPermissionDenied,
          who + ", but " + what + " needs the role " + std::string(RoleName(*rule->least))};
}

}  // namespace

struct Guard::Inspection {
  Lookups lookups;
  RequestCheck check;
  Payload request;
  Function<void(Result<Payload>)> done;
};

Guard::Guard(std::shared_ptr<Loop> loop, std::shared_ptr<GrantTable> table,
             std::shared_ptr<Channel> own, const privileges::Policy* policy)
    : loop_(std::move(loop)), table_(std::move(table)), own_(std::move(own)), policy_(policy) {}

Result<Guard::Permit> Guard::Admit(const CallContext& context) const {
  SWARM_ASSIGN_OR_RETURN(const ViewPtr view, table_->Read());
  Caller caller = CallerOf(context);
  if (caller.kind == Caller::Kind::kGrant) {
    SWARM_ASSIGN_OR_RETURN(caller, table_->WithRights(caller, *view));
  } else if (caller.kind != Caller::Kind::kTask) {
    return Status(Code::kUnauthenticated, "this call names no grant");
  }
  const Rule* rule = RuleFor(context.method());
  if (rule == nullptr || !rule->least || caller.role < *rule->least) {
    return NotAllowed(caller, context.method(), rule);
  }
  Permit permit{std::move(caller), *rule};
  if (permit.caller.role == Role::kAdmin) permit.rule.filter = nullptr;
  if (permit.caller.stacks.empty()) {
    permit.rule.check = nullptr;
    permit.rule.check_later = nullptr;
  }
  return permit;
}

Result<std::optional<Payload>> Guard::Filter(const Permit& permit, const Payload& answer) const {
  SWARM_ASSIGN_OR_RETURN(ViewPtr view, table_->Read());
  return permit.rule.filter({permit.caller, policy_, std::move(view)}, answer);
}

void Guard::Inspect(const Permit& permit, Payload request, Function<void(Result<Payload>)> done) {
  const auto view = table_->Read();
  if (!view.ok()) return done(view.status());
  Continue(std::make_shared<Inspection>(Inspection{Lookups({permit.caller, policy_, *view}),
                                                   permit.rule.check, std::move(request),
                                                   std::move(done)}));
}

void Guard::Continue(const std::shared_ptr<Inspection>& inspection) {
  Lookups& lookups = inspection->lookups;
  if (lookups.missing.empty()) {
    Payload request = inspection->request;
    const Status verdict = inspection->check(lookups, &request);
    if (lookups.missing.empty()) {
      return verdict.ok() ? inspection->done(std::move(request)) : inspection->done(verdict);
    }
  }
  if (lookups.fetched.size() + lookups.missing.size() > kMaxFetches) {
    return inspection->done(Status(Code::kInvalidArgument,
                                   "the request names more than 200 objects that do not exist"));
  }
  const ObjectKey key = lookups.missing.extract(lookups.missing.begin()).value();
  Fetch(*own_, key,
        Bind(loop_, weak_from_this(), [this, inspection, key](const Result<MessagePtr>& object) {
          if (!object.ok()) return inspection->done(object.status());
          inspection->lookups.fetched[key] = *object;
          Continue(inspection);
        }));
}

void Guard::Unary(CallContextPtr context, Payload request, UnaryReply reply,
                  std::shared_ptr<UnaryHandler> next) noexcept {
  auto admitted = Admit(*context);
  if (!admitted.ok()) return reply(admitted.status());
  const auto permit = std::make_shared<const Permit>(*std::move(admitted));
  if (permit->rule.filter != nullptr) {
    reply = Bind(loop_, weak_from_this(),
                 [this, permit, reply = std::move(reply)](const Result<Payload>& answer) mutable {
                   if (!answer.ok()) return reply(answer);
                   const auto visible = Filter(*permit, *answer);
                   if (!visible.ok()) return reply(visible.status());
                   reply(visible->value_or(Payload()));
                 });
  }
  auto pass = [context = std::make_shared<AdmittedContext>(std::move(context), permit->caller),
               reply = std::move(reply), next = std::move(next)](Result<Payload> checked) mutable {
    if (!checked.ok()) return reply(checked.status());
    next->Handle(context, *std::move(checked), std::move(reply));
  };
  if (permit->rule.check == nullptr) return pass(std::move(request));
  loop_->Post([this, permit, request = std::move(request), pass = std::move(pass)]() mutable {
    Inspect(*permit, std::move(request), std::move(pass));
  });
}

void Guard::Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> next) noexcept {
  auto admitted = Admit(*stream->context());
  if (!admitted.ok()) return stream->Finish(admitted.status());
  const auto permit = std::make_shared<const Permit>(*std::move(admitted));
  const auto guarded = std::make_shared<AdmittedStream>(stream, permit->caller, loop_);
  guarded->check_later = permit->rule.check_later;
  if (permit->rule.filter != nullptr) {
    guarded->filter = [self = shared_from_this(), permit](const Payload& message) {
      return self->Filter(*permit, message);
    };
  }
  guarded->until_revoked =
      table_->OnEnd(permit->caller, [weak = std::weak_ptr(guarded)](Status why) {
        if (const auto open = weak.lock()) open->Abort(std::move(why));
      });
  const auto pass = [guarded, next = std::move(next)](std::optional<Payload> first) {
    // The grant may have ended while the first message was awaited.
    if (guarded->context()->cancelled())
      return guarded->Finish({Code::kCancelled, "the call was cancelled"});
    guarded->first = std::move(first);
    next->Open(guarded);
  };
  if (permit->rule.check == nullptr) return pass(std::nullopt);
  stream->Read(
      Bind(loop_, weak_from_this(), [this, permit, guarded, pass](std::optional<Payload> first) {
        if (!first) return guarded->Finish({Code::kInvalidArgument, "no request was sent"});
        Inspect(*permit, *std::move(first), [guarded, pass](Result<Payload> checked) {
          if (!checked.ok()) return guarded->Finish(checked.status());
          pass(*std::move(checked));
        });
      }));
}

}  // namespace swarm::access
