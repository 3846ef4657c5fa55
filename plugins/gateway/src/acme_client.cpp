#include "acme_client.h"

#include "acme_session.h"
#include "base/status_text.h"
#include "dns_records.h"
#include "haproxy_config.h"
#include "pki/pem.h"
#include "pki/web_server.h"

namespace swarm::gateway {
namespace {

using nlohmann::json;

// Returns advice for an ACME error type (RFC 8555, section 6.7).
std::string AdviceFor(const std::string& type) {
  if (type == "dns") {
    return "the CA finds no address: check that the domain's DNS records lead to the nodes";
  }
  if (type == "connection") {
    return "the CA cannot connect: check that the domain's DNS records lead to the nodes, and that "
           "port 80 is open";
  }
  if (type == "unauthorized" || type == "incorrectResponse") {
    return "the CA got a wrong answer: check that all DNS records of the domain, AAAA too, lead to "
           "the nodes, and that no other server has port 80";
  }
  if (type == "caa") return "the domain's CAA records in DNS do not allow this CA";
  return "the CA has refused the order";
}

// Checks whether `host` leads to the nodes' proxies, by requesting a test challenge. A CDN
// redirects to HTTPS, so any redirect causes a second try with HTTPS. The redirect's target is
// ignored, because a stranger may own the domain.
bool ProbeHost(AcmeSession& session, const std::string& host) {
  const auto fetch = [&](const std::string& scheme) {
    http::Request request{
        "GET", scheme + host + "/.well-known/acme-challenge/" + kProbeToken, {}, ""};
    request.follow_redirects = false;
    return session.Send(std::move(request), std::chrono::seconds(5));
  };
  auto reply = fetch("http://");
  if (reply.ok() && reply->status / 100 == 3) reply = fetch("https://");
  const auto expected = session.KeyAuthorization(kProbeToken);
  return reply.ok() && expected.ok() && reply->body == *expected;
}

// Returns the challenge of this type, or null if the CA does not offer it. Challenges of other
// types may have any form.
const json* ChallengeIn(const json& authorization, const char* type) {
  for (const json& challenge : MemberOf(authorization, "challenges")) {
    if (TextIn(challenge, "type") == type) return &challenge;
  }
  return nullptr;
}

class CertificateOrder {
 public:
  CertificateOrder(AcmeSession& session, std::string host)
      : session_(session), host_(std::move(host)) {}

  OrderOutcome Run(AccountCache& cache, const std::string& csr) {
    reached_ = host_.starts_with('*') || ProbeHost(session_, host_);
    const Result<std::string> chain = Obtain(cache, csr);
    if (chain.ok()) return {.chain = *chain};
    // NotFound means that the CA has forgotten the account, so the next order must register again.
    if (std::unique_lock lock(cache.mutex, std::defer_lock);
        chain.status().code() == Code::kNotFound && lock.try_lock())
      cache.settings.clear();
    return {"", chain.status().message(), session_.refused_until(), http_failed_ && !reached_};
  }

 private:
  Result<std::string> Obtain(AccountCache& cache, const std::string& csr) {
    SWARM_ASSIGN_OR_RETURN(const json directory, session_.ReadDirectory());
    SWARM_RETURN_IF_ERROR(session_.LogIn(cache));
    const json identifier = {{"type", "dns"}, {"value", host_}};
    SWARM_ASSIGN_OR_RETURN(
        http::Reply made,
        session_.Post(TextIn(directory, "newOrder"), {{"identifiers", json::array({identifier})}}));
    json order = base::ParseJson(made.body);
    for (const json& url : MemberOf(order, "authorizations"))
      SWARM_RETURN_IF_ERROR(Authorize(url.is_string() ? url.get<std::string>() : ""));
    SWARM_ASSIGN_OR_RETURN(order, AwaitChange(made.headers["location"], "pending"));
    if (TextIn(order, "status") == "ready") {
      SWARM_RETURN_IF_ERROR(
          session_
              .Post(TextIn(order, "finalize"),
                    {{"csr", pki::UnpaddedBase64Url(pki::DecodePem(csr).blocks.at(0).bytes)}})
              .status());
    }
    SWARM_ASSIGN_OR_RETURN(order, AwaitChange(made.headers["location"], "processing"));
    const json& problem = MemberOf(order, "error");
    if (TextIn(order, "status") != "valid")
      return Status(Code::kAborted, AdviceFor(TypeOf(problem)) + DetailOf(problem));
    SWARM_ASSIGN_OR_RETURN(const http::Reply certificate,
                           session_.Post(TextIn(order, "certificate")));
    return certificate.body;
  }

  Result<json> AwaitChange(const std::string& url, const char* status) {
    for (Duration pause = std::chrono::milliseconds(250);;
         pause = std::min<Duration>(pause * 2, std::chrono::seconds(10))) {
      SWARM_ASSIGN_OR_RETURN(const http::Reply reply, session_.Post(url));
      Result<json> object(base::ParseJson(reply.body));
      if (TextIn(*object, "status") != status) return object;
      // Retry-After is capped, because ZeroSSL asks for a day but finishes within minutes.
      SWARM_RETURN_IF_ERROR(
          session_.Sleep(std::clamp<Duration>(reply.retry_after, pause, std::chrono::minutes(1))));
    }
  }

  // Prefers the DNS challenge, because the leader may reach a host that the CA cannot reach.
  Status Authorize(const std::string& url) {
    SWARM_ASSIGN_OR_RETURN(const http::Reply reply, session_.Post(url));
    const json authorization = base::ParseJson(reply.body);
    if (TextIn(authorization, "status") == "valid") return Status::Ok();
    const api::GatewaySettings& settings = session_.account().settings();
    const json* by_dns =
        settings.dns_provider().empty() ? nullptr : ChallengeIn(authorization, "dns-01");
    Status written;
    if (by_dns != nullptr) {
      SWARM_ASSIGN_OR_RETURN(const std::string answer,
                             session_.KeyAuthorization(TextIn(*by_dns, "token")));
      const std::string domain = host_.substr(host_.starts_with('*') ? 2 : 0);
      written = ChangeChallengeRecord(session_, "create", domain, pki::Base64UrlDigest(answer));
      if (written.ok()) {
        Status status = session_.Sleep(std::chrono::seconds(settings.dns_wait_seconds()));
        if (status.ok()) status = Validate(url, *by_dns);
        (void)ChangeChallengeRecord(session_, "delete", domain, pki::Base64UrlDigest(answer));
        return status;
      }
    }
    const json* by_http = ChallengeIn(authorization, "http-01");
    if (by_http == nullptr)
      return written.ok()
                 ? Status(
                       Code::kAborted,
                       "the CA offers no HTTP challenge: run `swarmctl gateway enable` with --dns")
                 : written;
    const Status status = Validate(url, *by_http);
    return written.ok() ? status : status.WithContext(written.message());
  }

  Status Validate(const std::string& url, const json& challenge) {
    SWARM_RETURN_IF_ERROR(session_.Post(TextIn(challenge, "url"), json::object()).status());
    SWARM_ASSIGN_OR_RETURN(const json authorization, AwaitChange(url, "pending"));
    if (TextIn(authorization, "status") == "valid") return Status::Ok();
    const std::string type = TextIn(challenge, "type");
    const json* tried = ChallengeIn(authorization, type.c_str());
    const json& problem = MemberOf(tried != nullptr ? *tried : authorization, "error");
    http_failed_ = type == "http-01";
    const bool lacks_record = !http_failed_ && TypeOf(problem) != "caa";
    return {
        Code::kAborted,
        (lacks_record
             ? "the CA does not see the DNS record: check --dns-credentials, or raise --dns-wait"
             : AdviceFor(TypeOf(problem))) +
            DetailOf(problem)};
  }

  AcmeSession& session_;
  const std::string host_;
  bool reached_ = false;
  bool http_failed_ = false;
};

Result<std::string> ReadTerms(AcmeSession& session) {
  const auto directory = session.ReadDirectory();
  if (!directory.ok())
    return Status(Code::kFailedPrecondition,
                  directory.status().message() +
                      "\nhint: check the URL; a private server may need --acme-ca FILE");
  const json& meta = MemberOf(*directory, "meta");
  if (MemberOf(meta, "externalAccountRequired") == true &&
      session.account().settings().eab_key_id().empty())
    return Status(
        Code::kFailedPrecondition,
        "the CA needs an external account binding\nhint: add --eab-kid and --eab-key-file");
  return base::StatusText(TextIn(meta, "termsOfService"), 400);
}

// Runs `work` with a new session, on a thread of its own. The destructor cancels the work.
class SessionRun final : public Subscription {
 public:
  SessionRun(Runtime& runtime, const api::StoredGatewaySettings& account,
             Function<void(AcmeSession&)> work)
      : thread_(runtime.NewLoop("acme", LoopKind::kThread)) {
    thread_->Post([this, &runtime, account, work = std::move(work)]() mutable {
      AcmeSession session(runtime, account, stop_);
      work(session);
    });
  }
  ~SessionRun() override {
    stop_ = true;
    thread_->Stop();
  }

 private:
  std::atomic<bool> stop_ = false;
  const std::unique_ptr<Loop> thread_;
};

class HttpAcmeClient final : public AcmeClient {
 public:
  explicit HttpAcmeClient(Runtime& runtime) : runtime_(runtime) {}

  std::unique_ptr<Subscription> ReadDirectory(const api::GatewaySettings& settings,
                                              Function<void(Result<std::string>)> done) override {
    api::StoredGatewaySettings account;
    *account.mutable_settings() = settings;
    return std::make_unique<SessionRun>(
        runtime_, account,
        [done = std::move(done)](AcmeSession& session) mutable { done(ReadTerms(session)); });
  }

  std::unique_ptr<Subscription> Order(const api::StoredGatewaySettings& account,
                                      const std::string& host, const std::string& csr,
                                      Function<void(OrderOutcome)> done) override {
    return std::make_unique<SessionRun>(
        runtime_, account, [this, host, csr, done = std::move(done)](AcmeSession& session) mutable {
          done(CertificateOrder(session, host).Run(cache_, csr));
        });
  }

  std::unique_ptr<Subscription> Probe(const api::StoredGatewaySettings& account,
                                      const std::string& host, Function<void(bool)> done) override {
    return std::make_unique<SessionRun>(
        runtime_, account, [host, done = std::move(done)](AcmeSession& session) mutable {
          done(ProbeHost(session, host));
        });
  }

 private:
  Runtime& runtime_;
  AccountCache cache_;
};

}  // namespace

std::unique_ptr<AcmeClient> MakeAcmeClient(Runtime& runtime) {
  return std::make_unique<HttpAcmeClient>(runtime);
}

}  // namespace swarm::gateway
