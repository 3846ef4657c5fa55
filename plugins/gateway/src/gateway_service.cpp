#include "gateway_service.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "base/encoding.h"
#include "base/strings.h"
#include "dns_records.h"
#include "kit/text.h"
#include "rule_labels.h"
#include "site_keeper.h"
#include "swarmd/v1/gateway.calls.h"

namespace swarm::gateway {
namespace {

constexpr std::size_t kLongestSetting = 254;
constexpr std::size_t kLargestRoots = 100'000;
constexpr int kMostConstraints = 32;
constexpr int kMostTrustedServices = 20;

bool HasOnly(std::string_view text, std::string_view signs) {
  return text.size() <= kLongestSetting && std::ranges::all_of(text, [signs](char c) {
           return (c > 0 && std::isalnum(c) != 0) || signs.contains(c);
         });
}

// Returns the settings that are independent of the CA.
api::GatewaySettings SettingsWithoutCa(const api::GatewaySettings& settings) {
  api::GatewaySettings out;
  *out.mutable_constraints() = settings.constraints();
  if (settings.has_trusted()) *out.mutable_trusted() = settings.trusted();
  return out;
}

// Validates the request. The URL must contain no login or query, because viewers can read it.
Result<api::GatewaySettings> SettingsOf(const api::EnableAuthorityRequest& request) {
  const std::vector<std::string> email = base::Split(request.email(), '@');
  if (email.size() != 2 || email[0].empty() || email[0].front() == '-' ||
      !HasOnly(request.email(), "@.+-_=") || !domains::IsHost(base::ToLower(email[1]))) {
    return Status(Code::kInvalidArgument, "give one email address, such as admin@example.com");
  }
  api::GatewaySettings out;
  out.set_email(request.email());
  out.set_directory(request.directory().empty() ? kLetsEncrypt : request.directory());
  if (!out.directory().starts_with("https://") || !HasOnly(out.directory(), ":/.-_~%[]")) {
    return Status(Code::kInvalidArgument,
                  "the URL of an ACME directory must begin with https://, have at most 254 "
                  "characters, and contain no login or query");
  }
  const std::string& eab_key = request.credentials().eab_key();
  if (request.eab_key_id().size() > kLongestSetting ||
      request.eab_key_id().empty() != eab_key.empty() || !base::DecodeAnyBase64(eab_key))
    return Status(Code::kInvalidArgument,
                  "an external account needs --eab-kid, and --eab-key-file with a file that "
                  "contains only its key in base64");
  SWARM_RETURN_IF_ERROR(CheckDnsSettings(request));
  out.set_eab_key_id(request.eab_key_id());
  out.set_dns_provider(request.dns_provider());
  out.set_dns_wait_seconds(request.dns_wait_seconds());
  if (request.server_roots().empty()) return out;
  if (request.server_roots().size() > kLargestRoots) {
    return Status(Code::kInvalidArgument, "the ACME server's roots have more than 100,000 bytes");
  }
  const auto roots = pki::ParseCertificates(request.server_roots());
  if (!roots.ok()) return roots.status().WithContext("the ACME server's roots");
  out.set_server_roots(pki::EncodeCertificates(*roots));
  return out;
}

}  // namespace

GatewayService::GatewayService(ComponentContext& context, Router& router, SiteKeeper& keeper,
                               AcmeClient& acme)
    : context_(context), keeper_(keeper), acme_(acme), methods_(context, router) {}

void GatewayService::Open() {
  methods_.Add(api::Gateway::kListDomains, this, &GatewayService::List);
  methods_.Add(api::Gateway::kListRequests, &keeper_.queries(), &RequestQueries::List);
  methods_.Add(api::Gateway::kSetTrustedProxies, this, &GatewayService::Trust);
  methods_.Add(api::Gateway::kGetLocalRoot, this, &GatewayService::Root);
  methods_.Add(api::Gateway::kEnableAuthority, this, &GatewayService::Enable);
  methods_.Add(api::Gateway::kDisableAuthority, this, &GatewayService::Disable);
  methods_.Add(api::Gateway::kSetGatewayConstraints, this, &GatewayService::Constrain);
}

Status GatewayService::List(const CallContext& call, const api::ListDomainsRequest& /*request*/,
                            UnaryReply& reply) {
  reply(Payload::Of(keeper_.List(access::CallerOf(call))));
  return Status::Ok();
}

Status GatewayService::Root(const CallContext& /*call*/,
                            const api::GetLocalRootRequest& /*request*/, UnaryReply& reply) {
  api::GetLocalRootResponse response;
  response.set_certificate(keeper_.local_root());
  if (response.certificate().empty()) {
    return {
        Code::kFailedPrecondition,
        "there is no local CA yet\nhint: it is created when a service gets the label swarm.domain"};
  }
  reply(Payload::Of(std::move(response)));
  return Status::Ok();
}

Status GatewayService::Enable(const CallContext& /*call*/,
                              const api::EnableAuthorityRequest& request, UnaryReply& reply) {
  SWARM_ASSIGN_OR_RETURN(const api::GatewaySettings wanted, SettingsOf(request));
  if (directory_read_) {
    return {Code::kFailedPrecondition,
            "another `gateway enable` is in progress: try again in a few seconds"};
  }
  SWARM_ASSIGN_OR_RETURN(const pki::PrivateKey key, pki::PrivateKey::Generate());
  auto read = [this, wanted, key = key.Pkcs8Pem(), credentials = request.credentials(),
               reply = std::move(reply)](const Result<std::string>& terms) mutable {
    directory_read_.reset();
    if (!terms.ok()) return reply(terms.status());
    ChangeSettings(
        [wanted, key, credentials, terms = *terms,
         now = context_.Now()](api::StoredGatewaySettings& stored) {
          api::GatewaySettings settings = wanted;
          settings.set_terms(terms);
          settings.MergeFrom(SettingsWithoutCa(stored.settings()));
          *stored.mutable_credentials() = credentials;
          *stored.mutable_settings() = std::move(settings);
          stored.set_enabled_at(ToMillis(now));
          if (stored.account_key().empty()) stored.set_account_key(key);
        },
        std::move(reply));
  };
  directory_read_ = acme_.ReadDirectory(wanted, context_.Bind(std::move(read)));
  return Status::Ok();
}

// Keeps the account key, because CAs limit the number of new accounts.
Status GatewayService::Disable(const CallContext& /*call*/,
                               const api::DisableAuthorityRequest& /*request*/, UnaryReply& reply) {
  ChangeSettings(
      [](api::StoredGatewaySettings& stored) {
        *stored.mutable_settings() = SettingsWithoutCa(stored.settings());
        stored.clear_credentials();
      },
      std::move(reply));
  return Status::Ok();
}

Status GatewayService::Constrain(const CallContext& /*call*/,
                                 const api::SetGatewayConstraintsRequest& request,
                                 UnaryReply& reply) {
  const auto too_long = [](const std::string& one) { return one.size() > kLongestSetting; };
  if (request.constraints_size() > kMostConstraints ||
      std::ranges::any_of(request.constraints(), too_long)) {
    return {Code::kInvalidArgument,
            "the gateway accepts at most 32 constraints of up to 254 characters each"};
  }
  for (const std::string& text : request.constraints()) {
    const auto parsed = constraint::ParseOne(text);
    if (parsed.ok() && parsed->subject != constraint::Subject::kUnknown) continue;
    return {
        Code::kInvalidArgument,
        "\"" + text + "\" is not a constraint: write an expression such as node.labels.edge==true"};
  }
  ChangeSettings(
      [constraints = request.constraints()](api::StoredGatewaySettings& stored) {
        *stored.mutable_settings()->mutable_constraints() = constraints;
      },
      std::move(reply));
  return Status::Ok();
}

Status GatewayService::Trust(const CallContext& /*call*/, const api::TrustedProxies& request,
                             UnaryReply& reply) {
  SWARM_ASSIGN_OR_RETURN(const auto ranges,
                         ParseRanges({request.ranges().begin(), request.ranges().end()}));
  if (request.services_size() > kMostTrustedServices)
    return {Code::kInvalidArgument, "the gateway trusts up to 20 services"};
  api::TrustedProxies trusted;
  trusted.mutable_ranges()->Assign(ranges.begin(), ranges.end());
  trusted.set_proxy_protocol(request.proxy_protocol());
  for (const std::string& name : request.services()) {
    // The service must exist. Otherwise anyone could gain trust by creating a service with a name
    // that was misspelt here.
    SWARM_ASSIGN_OR_RETURN(const auto found, context_.Read()->Find<pb::Service>(By::Name(name)));
    if (found.empty())
      return {Code::kNotFound, "there is no service named " + kit::PrintableLine(name, 64) +
                                   "\nhint: `swarmctl service ls` lists the names"};
    trusted.add_services(found.front()->spec().annotations().name());
  }
  ChangeSettings(
      [trusted](api::StoredGatewaySettings& stored) {
        if (trusted.ranges().empty() && trusted.services().empty())
          return stored.mutable_settings()->clear_trusted();
        *stored.mutable_settings()->mutable_trusted() = trusted;
      },
      std::move(reply));
  return Status::Ok();
}

void GatewayService::ChangeSettings(Function<void(api::StoredGatewaySettings&)> change,
                                    UnaryReply reply) {
  context_.Update(
      [change = std::move(change)](Transaction& tx) mutable {
        auto stored = kSettingsRecord.Get(tx, "").value_or(api::StoredGatewaySettings());
        change(stored);
        if (stored.settings().ByteSizeLong() == 0) stored.clear_settings();
        return PutOrRemove(tx, kSettingsRecord, "", stored);
      },
      [this, reply = std::move(reply)](const Status& written) mutable {
        if (!written.ok()) return reply(written);
        keeper_.LoadSettings();
        reply(Payload::Of(api::GatewaySettings(keeper_.settings())));
      });
}

}  // namespace swarm::gateway
