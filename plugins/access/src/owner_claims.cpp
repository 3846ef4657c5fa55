#include "owner_claims.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "access/checks.h"
#include "admitted_call.h"
#include "model/service.h"
#include "ownership.h"
#include "swarm/bind.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/images.calls.h"
#include "swarmd/v1/local_volumes.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::access {
namespace {

// The owners that a request needs, and that the store lacks.
class NewOwners {
 public:
  void Add(const pb::CreateServiceRequest& request) { Add(request.spec()); }
  void Add(const pb::UpdateServiceRequest& request) { Add(request.spec()); }
  void Add(const api::ImportLocalVolumeRequest& request) {
    if (request.restored().empty() || !request.name().empty()) AddVolume(request.name(), "");
    for (const api::LocalVolume& copy : request.restored()) {
      if (!copy.volume().name().starts_with('/')) AddVolume(copy.volume().name(), copy.stack());
    }
  }
  void Add(const api::CopyLocalVolumeRequest& request) { AddVolume(request.target_name(), ""); }
  void Add(const api::CreateLocalVolumeRequest& request) {
    AddVolume(request.name(), model::StackOf(request.labels()));
  }
  void Add(const api::LoadImagesRequest& request) {
    Add(names->images(),
        {kOwnedImage, RepositoryOf(request.name()), names->StackOfImage(request.name())});
  }

  const Ownership* names = nullptr;
  std::vector<Owner> found;

 private:
  void Add(const pb::ServiceSpec& spec) {
    for (const model::Mount& mount : model::Of(spec).Mounts()) {
      if (!MountsVolume(mount)) continue;
      AddVolume(VolumeNameOf(mount.source(), spec.annotations().name()), model::StackOf(spec));
    }
  }
  void AddVolume(const std::string& name, const std::string& stack) {
    Add(names->volumes(), {kOwnedVolume, name, names->StackOfVolume(name, stack)});
  }
  // `owner.stack` is empty if the caller may use the name but not own it.
  void Add(const OwnerTable& table, Owner owner) {
    const auto known = table.owners.find(owner.name);
    if (owner.stack.empty() || (known != table.owners.end() && known->second.record)) return;
    if (std::ranges::count(found, owner) == 0) found.push_back(std::move(owner));
  }
};

template <class Request>
Status Read(const Payload& payload, NewOwners* out) {
  SWARM_ASSIGN_OR_RETURN(const auto request, payload.As<Request>());
  out->Add(*request);
  return Status::Ok();
}

using ReadRequest = Status (*)(const Payload&, NewOwners*);

// Returns null if the method makes no volume and no image.
ReadRequest ReaderOf(std::string_view method) {
  constexpr std::pair<std::string_view, ReadRequest> kReaders[] = {
      {pb::Control::kCreateService.path, Read<pb::CreateServiceRequest>},
      {pb::Control::kUpdateService.path, Read<pb::UpdateServiceRequest>},
      {api::LocalVolumes::kCreateLocalVolume.path, Read<api::CreateLocalVolumeRequest>},
      {api::LocalVolumes::kRestoreLocalVolumes.path, Read<api::ImportLocalVolumeRequest>},
      {api::LocalVolumes::kCopyLocalVolume.path, Read<api::CopyLocalVolumeRequest>},
      {api::LocalVolumes::kImportLocalVolume.path, Read<api::ImportLocalVolumeRequest>},
      {api::Images::kLoadImages.path, Read<api::LoadImagesRequest>}};
  for (const auto& [name, read] : kReaders) {
    if (name == method) return read;
  }
  return nullptr;
}

void AskForOwner(Channel& own, const Owner& wanted, Function<void(Result<Owner>)> done) {
  pb::ListResourcesRequest list;
  list.mutable_filters()->add_names(OwnerRecordName(wanted.kind, wanted.name));
  CallUnary(own, pb::Control::kListResources, OwnerCallOptions(), std::move(list),
            [name = wanted.name, done = std::move(done)](
                const Result<std::shared_ptr<const pb::ListResourcesResponse>>& listed) mutable {
              if (!listed.ok()) return done(listed.status());
              for (const pb::Resource& record : (*listed)->resources()) {
                if (auto owner = OwnerIn(record)) return done(*std::move(owner));
              }
              done(Status(Code::kAborted, "the owner of " + name + " has just changed: try again"));
            });
}

void CreateRecord(const std::weak_ptr<Channel>& own, const Owner& owner,
                  Function<void(Result<Owner>)> done) {
  const auto channel = own.lock();
  if (!channel) return;
  pb::CreateResourceRequest record = NewOwnerRecord(owner);
  (*record.mutable_annotations()->mutable_labels())[kAutomaticLabel] = "true";
  CallUnary(*channel, pb::Control::kCreateResource, OwnerCallOptions(), std::move(record),
            [own, owner, done = std::move(done)](const auto& made) mutable {
              if (made.ok()) return done(owner);
              const auto open = own.lock();
              if (!open || made.status().code() != Code::kAlreadyExists) {
                return done(made.status());
              }
              AskForOwner(*open, owner, std::move(done));
            });
}

}  // namespace

Result<std::vector<Owner>> NewOwnersOf(const Ownership& names, std::string_view method,
                                       const Payload& request) {
  NewOwners wanted;
  wanted.names = &names;
  if (const ReadRequest read = ReaderOf(method)) SWARM_RETURN_IF_ERROR(read(request, &wanted));
  return std::move(wanted.found);
}

std::size_t CountOwned(const Viewpoint& from) {
  const auto records = from.view->Find<pb::Resource>(By::OfKind(kOwnerKind));
  if (!records.ok()) return 0;
  return static_cast<std::size_t>(std::ranges::count_if(*records, [&from](const auto& record) {
    const auto owner = OwnerIn(*record);
    return owner && from.caller.Sees(owner->stack);
  }));
}

Status CheckOwnedCount(const Caller& caller, std::size_t used, std::size_t added) {
  if (used + added <= kMaxOwnedNames) return Status::Ok();
  return {Code::kResourceExhausted,
          "the stacks of the grant " + caller.name + " own " + std::to_string(used) +
              " names of volumes and images, and this call adds " + std::to_string(added) +
              "; the limit is 2000\nhint: remove unused volumes and images; a name is free an hour "
              "after it was taken, if nothing uses it then"};
}

CallOptions OwnerCallOptions() {
  CallOptions options;
  options.timeout = std::chrono::seconds(30);
  // Make the calls in the node's name, not as the local socket's user. Deployers cause these calls,
  // and must not be able to use up that user's space in the audit log.
  NameCaller({Caller::Kind::kNode, "", "@", "", Role::kAdmin}, &options.metadata);
  return options;
}

void StoreOwner(const std::shared_ptr<Channel>& own, const Reader& store, const Owner& owner,
                Function<void(Result<Owner>)> done) {
  const auto kinds = store.Find<pb::Extension>(By::Name(kOwnerKind));
  if (kinds.ok() && !kinds->empty()) return CreateRecord(own, owner, std::move(done));
  CallUnary(*own, pb::Control::kCreateExtension, OwnerCallOptions(), NewOwnerKind(),
            [weak = std::weak_ptr(own), owner, done = std::move(done)](const auto& made) mutable {
              if (!made.ok() && made.status().code() != Code::kAlreadyExists) {
                return done(made.status());
              }
              CreateRecord(weak, owner, std::move(done));
            });
}

struct OwnerClaims::Claim {
  Caller caller;
  std::vector<Owner> owners;
  Function<void(Status)> done;
  std::size_t next = 0;
};

// The handler of the calls that the guard has passed.
class OwnerClaims::AfterGuard final : public UnaryHandler, public StreamHandler {
 public:
  AfterGuard(std::shared_ptr<OwnerClaims> claims, Viewpoint before)
      : claims_(std::move(claims)), before_(std::move(before)) {}

  void Handle(CallContextPtr context, Payload request, UnaryReply reply) noexcept override {
    if (IsCheck(context->method(), request)) {
      return unary->Handle(std::move(context), std::move(request), std::move(reply));
    }
    claims_->loop_->Post([claims = claims_.get(), before = std::move(before_), next = unary,
                          context, request, reply = std::move(reply)]() mutable {
      claims->Begin(before, context->method(), request,
                    [next, context, request, reply = std::move(reply)](Status claimed) mutable {
                      if (!claimed.ok()) return reply(std::move(claimed));
                      next->Handle(context, request, std::move(reply));
                    });
    });
  }

  void Open(ServerStreamPtr call) noexcept override {
    const auto begin = [claims = claims_.get(), before = std::move(before_), next = stream,
                        call](const std::optional<Payload>& first) {
      if (!first) return call->Finish({Code::kInvalidArgument, "no request was sent"});
      const auto again = std::make_shared<AdmittedStream>(call, before.caller, claims->loop_);
      again->first = first;
      claims->Begin(before, call->context()->method(), *first, [next, again](Status claimed) {
        claimed.ok() ? next->Open(again) : again->Finish(std::move(claimed));
      });
    };
    call->Read(Bind(claims_->loop_, claims_->weak_from_this(), begin));
  }

  std::shared_ptr<UnaryHandler> unary;
  std::shared_ptr<StreamHandler> stream;

 private:
  const std::shared_ptr<OwnerClaims> claims_;
  Viewpoint before_;  // the state before the guard's check
};

OwnerClaims::OwnerClaims(std::shared_ptr<CallFilter> guard, std::shared_ptr<Loop> loop,
                         std::shared_ptr<GrantTable> table, std::shared_ptr<Channel> own)
    : guard_(std::move(guard)),
      loop_(std::move(loop)),
      table_(std::move(table)),
      own_channel_(std::move(own)) {}

Result<std::shared_ptr<OwnerClaims::AfterGuard>> OwnerClaims::HandlerFor(
    const CallContext& context) {
  Caller caller = CallerOf(context);
  if (ReaderOf(context.method()) == nullptr || caller.kind != Caller::Kind::kGrant) {
    return std::shared_ptr<AfterGuard>();
  }
  SWARM_ASSIGN_OR_RETURN(ViewPtr view, table_->Read());
  SWARM_ASSIGN_OR_RETURN(caller, table_->WithRights(caller, *view));
  if (caller.role != Role::kDeployer) return std::shared_ptr<AfterGuard>();
  return std::make_shared<AfterGuard>(shared_from_this(),
                                      Viewpoint{std::move(caller), nullptr, std::move(view)});
}

void OwnerClaims::Unary(CallContextPtr context, Payload request, UnaryReply reply,
                        std::shared_ptr<UnaryHandler> next) noexcept {
  const auto after = HandlerFor(*context);
  if (!after.ok()) return reply(after.status());
  if (*after) (*after)->unary = std::exchange(next, *after);
  guard_->Unary(std::move(context), std::move(request), std::move(reply), std::move(next));
}

void OwnerClaims::Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> next) noexcept {
  const auto after = HandlerFor(*stream->context());
  if (!after.ok()) return stream->Finish(after.status());
  if (*after) (*after)->stream = std::exchange(next, *after);
  guard_->Stream(std::move(stream), std::move(next));
}

void OwnerClaims::Begin(const Viewpoint& before, std::string_view method, const Payload& request,
                        Function<void(Status)> done) {
  const auto view = table_->Read();
  if (!view.ok()) return done(view.status());
  const Viewpoint from{before.caller, nullptr, *view};
  NewOwners wanted;
  Status read;
  // The guard's check saw a state between `before` and `from`, so collect the names for both
  // states. If another stack has taken a name in between, only `before` yields that name, and
  // claiming it then fails the call.
  for (const Viewpoint* state : {&from, &before}) {
    const Ownership names(*state);
    wanted.names = &names;
    read = ReaderOf(method)(request, &wanted);
    wanted.names = nullptr;
    if (before.view->index() == from.view->index()) break;
  }
  if (!read.ok() || wanted.found.empty()) return done(std::move(read));
  const auto others = pending_claims_.find(from.caller.name);
  const std::size_t used =
      CountOwned(from) + (others == pending_claims_.end() ? 0 : others->second);
  Status room = CheckOwnedCount(from.caller, used, wanted.found.size());
  if (!room.ok()) return done(std::move(room));
  pending_claims_[from.caller.name] += wanted.found.size();
  Continue(std::make_shared<Claim>(Claim{from.caller, std::move(wanted.found), std::move(done)}));
}

void OwnerClaims::Continue(const std::shared_ptr<Claim>& claim) {
  const auto view = table_->Read();
  if (!view.ok() || claim->next == claim->owners.size()) return End(*claim, view.status());
  const auto stored = [this, claim](const Result<Owner>& owner) {
    if (!owner.ok()) return End(*claim, owner.status());
    if (claim->caller.Sees(owner->stack)) return Continue(claim);
    End(*claim, {Code::kPermissionDenied, owner->kind + " " + owner->name +
                                              " has just been taken by another stack\nhint: "
                                              "choose another name"});
  };
  StoreOwner(own_channel_, **view, claim->owners[claim->next++],
             Bind(loop_, weak_from_this(), stored));
}

void OwnerClaims::End(Claim& claim, Status outcome) {
  pending_claims_[claim.caller.name] -= claim.owners.size();
  if (pending_claims_[claim.caller.name] == 0) pending_claims_.erase(claim.caller.name);
  claim.done(std::move(outcome));
}

}  // namespace swarm::access
