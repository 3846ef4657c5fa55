#include "stored_servers.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "http/url.h"
#include "pki/certificate.h"
#include "swarm/times.h"

namespace swarm::admission_http {
namespace {

using admission::kServerKind;
using swarmd::v1::AdmissionServer;

constexpr std::size_t kMaxServers = 8;
constexpr std::size_t kLongestServerName = 40;
constexpr std::size_t kLargestAuthorities = 64 << 10;

// The error does not quote the name, which may be a URL in the wrong place.
Status CheckServerName(const std::string& name) {
  const auto plain = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); };
  const auto fits = [&](char c) { return plain(c) || c == '-' || c == '_' || c == '.'; };
  if (!name.empty() && name.size() <= kLongestServerName && plain(name.front()) &&
      std::ranges::all_of(name, fits)) {
    return Status::Ok();
  }
  return {Code::kInvalidArgument,
          "an admission server's name has up to 40 lower-case letters, digits and the characters - "
          "_ . and begins with a letter or a digit"};
}

Status CheckAuthorities(const AdmissionServer& server) {
  const auto invalid = [](const char* why) { return Status(Code::kInvalidArgument, why); };
  const std::string& pem = server.tls_ca();
  if (pem.empty()) return Status::Ok();
  if (!server.url().starts_with("https://"))
    return invalid("a TLS authority needs an https:// URL");
  if (pem.size() > kLargestAuthorities) return invalid("the TLS authority has more than 64 KiB");
  if (pem.find("PRIVATE KEY") != std::string::npos) {
    return invalid("the TLS authority has a private key in it; give only certificates");
  }
  const auto certificates = pki::ParseCertificates(pem);
  if (certificates.ok() && !certificates->empty()) return Status::Ok();
  return invalid("the TLS authority must be one or more certificates in PEM");
}

Status RegisterKind(Transaction& tx) {
  SWARM_ASSIGN_OR_RETURN(const auto kinds, tx.Find<pb::Extension>(By::Name(kServerKind)));
  if (!kinds.empty()) return Status::Ok();
  auto kind = std::make_shared<pb::Extension>();
  kind->set_id(kServerKind);
  kind->mutable_annotations()->set_name(kServerKind);
  kind->set_description("Servers that are asked about services: see `swarmctl admission`.");
  return tx.Create(std::move(kind));
}

}  // namespace

Result<AdmissionServer> CheckedSettings(const AdmissionServer& given) {
  SWARM_RETURN_IF_ERROR(CheckServerName(given.name()));
  SWARM_RETURN_IF_ERROR(http::CheckUrl(given.url(), "the admission server's URL"));
  SWARM_RETURN_IF_ERROR(CheckAuthorities(given));
  if (!AdmissionServer::OnFailure_IsValid(given.on_failure())) {
    return Status(Code::kInvalidArgument, "on_failure must be REFUSE or ALLOW");
  }
  const Duration timeout =
      given.has_timeout() ? ToDuration(given.timeout()) : admission::kDefaultTimeout;
  if (timeout < admission::kShortestTimeout || timeout > admission::kLongestTimeout) {
    return Status(Code::kInvalidArgument,
                  "an admission server's timeout must be from 100ms to 30s");
  }
  AdmissionServer out;
  out.set_name(given.name());
  out.set_url(given.url());
  out.set_tls_ca(given.tls_ca());
  out.set_on_failure(given.on_failure());
  out.mutable_timeout()->set_seconds(timeout / std::chrono::seconds(1));
  out.mutable_timeout()->set_nanos(static_cast<int>((timeout % std::chrono::seconds(1)).count()));
  return out;
}

Status CreateServer(Transaction& tx, const std::string& id, const AdmissionServer& server) {
  const std::string name = admission::ResourceNameOf(server.name());
  SWARM_ASSIGN_OR_RETURN(const auto named, tx.Find<pb::Resource>(By::Name(name)));
  if (!named.empty()) {
    return {Code::kAlreadyExists,
            "the admission server " + server.name() +
                " exists already\nhint: to replace it without a gap, add the new one under another "
                "name, and then run `swarmctl admission rm " +
                server.name() + "`"};
  }
  if (admission::StoredServers(tx).size() >= kMaxServers) {
    return {Code::kResourceExhausted,
            "the cluster has 8 admission servers\nhint: remove one with `swarmctl admission rm "
            "NAME`"};
  }
  SWARM_RETURN_IF_ERROR(RegisterKind(tx));
  auto resource = std::make_shared<pb::Resource>();
  resource->set_id(id);
  resource->set_kind(kServerKind);
  resource->mutable_annotations()->set_name(name);
  resource->mutable_payload()->PackFrom(server);
  return tx.Create(std::move(resource));
}

Status RemoveServer(Transaction& tx, const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(const auto all, tx.Find<pb::Resource>(By::OfKind(kServerKind)));
  for (const auto& resource : all) {
    if (admission::ServerOf(*resource).settings.name() != name) continue;
    return tx.Remove<pb::Resource>(resource->id());
  }
  SWARM_RETURN_IF_ERROR(CheckServerName(name));
  return admission::NoSuchServer(name);
}

}  // namespace swarm::admission_http
