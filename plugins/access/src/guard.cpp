#include "guard.h"

#include <string>
#include <utility>

#include "admitted_call.h"
#include "quota.h"
#include "request_checks.h"
#include "swarm/bind.h"
#include "swarmd/v1/deployments.calls.h"
#include "swarmd/v1/images.calls.h"
#include "swarmd/v1/local_volumes.calls.h"
#include "swarmd/v1/task_streams.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::access {
namespace {

constexpr std::size_t kMaxFetches = 200;

bool EntersTask(std::string_view method) {
  return method.starts_with(api::TaskStreams::kPathPrefix);
}

// Checks the quota early. The leader repeats the check on newer data, unless it is a Docker Engine.
Status CheckQuotaOf(std::string_view method, Lookups& lookups, const Payload& request) {
  const Viewpoint& from = lookups.from;
  if (method == pb::Control::kCreateService.path) {
    SWARM_ASSIGN_OR_RETURN(const auto create, request.As<pb::CreateServiceRequest>());
    return CheckQuota(from.caller, *from.view, create->spec());
  }
  if (method != pb::Control::kUpdateService.path) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(const auto update, request.As<pb::UpdateServiceRequest>());
  const auto service = lookups.Current<pb::Service>(update->service_id());
  const bool back = service && update->rollback() == pb::UpdateServiceRequest::PREVIOUS;
  return CheckQuota(from.caller, *from.view, back ? service->previous_spec() : update->spec());
}

Status NotAllowed(const Caller& caller, const std::string& method,
                  const std::optional<Rule>& rule) {
  const std::string who =
      caller.kind == Caller::Kind::kGrant
          ? "the grant " + caller.name + " has the role " + std::string(RoleName(caller.role))
          : "this socket has the role viewer";
  const std::string what = method.substr(method.rfind('/') + 1);
  if (!rule || !rule->min_role) {
    return {Code::kPermissionDenied,
            "no grant may call " + what + ": it is for nodes, or for a manager's own socket"};
  }
  return {Code::kPermissionDenied,
          who + ", but " + what + " needs the role " + std::string(RoleName(*rule->min_role))};
}

}  // namespace

struct Guard::Inspection {
  Lookups lookups;
  RequestCheck check;
  std::string method;
  Payload request;
  Function<void(Result<Payload>)> done;
};

Guard::Guard(std::shared_ptr<Loop> loop, std::shared_ptr<GrantTable> table,
             std::shared_ptr<Channel> own, const privileges::Policy* policy)
    : loop_(std::move(loop)),
      table_(std::move(table)),
      own_channel_(std::move(own)),
      policy_(table_, policy, GrantPolicy::Purpose::kDeploying),
      entry_policy_(table_, policy, GrantPolicy::Purpose::kEntering) {}

void Guard::Stop() {
  own_channel_.reset();
  waiting_.clear();
}

Result<Guard::Permit> Guard::Admit(const CallContext& context) const {
  SWARM_ASSIGN_OR_RETURN(const ViewPtr view, table_->Read());
  Caller caller = CallerOf(context);
  if (caller.kind == Caller::Kind::kGrant) {
    SWARM_ASSIGN_OR_RETURN(caller, table_->WithRights(caller, *view));
  } else if (caller.kind != Caller::Kind::kTask) {
    return Status(Code::kUnauthenticated, "this call names no grant");
  }
  const std::optional<Rule> rule = RuleFor(context.method());
  if (!rule || !rule->min_role || caller.role < *rule->min_role) {
    return NotAllowed(caller, context.method(), rule);
  }
  Permit permit{std::move(caller), *rule, context.method()};
  if (permit.caller.role == Role::kAdmin) permit.rule.filter = nullptr;
  if (permit.caller.stacks.empty()) {
    permit.rule.check = nullptr;
    permit.rule.check_later = nullptr;
  }
  return permit;
}

Result<std::optional<Payload>> Guard::Filter(const Permit& permit, const Payload& answer) const {
  SWARM_ASSIGN_OR_RETURN(ViewPtr view, table_->Read());
  return permit.rule.filter({permit.caller, &policy_, std::move(view), permit.rule.method}, answer);
}

void Guard::Inspect(const Permit& permit, Payload request, Function<void(Result<Payload>)> done) {
  const auto view = table_->Read();
  if (!view.ok()) return done(view.status());
  const bool enters = EntersTask(permit.method);
  Viewpoint from{permit.caller, enters ? &entry_policy_ : &policy_, *view, permit.rule.method};
  if (const Status entry = enters ? CheckMayEnter(from) : Status::Ok(); !entry.ok()) {
    return done(entry);
  }
  Continue(
      std::make_shared<Inspection>(Inspection{Lookups(std::move(from)), permit.rule.check,
                                              permit.method, std::move(request), std::move(done)}));
}

void Guard::RunSerialized(const std::string& key, Function<void(std::shared_ptr<void>)> write) {
  const bool idle = !waiting_.contains(key);
  waiting_[key].push_back(std::move(write));
  if (idle) RunNextWrite(key);
}

void Guard::RunNextWrite(const std::string& key) {
  auto& queue = waiting_[key];
  if (queue.empty()) {
    waiting_.erase(key);
    return;
  }
  auto write = std::move(queue.front());
  queue.pop_front();
  auto next = Bind(loop_, weak_from_this(), [this, key] { RunNextWrite(key); });
  write(std::shared_ptr<void>(nullptr, [next](void* /*nothing*/) mutable { next(); }));
}

void Guard::ApplyStreamLimits(const Permit& permit, const std::shared_ptr<AdmittedStream>& stream,
                              const Payload& first, Function<void(Status)> done) {
  const auto view = table_->Read();
  if (!view.ok()) return done(view.status());
  const auto grant = FindGrant(**view, permit.caller.name);
  if (!grant) return done(Status::Ok());  // just revoked, which aborts the stream
  if (EntersTask(permit.method) || permit.method.starts_with(api::LocalVolumes::kPathPrefix)) {
    auto counter = streams_->Open(*grant);
    if (counter.ok()) stream->count = *counter;
    return done(counter.status());
  }
  const auto limit = LimitOf(*grant, kImages);
  if (!limit || permit.method != api::Images::kLoadImages.path) return done(Status::Ok());
  const auto piece = first.As<api::LoadImagesRequest>();
  if (!piece.ok()) return done(piece.status());
  MeasureImages(*own_channel_, {permit.caller, &policy_, *view}, (*piece)->name(),
                Bind(loop_, weak_from_this(),
                     [stream, first, counter = streams_->Load(grant->name(), *limit),
                      done = std::move(done)](const Result<double>& stored) mutable {
                       if (!stored.ok()) return done(stored.status());
                       stream->count = counter(*stored);
                       done(stream->count(first));
                     }));
}

void Guard::Continue(const std::shared_ptr<Inspection>& inspection) {
  Lookups& lookups = inspection->lookups;
  if (lookups.missing.empty()) {
    Payload request = inspection->request;
    Status verdict = inspection->check(lookups, &request);
    if (verdict.ok() && lookups.missing.empty()) {
      verdict = CheckQuotaOf(inspection->method, lookups, request);
    }
    if (lookups.missing.empty()) {
      return verdict.ok() ? inspection->done(std::move(request)) : inspection->done(verdict);
    }
  }
  if (lookups.fetched.size() + lookups.missing.size() > kMaxFetches) {
    return inspection->done(Status(Code::kInvalidArgument,
                                   "the request names more than 200 objects that do not exist"));
  }
  const ObjectKey key = lookups.missing.extract(lookups.missing.begin()).value();
  Fetch(*own_channel_, key,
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
               reply = std::move(reply), next = std::move(next)](
                  Result<Payload> checked, std::shared_ptr<void> turn) mutable {
    if (!checked.ok()) return reply(checked.status());
    if (context->cancelled()) return reply(Status(Code::kCancelled, "the call was cancelled"));
    next->Handle(
        context, *std::move(checked),
        [reply = std::move(reply), turn = std::move(turn)](Result<Payload> answer) mutable {
          turn.reset();
          reply(std::move(answer));
        });
  };
  if (permit->rule.check == nullptr) return pass(std::move(request), nullptr);
  auto inspect = [this, permit, request = std::move(request),
                  pass = std::move(pass)](std::shared_ptr<void> turn) mutable {
    Inspect(*permit, std::move(request),
            [pass = std::move(pass), turn = std::move(turn)](Result<Payload> checked) mutable {
              pass(std::move(checked), std::move(turn));
            });
  };
  loop_->Post([this, permit, inspect = std::move(inspect)]() mutable {
    // A validation takes long, so it has its own queue and does not delay the grant's writes.
    if (permit->method.starts_with(api::Deployments::kPathPrefix)) {
      return RunSerialized(permit->caller.name + " validates", std::move(inspect));
    }
    if (permit->method != pb::Control::kCreateService.path &&
        permit->method != pb::Control::kUpdateService.path) {
      return inspect(nullptr);
    }
    // Serialize the grant's writes. Concurrent calls would each count on the same unused quota.
    RunSerialized(permit->caller.name, std::move(inspect));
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
        Inspect(*permit, *std::move(first), [this, permit, guarded, pass](Result<Payload> checked) {
          if (!checked.ok()) return guarded->Finish(checked.status());
          ApplyStreamLimits(*permit, guarded, *checked,
                            [guarded, pass, request = *checked](const Status& room) {
                              if (!room.ok()) return guarded->Finish(room);
                              pass(request);
                            });
        });
      }));
}

}  // namespace swarm::access
