#include "stored_servers.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "http/url.h"
#include "kit/text.h"
#include "pki/certificate.h"
#include "swarm/times.h"

namespace swarm::admission_http {
namespace {

using admission::kServerKind;
using swarmd::v1::AdmissionServer;

constexpr std::size_t kMaxCaFileBytes = 64 << 10;

Status CheckServerName(const std::string& name) {
  return kit::CheckName(name, "an admission server's");
}

Status CheckTlsCa(const AdmissionServer& server) {
  const auto invalid = [](const char* why) { return Status(Code::kInvalidArgument, why); };
  const std::string& pem = server.tls_ca();
  if (pem.empty()) return Status::Ok();
  if (!server.url().starts_with("https://")) return invalid("a TLS CA needs an https:// URL");
  if (pem.size() > kMaxCaFileBytes) return invalid("the TLS CA file is larger than 64 KiB");
  if (pem.contains("PRIVATE KEY")) {
    return invalid("the TLS CA file contains a private key; give only certificates");
  }
  const auto certificates = pki::ParseCertificates(pem);
  if (certificates.ok() && !certificates->empty()) return Status::Ok();
  return invalid("the TLS CA file must contain one or more certificates in PEM");
}

}  // namespace

Result<AdmissionServer> CheckedSettings(const AdmissionServer& given) {
  SWARM_RETURN_IF_ERROR(CheckServerName(given.name()));
  SWARM_RETURN_IF_ERROR(http::CheckUrl(given.url(), "the admission server's URL"));
  SWARM_RETURN_IF_ERROR(CheckTlsCa(given));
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
  if (kServers.Has(tx, server.name())) {
    return {Code::kAlreadyExists,
            "the admission server " + server.name() +
                " exists already\nhint: to replace it without a gap, add the new one under another "
                "name, and then run `swarmctl admission rm " +
                server.name() + "`"};
  }
  return kServers.Put(tx, server.name(), server, {.id = id});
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
