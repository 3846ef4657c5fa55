#include "grant_service.h"

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>

#include "base/encoding.h"
#include "kit/text.h"
#include "permissions.h"
#include "pki/text_keys.h"
#include "privileges/stored_permissions.h"
#include "quota.h"
#include "swarm/bind.h"
#include "swarm/call_filter.h"
#include "swarm/rpc_typed.h"
#include "swarm/store_errors.h"
#include "swarm/times.h"
#include "swarmd/v1/grants.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::access {
namespace {

constexpr std::size_t kSerialBytes = 10;
constexpr std::size_t kSecretBytes = 24;
constexpr int kMaxPatterns = 32;
constexpr std::size_t kMaxPatternSize = 63;
constexpr std::size_t kMaxCsrSize = 16 << 10;
constexpr std::size_t kMaxGrants = 10'000;
constexpr Duration kDefaultLifetime = std::chrono::days(90);
constexpr Duration kMaxLifetime = std::chrono::days(3650);
// The certificate outlives its grant, so that the client of an expired grant gets a readable error
// instead of a TLS alert.
constexpr Duration kCertificateMargin = std::chrono::days(365);
constexpr Duration kWriteTimeout = std::chrono::seconds(30);
constexpr Duration kStorePoll = std::chrono::milliseconds(10);
constexpr int kMaxStorePolls = 500;
constexpr int kMaxConflicts = 20;

Status Invalid(std::string text) { return {Code::kInvalidArgument, std::move(text)}; }

bool IsLowerOrDigit(char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); }

// A certificate's common name holds 64 characters: 40 for the grant's name, the rest for the
// serial.
Status CheckGrantName(const std::string& name) { return kit::CheckName(name, "a grant's"); }

Status CheckStacks(const api::CreateGrantRequest& request) {
  if (request.role() == api::Grant::DEPLOYER && request.stacks().empty()) {
    return Invalid("a deployer needs its stacks\nhint: add --stack NAME, or --stack 'team-*'");
  }
  if (request.role() == api::Grant::ADMIN && !request.stacks().empty()) {
    return Invalid(
        "an admin cannot be limited to stacks\nhint: leave out --stack, or use --role deployer");
  }
  if (request.stacks_size() > kMaxPatterns)
    return Invalid("a grant can have at most 32 stack patterns");
  const auto fits = [](char c) {
    return IsLowerOrDigit(c) || (c >= 'A' && c <= 'Z') || c == '-' || c == '_' || c == '.' ||
           c == '*';
  };
  for (const std::string& pattern : request.stacks()) {
    if (pattern.empty() || pattern.size() > kMaxPatternSize ||
        !std::ranges::all_of(pattern, fits)) {
      return Invalid(
          "a stack pattern has 1 to 63 letters, digits and the characters - _ . and *, which "
          "stands for any text");
    }
  }
  return Status::Ok();
}

Status CheckRequest(const api::CreateGrantRequest& request) {
  SWARM_RETURN_IF_ERROR(CheckGrantName(request.name()));
  if (request.role() == api::Grant::UNKNOWN || !api::Grant::Role_IsValid(request.role())) {
    return Invalid("a grant's role must be viewer, deployer or admin");
  }
  return CheckStacks(request);
}

Result<Duration> LifetimeOf(const api::CreateGrantRequest& request, const api::Grant& former) {
  // The former grant's times were rounded outwards to whole seconds, so subtract a second.
  const Duration before =
      ToWallTime(former.expires_at()) - ToWallTime(former.created_at()) - std::chrono::seconds(1);
  if (!request.has_lifetime() && former.has_expires_at())
    return std::clamp<Duration>(before, std::chrono::seconds(1), kMaxLifetime);
  const Duration lifetime =
      request.has_lifetime() ? ToDuration(request.lifetime()) : kDefaultLifetime;
  if (lifetime < std::chrono::seconds(1) || lifetime > kMaxLifetime) {
    return Invalid("a grant must last between 1 second and 3650 days");
  }
  return lifetime;
}

Status GrantExistsError(const std::string& name) {
  return {Code::kAlreadyExists,
          "the grant " + name +
              " exists already\nhint: `swarmctl access renew` gives it new credentials and keeps "
              "its rights; to replace it, first run `swarmctl "
              "access revoke " +
              name + "`"};
}

Status NoSuchGrantError(const std::string& name) {
  return {Code::kNotFound, "there is no grant " + name + "\nhint: `swarmctl access ls` lists them"};
}

api::Grant WithoutDigests(api::Grant grant) {
  grant.clear_token_digest();
  grant.clear_root_digest();
  return grant;
}

}  // namespace

GrantService::GrantService(Runtime& runtime, std::shared_ptr<Loop> loop,
                           std::shared_ptr<GrantTable> table, std::shared_ptr<Channel> own,
                           std::shared_ptr<StreamQuota> streams)
    : clock_(runtime.clock()),
      random_(runtime.NewRandom()),
      loop_(std::move(loop)),
      table_(std::move(table)),
      own_channel_(std::move(own)),
      streams_(std::move(streams)) {}

template <class Request, class Response>
Status GrantService::Serve(Router& router, UnaryMethod<Request, Response> method,
                           Status (GrantService::*serve)(const CallPtr&, const Request&)) {
  const auto handle = [this, serve](const CallContextPtr& context,
                                    const std::shared_ptr<const Request>& request,
                                    UnaryReply reply) {
    const auto call = std::make_shared<Call>(Call{CallerOf(*context), std::move(reply)});
    if (const Status bad = (this->*serve)(call, *request); !bad.ok()) call->reply(bad);
  };
  SWARM_ASSIGN_OR_RETURN(auto registration,
                         RegisterMethod(router, method, Bind(loop_, weak_from_this(), handle)));
  registrations_.push_back(std::move(registration));
  return Status::Ok();
}

Status GrantService::Register(Router& router) {
  SWARM_RETURN_IF_ERROR(Serve(router, api::Grants::kCreateGrant, &GrantService::Create));
  SWARM_RETURN_IF_ERROR(Serve(router, api::Grants::kListGrants, &GrantService::List));
  SWARM_RETURN_IF_ERROR(Serve(router, api::Grants::kGetGrant, &GrantService::Get));
  SWARM_RETURN_IF_ERROR(Serve(router, api::Grants::kUpdateGrant, &GrantService::Update));
  SWARM_RETURN_IF_ERROR(Serve(router, api::Grants::kRenewGrant, &GrantService::Renew));
  return Serve(router, api::Grants::kRevokeGrant, &GrantService::Revoke);
}

void GrantService::Stop() {
  registrations_.clear();
  timers_.clear();
  own_channel_.reset();
}

Status GrantService::Create(const CallPtr& call, const api::CreateGrantRequest& request) {
  SWARM_RETURN_IF_ERROR(CheckRequest(request));
  SWARM_ASSIGN_OR_RETURN(const ViewPtr view, table_->Read());
  SWARM_ASSIGN_OR_RETURN(const auto all, view->Find<pb::Resource>(By::OfKind(kGrantKind)));
  if (all.size() >= kMaxGrants) {
    return {Code::kResourceExhausted,
            "the cluster has 10000 grants\nhint: revoke the expired grants"};
  }
  api::Grant grant;
  grant.set_name(request.name());
  grant.set_role(request.role());
  *grant.mutable_stacks() = request.stacks();
  if (grant.role() == api::Grant::DEPLOYER) *grant.mutable_limits() = DefaultLimits();
  api::UpdateGrantRequest rights;
  *rights.mutable_allow() = request.allow();
  *rights.mutable_disallow() = request.disallow();
  *rights.mutable_limits() = request.limits();
  SWARM_RETURN_IF_ERROR(ChangeRights(rights, &grant));
  SWARM_ASSIGN_OR_RETURN(const Payload answer, Issue(call, request, grant));

  SWARM_ASSIGN_OR_RETURN(const auto kinds, view->Find<pb::Extension>(By::Name(kGrantKind)));
  if (!kinds.empty()) {
    Save(call, grant, answer);
    return Status::Ok();
  }
  pb::CreateExtensionRequest extension;
  extension.mutable_annotations()->set_name(kGrantKind);
  extension.set_description("Access for people and jobs: see `swarmctl access`.");
  Ask(call, pb::Control::kCreateExtension.path, Payload::Of(std::move(extension)),
      [this, call, grant, answer](const Result<Payload>& made) {
        if (!made.ok() && made.status().code() != Code::kAlreadyExists) return call->reply(made);
        Save(call, grant, answer);
      });
  return Status::Ok();
}

Result<Payload> GrantService::Issue(const CallPtr& call, const api::CreateGrantRequest& request,
                                    api::Grant& grant) {
  if (request.csr().size() > kMaxCsrSize) return Invalid("the certificate request is over 16 KiB");
  SWARM_ASSIGN_OR_RETURN(const Duration lifetime, LifetimeOf(request, grant));
  SWARM_ASSIGN_OR_RETURN(const ViewPtr view, table_->Read());
  const auto cluster = ClusterOf(*view);
  if (!cluster)
    return Status(Code::kUnavailable, "this manager is still starting: try again in a moment");
  if (cluster->root_ca().has_root_rotation()) {
    return Status(
        Code::kFailedPrecondition,
        "the cluster's root certificate is being rotated, which invalidates all grants\nhint: "
        "create the grant once `swarmctl cluster inspect` no longer shows the rotation");
  }
  const WallTime now = std::chrono::floor<std::chrono::seconds>(clock_.Now());
  SWARM_ASSIGN_OR_RETURN(const pki::RootCa signer, SignerOf(*cluster, clock_.Now()));

  api::CreateGrantResponse response;
  response.set_token(std::string(kTokenPrefix) + request.name() + "-" + RandomHex(kSecretBytes));
  response.set_roots(signer.roots_pem());
  SetTimestamp(now, grant.mutable_created_at());
  SetTimestamp(std::chrono::ceil<std::chrono::seconds>(clock_.Now() + lifetime),
               grant.mutable_expires_at());
  grant.set_created_by(call->caller.Text());
  grant.set_serial(RandomHex(kSerialBytes));
  grant.set_token_digest(pki::Sha256Digest(response.token()));
  grant.set_root_digest(signer.Digest());
  const pki::NodeSubject subject{grant.name() + ":" + grant.serial(), std::string(kGrantUnit),
                                 cluster->id()};
  SWARM_ASSIGN_OR_RETURN(
      std::string certificate,
      signer.SignClient(request.csr(), subject, now + lifetime + kCertificateMargin, now));
  response.set_certificate(std::move(certificate));
  *response.mutable_grant() = WithoutDigests(grant);
  return Payload::Of(std::move(response));
}

void GrantService::Save(const CallPtr& call, const api::Grant& grant, const Payload& answer) {
  pb::CreateResourceRequest request;
  request.mutable_annotations()->set_name(ResourceName(grant.name()));
  request.set_kind(kGrantKind);
  request.mutable_payload()->PackFrom(grant);
  Ask(call, pb::Control::kCreateResource.path, Payload::Of(std::move(request)),
      [this, call, name = grant.name(), answer](const Result<Payload>& made) {
        if (made.status().code() == Code::kAlreadyExists)
          return call->reply(GrantExistsError(name));
        if (!made.ok()) return call->reply(made);
        AnswerWhenStored(
            call, [name](const Reader& objects) { return FindGrant(objects, name).has_value(); },
            answer);
      });
}

Status GrantService::List(const CallPtr& call, const api::ListGrantsRequest& /*request*/) {
  pb::ListResourcesRequest list;
  list.mutable_filters()->set_kind(kGrantKind);
  const auto answer = [this](const Result<Payload>& listed) -> Result<Payload> {
    SWARM_RETURN_IF_ERROR(listed.status());
    SWARM_ASSIGN_OR_RETURN(const auto found, listed->As<pb::ListResourcesResponse>());
    SWARM_ASSIGN_OR_RETURN(const ViewPtr view, table_->Read());
    const auto cluster = ClusterOf(*view);
    api::ListGrantsResponse response;
    for (const pb::Resource& resource : found->resources()) {
      auto grant = GrantIn(resource);
      if (!grant) continue;
      if (cluster) grant->set_state(StateOf(*grant, *cluster, clock_.Now()));
      *response.add_grants() = WithoutDigests(*std::move(grant));
    }
    return Payload::Of(std::move(response));
  };
  Ask(call, pb::Control::kListResources.path, Payload::Of(std::move(list)),
      [call, answer](const Result<Payload>& listed) { call->reply(answer(listed)); });
  return Status::Ok();
}

Status GrantService::Get(const CallPtr& call, const api::GetGrantRequest& request) {
  const Caller& caller = call->caller;
  const std::string own = caller.kind == Caller::Kind::kGrant ? caller.name : "";
  const std::string& name = request.name().empty() ? own : request.name();
  if (caller.role != Role::kAdmin && (own.empty() || name != own)) {
    return {Code::kPermissionDenied, "only an admin may inspect the grants of others"};
  }
  if (name.empty())
    return Invalid("this caller has no grant\nhint: name one of `swarmctl access ls`");
  SWARM_RETURN_IF_ERROR(CheckGrantName(name));
  SWARM_ASSIGN_OR_RETURN(const ViewPtr view, table_->Read());
  const auto grant = FindGrant(*view, name);
  if (!grant) return NoSuchGrantError(name);
  api::GetGrantResponse response;
  api::Grant& shown = *response.mutable_grant() = WithoutDigests(*grant);
  if (const auto cluster = ClusterOf(*view))
    shown.set_state(StateOf(*grant, *cluster, clock_.Now()));
  if (grant->role() != api::Grant::DEPLOYER) {
    call->reply(Payload::Of(std::move(response)));
    return Status::Ok();
  }
  const std::vector<std::string> permissions = privileges::PermissionsOf(*grant);
  shown.mutable_permissions()->mutable_allow()->Assign(permissions.begin(), permissions.end());
  Caller holder{Caller::Kind::kGrant, name, "", grant->serial(), Role::kDeployer};
  holder.stacks.assign(grant->stacks().begin(), grant->stacks().end());
  const auto answer = [this, call, view, response](const Result<double>& images) {
    api::GetGrantResponse whole = response;
    if (!images.ok()) whole.add_warnings("images are not counted: " + images.status().message());
    DescribeQuotas(response.grant(), *view,
                   {{kImages, images.ok() ? *images : 0},
                    {kStreams, streams_->OpenStreams(response.grant().name())}},
                   &whole);
    call->reply(Payload::Of(std::move(whole)));
  };
  MeasureImages(*own_channel_, {holder, nullptr, view}, "", Bind(loop_, weak_from_this(), answer));
  return Status::Ok();
}

Status GrantService::Update(const CallPtr& call, const api::UpdateGrantRequest& request) {
  return Edit(call, request.name(), [request](api::Grant& grant) -> Result<Payload> {
    SWARM_RETURN_IF_ERROR(ChangeRights(request, &grant));
    api::UpdateGrantResponse response;
    *response.mutable_grant() = WithoutDigests(grant);
    return Payload::Of(std::move(response));
  });
}

Status GrantService::Renew(const CallPtr& call, const api::CreateGrantRequest& request) {
  return Edit(call, request.name(), std::bind_front(&GrantService::Issue, this, call, request));
}

Status GrantService::Edit(const CallPtr& call, const std::string& name, const EditFn& edit) {
  SWARM_RETURN_IF_ERROR(CheckGrantName(name));
  AskForGrant(call, name, [this, call, name, edit](const pb::Resource& resource) {
    if (const Status bad = Change(call, name, edit, resource); !bad.ok()) call->reply(bad);
  });
  return Status::Ok();
}

Status GrantService::Change(const CallPtr& call, const std::string& name, const EditFn& edit,
                            const pb::Resource& resource) {
  auto grant = GrantIn(resource);
  if (!grant) return NoSuchGrantError(name);
  SWARM_ASSIGN_OR_RETURN(const Payload answer, edit(*grant));
  pb::UpdateResourceRequest update;
  update.set_resource_id(resource.id());
  *update.mutable_resource_version() = resource.meta().version();
  *update.mutable_annotations() = resource.annotations();
  update.mutable_payload()->PackFrom(*grant);
  const auto stored = [id = resource.id(),
                       old = resource.meta().version().index()](const Reader& objects) {
    const auto now = objects.Get<pb::Resource>(id);
    return now && now->meta().version().index() > old;
  };
  Ask(call, pb::Control::kUpdateResource.path, Payload::Of(std::move(update)),
      [this, call, name, edit, stored, answer](const Result<Payload>& written) {
        if (written.ok()) return AnswerWhenStored(call, stored, answer);
        // On a conflict, another administrator wrote first. Retry on top of that change.
        const bool again = store_errors::Is(written.status(), store_errors::kSequenceConflict) &&
                           ++call->conflicts < kMaxConflicts;
        if (!again || !Edit(call, name, edit).ok()) call->reply(written);
      });
  return Status::Ok();
}

Status GrantService::Revoke(const CallPtr& call, const api::RevokeGrantRequest& request) {
  SWARM_RETURN_IF_ERROR(CheckGrantName(request.name()));
  AskForGrant(call, request.name(),
              [this, call, name = request.name()](const pb::Resource& resource) {
                Remove(call, resource, name);
              });
  return Status::Ok();
}

// The leader is asked, because this manager may not have heard of the grant yet.
void GrantService::AskForGrant(const CallPtr& call, const std::string& name,
                               Function<void(const pb::Resource&)> found) {
  pb::ListResourcesRequest list;
  list.mutable_filters()->add_names(ResourceName(name));
  Ask(call, pb::Control::kListResources.path, Payload::Of(std::move(list)),
      [call, name, found = std::move(found)](const Result<Payload>& listed) mutable {
        if (!listed.ok()) return call->reply(listed);
        const auto answer = listed->As<pb::ListResourcesResponse>();
        if (!answer.ok()) return call->reply(answer.status());
        for (const pb::Resource& resource : (*answer)->resources()) {
          if (resource.kind() == kGrantKind) return found(resource);
        }
        call->reply(NoSuchGrantError(name));
      });
}

void GrantService::Remove(const CallPtr& call, const pb::Resource& resource,
                          const std::string& name) {
  pb::RemoveResourceRequest request;
  request.set_resource_id(resource.id());
  Ask(call, pb::Control::kRemoveResource.path, Payload::Of(std::move(request)),
      [this, call, name](const Result<Payload>& removed) {
        if (removed.status().code() == Code::kNotFound) return call->reply(NoSuchGrantError(name));
        if (!removed.ok()) return call->reply(removed);
        AnswerWhenStored(
            call, [name](const Reader& objects) { return !FindGrant(objects, name); },
            Payload::Of(api::RevokeGrantResponse()));
      });
}

void GrantService::Ask(const CallPtr& call, const std::string& method, Payload request,
                       Function<void(Result<Payload>)> done) {
  CallOptions options;
  options.timeout = kWriteTimeout;
  NameCaller(call->caller, &options.metadata);
  own_channel_->Call(method, std::move(options), std::move(request),
                     Bind(loop_, weak_from_this(), std::move(done)));
}

// Delays the answer until this manager's store has the change, so that the client's next call sees
// it. A follower lags a moment behind the leader.
void GrantService::AnswerWhenStored(const CallPtr& call,
                                    const std::function<bool(const Reader&)>& stored,
                                    const Payload& answer, int attempt) {
  const auto view = table_->Read();
  if (view.ok() && !stored(**view) && attempt < kMaxStorePolls) {
    timers_[call.get()] = loop_->After(kStorePoll, [this, call, stored, answer, attempt] {
      AnswerWhenStored(call, stored, answer, attempt + 1);
    });
    return;
  }
  call->reply(answer);
  timers_.erase(call.get());
}

std::string GrantService::RandomHex(std::size_t bytes) {
  std::string raw(bytes, '\0');
  random_->Fill(std::as_writable_bytes(std::span(raw)));
  return base::EncodeHex(raw);
}

}  // namespace swarm::access
