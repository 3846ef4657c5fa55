#include "registry/client.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/encoding.h"
#include "base/host_port.h"
#include "base/ip_address.h"
#include "base/strings.h"
#include "registry/reason.h"
#include "registry/token.h"
#include "swarm/bind.h"

namespace swarm::registry {
namespace {

constexpr std::size_t kMostTokens = 1000;
constexpr Duration kBasicAuthCacheTime = std::chrono::hours(1);
// A token is renewed this much before its expiry, since requests take time.
constexpr Duration kTokenExpiryMargin = std::chrono::seconds(10);
constexpr Duration kLongestRateLimit = std::chrono::hours(1);
// How long a refused login is skipped. Trying it for each layer could lock its account.
constexpr Duration kSkipRefusedLogin = std::chrono::minutes(1);
constexpr int kMostRedirects = 10;
constexpr const char* kDockerHubHost = "registry-1.docker.io";

// Multi-platform indexes come first, because their digest is the image's digest.
constexpr const char* kAccept =
    "application/vnd.oci.image.index.v1+json, "
    "application/vnd.docker.distribution.manifest.list.v2+json, "
    "application/vnd.oci.image.manifest.v1+json, "
    "application/vnd.docker.distribution.manifest.v2+json";

std::string HeaderOf(const http::Reply& reply, const char* name) {
  const auto found = reply.headers.find(name);
  return found == reply.headers.end() ? std::string() : found->second;
}

Status ErrorOf(int status, bool anonymous = false, const std::string& reason = "") {
  const char* const hidden = "it has no such image, or requires a login";
  switch (status) {
    case 401:
      return {Code::kUnauthenticated, (anonymous ? hidden : "the login is refused") + reason};
    case 403:
      if (!reason.empty()) return {Code::kPermissionDenied, "it denies access" + reason};
      return {Code::kPermissionDenied, anonymous ? hidden : "the login does not permit it"};
    case 404:
      return {Code::kNotFound, "there is no such image" + reason};
    case 429:
      return {Code::kResourceExhausted, "it limits the rate of requests" + reason};
    default:
      // Any other 4xx status means that the registry works but refuses this request, as Harbor does
      // with 412 for a blocked image. Of the remaining statuses, only 408 and 5xx are temporary.
      return {status < 500 && status != 408 ? Code::kFailedPrecondition : Code::kUnavailable,
              "the registry answered with HTTP status " + std::to_string(status) + reason};
  }
}

Status WantsLoginElsewhere(const std::string& server) {
  return {Code::kPermissionDenied, "it redirects to " + server +
                                       ", which requires a login; credentials are sent only to the "
                                       "registry in the image's name"};
}

void NoteRateLimit(const http::Reply& reply, const std::string& key, SteadyTime now,
                   std::map<std::string, SteadyTime>* limited_until) {
  if (reply.status != 429) return;
  std::erase_if(*limited_until, [now](const auto& entry) { return entry.second <= now; });
  (*limited_until)[key] = now + std::min(reply.retry_after, kLongestRateLimit);
}

bool IsLoopback(const std::string& host) {
  const std::string name = base::HostOf(host);
  const auto address = base::IpAddress::Parse(name);
  return name == "localhost" || (address && address->loopback());
}

// Returns the URL's server in a canonical form, or an empty string if the URL is invalid.
std::string ServerNameOf(const std::string& url) {
  const auto origin = OriginOf(base::ToLower(url));
  if (!origin.ok()) return "";
  const std::string& host = origin->host;
  return host.ends_with(origin->tls ? ":443" : ":80") ? host.substr(0, host.rfind(':')) : host;
}

std::string CertificateFor(const ClientOptions& options, const std::string& host) {
  const auto found = options.client_certificates.find(host);
  return found != options.client_certificates.end() ? found->second : "";
}

bool UsesTls(const std::string& url) { return base::EqualsIgnoreCase(url.substr(0, 6), "https:"); }

// Passes the body of one response to a sink, with the offset of each piece within the blob.
class SinkReceiver final : public http::Receiver {
 public:
  explicit SinkReceiver(std::shared_ptr<Sink> sink) : sink_(std::move(sink)) {}

  bool Take(const http::Reply& head, std::string_view bytes) override {
    if (!std::exchange(begun_, true) && head.status == 206) {
      constexpr std::string_view kUnit = "bytes ";
      const std::string range = HeaderOf(head, "content-range");
      if (!range.starts_with(kUnit)) return false;
      offset_ = std::strtoull(range.c_str() + kUnit.size(), nullptr, 10);
    }
    return sink_->Take(std::exchange(offset_, offset_ + bytes.size()), bytes);
  }
  bool Wanted() override { return sink_->Wanted(); }

 private:
  const std::shared_ptr<Sink> sink_;
  bool begun_ = false;
  std::uint64_t offset_ = 0;
};

}  // namespace

// The state of one operation, which may try several hosts, and several logins at each host.
struct Client::Question {
  Reference image;
  Login login;
  Pinned known;
  Download download;     // has a digest if this question is a download
  http::Reply document;  // the result of a download without a sink
  Function<void(Result<Pinned>)> done;
  std::vector<std::string> hosts;  // the hosts still to ask; a mirror may have a path
  Status why;                      // the error from the registry itself, not from a mirror

  // The state for the host that is being asked.
  std::string host;
  bool mirror = false;
  std::string root;        // the root of the host's API, such as "/v2/"
  std::string repository;  // the repository's name on this host
  bool node_login_looked_up = false;
  std::string node_login_error;  // why that lookup gave no login
  Status refusal;                // the error for an earlier login
  std::string refused_key;       // that login's token_key()

  // The state for the login that is being tried.
  Login current_login;
  bool uses_node_login = false;
  std::string redirect_host;  // the server that has answered, if the host has redirected to another
  bool logged_in_elsewhere = false;
  bool plain = false;
  Status first_attempt_error;  // why a host on loopback did not answer the first attempt
  bool use_get = false;        // ask for the manifest itself, not only for its headers
  bool logged_in = false;
  std::string authorization;

  bool is_login_check() const { return image.repository.empty(); }
  bool downloads() const { return !download.digest.empty(); }
  bool has_caller_login() const { return !mirror && !login.empty(); }
  // Returns the key of limited_until_. It has the caller's login, not `current_login`, because the
  // caller passes its own login to RetryAfter.
  std::string limit_key() const { return host + "\n" + (mirror ? "" : login.username); }
  std::string token_key() const {
    return host + "\n" + repository + "\n" + current_login.username + "\n" +
           current_login.password + "\n" + current_login.identity_token + "\n" +
           current_login.registry_token;
  }
  std::string token_key_at(const std::string& other) const {
    return host + " " + other + "\n" + repository;
  }

  void TakeNextHost() {
    const std::string next = std::move(hosts.front());
    hosts.erase(hosts.begin());
    mirror = next != image.registry;
    host = next.substr(0, next.find('/'));
    const std::string path = next.substr(host.size()) + "/";
    const std::size_t api = path.find("/v2/");
    root = api == path.npos ? "/v2/" : path.substr(0, api + 4);
    repository = path.substr(api == path.npos ? 1 : root.size()) + image.repository;
    node_login_looked_up = uses_node_login = false;
    node_login_error.clear();
    refusal = Status::Ok();
  }
};

Client::Client(std::unique_ptr<http::Transport> transport, const Clock& clock,
               ClientOptions options)
    : transport_(std::move(transport)), clock_(clock), options_(std::move(options)) {}

Client::~Client() = default;

Client::QuestionPtr Client::NewQuestion(Reference image, Login login, bool with_mirrors) const {
  auto question = std::make_shared<Question>();
  const auto mirrors = options_.mirrors.find(image.registry);
  if (with_mirrors && mirrors != options_.mirrors.end()) question->hosts = mirrors->second;
  question->hosts.push_back(image.registry);
  const auto others = options_.fallback_mirrors.find(image.registry);
  if (with_mirrors && question->hosts.size() == 1 && others != options_.fallback_mirrors.end()) {
    std::vector<std::string>& hosts = question->hosts;
    hosts.insert(image.digest.empty() ? hosts.end() : hosts.begin(), others->second.begin(),
                 others->second.end());
  }
  question->image = std::move(image);
  question->login = std::move(login);
  return question;
}

void Client::Resolve(Reference image, Login login, Pinned known,
                     Function<void(Result<Pinned>)> done) {
  const QuestionPtr question = NewQuestion(std::move(image), std::move(login), true);
  question->known = std::move(known);
  question->done = std::move(done);
  AskNext(question);
}

void Client::Check(std::string registry, Login login, Function<void(Status)> done) {
  const QuestionPtr question =
      NewQuestion({std::move(registry), "", "", ""}, std::move(login), false);
  question->done = [done = std::move(done)](const Result<Pinned>& answer) mutable {
    done(answer.status());
  };
  AskNext(question);
}

void Client::Fetch(Reference image, Login login, Download download, Function<void(Status)> done) {
  FetchDocument(
      std::move(image), std::move(login), std::move(download),
      [done = std::move(done)](const Result<http::Reply>& reply) mutable { done(reply.status()); });
}

void Client::FetchDocument(Reference image, Login login, Download download, OnResponse done) {
  const QuestionPtr question =
      NewQuestion(std::move(image), std::move(login), download.from_mirrors);
  question->download = std::move(download);
  question->done = [document = &question->document,
                    done = std::move(done)](const Result<Pinned>& answer) mutable {
    if (!answer.ok()) return done(answer.status());
    done(std::move(*document));
  };
  AskNext(question);
}

Duration Client::RetryAfter(const std::string& registry, const Login& login) const {
  const auto until = limited_until_.find(registry + "\n" + login.username);
  if (until == limited_until_.end()) return Duration::zero();
  return std::max(Duration::zero(), until->second - clock_.SteadyNow());
}

void Client::AskNext(const QuestionPtr& question) {
  if (question->hosts.empty()) return question->done(question->why);
  question->TakeNextHost();
  if (RetryAfter(question->host, question->mirror ? Login() : question->login) > Duration::zero()) {
    return OnAttemptFailed(question, ErrorOf(429));
  }
  if (question->has_caller_login()) return AskWith(question, question->login);
  if (!options_.find_login || question->is_login_check()) return AskWith(question, {});
  AskWithNodeLogin(question);
}

void Client::AskWithNodeLogin(const QuestionPtr& question) {
  question->node_login_looked_up = true;
  auto ask = [this, question](const Result<Login>& login) {
    question->node_login_error = login.status().message();
    question->uses_node_login =
        login.ok() && !login->empty() && (question->mirror || *login != question->login);
    if (question->uses_node_login) return AskWith(question, *login);
    if (question->refusal.ok()) return AskWith(question, {});
    OnAttemptFailed(question, std::exchange(question->refusal, Status::Ok()));
  };
  options_.find_login(question->host, Bind(std::weak_ptr(alive_), std::move(ask)));
}

void Client::AskWith(const QuestionPtr& question, Login login) {
  question->current_login = std::move(login);
  question->plain = IsPlain(question->host) || plain_loopback_hosts_.contains(question->host);
  question->first_attempt_error = Status::Ok();
  question->use_get = question->downloads();
  question->logged_in = question->logged_in_elsewhere = false;
  question->authorization = CachedToken(question->token_key());
  const std::string& own = question->current_login.registry_token;
  if (question->authorization.empty() && !own.empty()) question->authorization = "Bearer " + own;
  Ask(question);
}

void Client::Ask(const QuestionPtr& question) {
  http::Request request;
  request.method = question->use_get || question->is_login_check() ? "GET" : "HEAD";
  request.url = question->host == kDockerHub ? std::string("https://") + kDockerHubHost
                : question->plain            ? "http://" + question->host
                                             : "https://" + question->host;
  request.url += question->root;
  const Download& download = question->download;
  if (question->downloads()) {
    request.url +=
        question->repository + (download.manifest ? "/manifests/" : "/blobs/") + download.digest;
  } else if (!question->is_login_check()) {
    request.url += question->repository + "/manifests/" + question->image.tag;
  }
  // Tell a mirror of several registries which registry is meant, as containerd does.
  if (question->mirror) request.url += "?ns=" + http::Escape(question->image.registry);
  if (download.sink) {
    request.slow_start = download.slow_start;
    request.receiver = std::make_shared<SinkReceiver>(download.sink);
    if (const std::uint64_t size = download.sink->size(); size > 0 && !download.manifest) {
      request.headers.emplace_back("Range", "bytes=" + std::to_string(size) + "-");
    }
  }
  if (!question->downloads() || download.manifest) request.headers.emplace_back("Accept", kAccept);
  const Pinned& known = question->known;
  if (!question->use_get && !known.etag.empty() && known.host == question->host) {
    request.headers.emplace_back("If-None-Match", known.etag);
  }
  if (!question->authorization.empty()) {
    request.headers.emplace_back("Authorization", question->authorization);
  }
  request.certificate = CertificateFor(options_, question->host);
  SendFollowingRedirects(
      question, request, ServerNameOf(request.url), 0,
      [this, question](Result<http::Reply> reply) { OnReply(question, std::move(reply)); });
}

void Client::OnReply(const QuestionPtr& question, Result<http::Reply> reply) {
  const std::string& host = question->host;
  const bool either_scheme = IsLoopback(host) && !IsPlain(host);
  if (!reply.ok()) {
    const bool try_plain = either_scheme && !question->plain && question->redirect_host.empty() &&
                           reply.status().code() == Code::kUnavailable;
    if (!try_plain) {
      plain_loopback_hosts_.erase(host);
      return OnAttemptFailed(question, question->first_attempt_error.ok()
                                           ? reply.status()
                                           : question->first_attempt_error);
    }
    question->first_attempt_error = reply.status();
    question->plain = true;
    return Ask(question);
  }
  if (either_scheme && question->plain) {
    // Servers with TLS answer a plain request with 400.
    if (reply->status == 400 && question->redirect_host.empty()) {
      plain_loopback_hosts_.erase(host);
      return OnAttemptFailed(question, question->first_attempt_error.ok()
                                           ? ErrorOf(400)
                                           : question->first_attempt_error);
    }
    plain_loopback_hosts_.insert(host);
    question->first_attempt_error = Status::Ok();
  }
  NoteRateLimit(*reply, question->limit_key(), clock_.SteadyNow(), &limited_until_);
  const int status = reply->status;
  const bool here = question->redirect_host.empty();
  if (status == 304 && question->known.host == host) return Succeed(question, question->known);
  if (status == 401 &&
      !std::exchange(here ? question->logged_in : question->logged_in_elsewhere, true)) {
    return Authenticate(question, *reply);
  }
  const bool tag = !question->is_login_check() && !question->downloads();
  std::string digest = HeaderOf(*reply, "docker-content-digest");
  // Retry with GET: not every registry answers HEAD or sends the digest, and the reason for a
  // refusal is in the body. But a wrong password is not tried twice.
  const bool refused = status == 401 ? question->authorization.starts_with("Bearer")
                                     : status / 100 == 4 && status != 408 && status != 429;
  if (tag && !question->use_get &&
      (refused || status == 501 || (status == 200 && !IsDigest(digest)))) {
    question->use_get = true;
    return Ask(question);
  }
  if (status != 200 && (tag || status != 206)) {
    const Status why =
        ErrorOf(status, !here || question->current_login.empty(), QuotedReason(*reply, here));
    return OnAttemptFailed(
        question, here ? why : why.WithContext("it redirects to " + question->redirect_host));
  }
  if (!tag) {
    question->document = *std::move(reply);
    return Succeed(question, {});
  }
  if (!IsDigest(digest)) digest = DigestOf(reply->body);
  Succeed(question, {std::move(digest), HeaderOf(*reply, "etag"), host});
}

void Client::Succeed(const QuestionPtr& question, Pinned answer) {
  if (!question->refusal.ok()) {
    CacheToken(question->refused_key,
               {question->authorization, clock_.SteadyNow() + kSkipRefusedLogin});
  }
  question->done(std::move(answer));
}

void Client::Authenticate(const QuestionPtr& question, const http::Reply& refusal) {
  const bool here = question->redirect_host.empty();
  const Login& login = question->current_login;
  for (const Challenge& challenge : ParseChallenges(HeaderOf(refusal, "www-authenticate"))) {
    if (challenge.scheme == "bearer") return AskToken(question, challenge);
    if (challenge.scheme != "basic" || login.username.empty() || !here) continue;
    question->authorization = "Basic " + base::EncodeBase64(login.username + ":" + login.password);
    CacheToken(question->token_key(),
               {question->authorization, clock_.SteadyNow() + kBasicAuthCacheTime});
    return Ask(question);
  }
  if (!here) return OnAttemptFailed(question, WantsLoginElsewhere(question->redirect_host));
  OnAttemptFailed(
      question, {Code::kUnauthenticated, "the registry requires a login" + QuotedReason(refusal)});
}

void Client::AskToken(const QuestionPtr& question, const Challenge& challenge) {
  // After a redirect, ask without a login: another server must not choose where the registry's
  // login is sent.
  http::Request request =
      TokenRequest(challenge, question->redirect_host.empty() ? question->current_login : Login(),
                   question->repository);
  const auto origin = OriginOf(request.url);
  if (!origin.ok()) {
    return OnAttemptFailed(
        question, {Code::kUnavailable,
                   "the registry names a login server that is " + origin.status().message()});
  }
  if (!origin->tls && !IsPlain(origin->host) &&
      !(IsLoopback(origin->host) && IsLoopback(question->host))) {
    return OnAttemptFailed(question, {Code::kFailedPrecondition,
                                      "its login server " + origin->host +
                                          " has no TLS; add it to plain_http if that is intended"});
  }
  // Present the client certificate that is configured for the registry, not the token server's.
  // Otherwise any registry could name a token server, and get a token that was issued for this
  // node's certificate there.
  request.certificate = CertificateFor(options_, question->host);
  SendFollowingRedirects(
      nullptr, request, question->redirect_host.empty() ? ServerNameOf(request.url) : "", 0,
      [this, question](const Result<http::Reply>& reply) { OnToken(question, reply); });
}

void Client::OnToken(const QuestionPtr& question, const Result<http::Reply>& reply) {
  if (reply.ok()) NoteRateLimit(*reply, question->limit_key(), clock_.SteadyNow(), &limited_until_);
  const auto token = reply.ok() ? ReadToken(*reply) : Result<TokenAnswer>(reply.status());
  const bool here = question->redirect_host.empty();
  if (token.status().code() == Code::kUnauthenticated) {
    if (!here) return OnAttemptFailed(question, WantsLoginElsewhere(question->redirect_host));
    if (question->current_login.empty())
      return OnAttemptFailed(question, ErrorOf(401, true, QuotedReason(*reply)));
  }
  if (!token.ok()) return OnAttemptFailed(question, token.status());
  const std::string text = "Bearer " + token->token;
  if (here) question->authorization = text;
  CacheToken(here ? question->token_key() : question->token_key_at(question->redirect_host),
             {text, clock_.SteadyNow() + token->lifetime - kTokenExpiryMargin});
  Ask(question);
}

// Handles a failed attempt: tries the next login, or else the next host. If the caller gave a
// login, the order is that login, then the node's. Otherwise it is the node's login, then anonymous
// access.
void Client::OnAttemptFailed(const QuestionPtr& question, const Status& why) {
  const bool denied = why.code() == Code::kUnauthenticated || why.code() == Code::kPermissionDenied;
  if (denied) tokens_.erase(question->token_key());
  // NotFound counts as a refusal, because some registries hide the images that a login may not see.
  const bool refused = denied || why.code() == Code::kNotFound;
  Status all =
      question->uses_node_login && refused ? why.WithContext("with this node's login") : why;
  const bool try_node = refused && options_.find_login && !question->node_login_looked_up &&
                        !question->is_login_check();
  const bool try_anonymous = denied && question->uses_node_login && !question->has_caller_login();
  if (try_node || try_anonymous) {
    question->refusal = std::move(all);
    question->refused_key = question->token_key();
    question->uses_node_login = false;
    return try_node ? AskWithNodeLogin(question) : AskWith(question, {});
  }
  if (const Status& earlier = question->refusal; refused && !earlier.ok()) {
    all = question->uses_node_login ? Status(all.code(), earlier.message() + "; " + all.message())
                                    : earlier;
  }
  if (refused && !question->node_login_error.empty()) {
    all = {all.code(), all.message() + "; this node has no login: " + question->node_login_error};
  }
  if (!question->mirror) question->why = all.WithContext(question->host);
  AskNext(question);
}

// Follows redirects by hand, because libcurl would send a client certificate, and a body with a
// refresh token, to any server.
void Client::SendFollowingRedirects(const QuestionPtr& question, const http::Request& request,
                                    const std::string& home, int redirects, OnResponse done) {
  const std::string server = ServerNameOf(request.url);
  if (question) question->redirect_host = server == home ? "" : server;
  http::Request sent = request;
  sent.follow_redirects = false;
  if (server != home) {
    sent.certificate.clear();
    sent.body.clear();
    std::erase_if(sent.headers, [](const auto& header) { return header.first == "Authorization"; });
    const std::string token = question ? CachedToken(question->token_key_at(server)) : "";
    if (!token.empty()) sent.headers.emplace_back("Authorization", token);
  }
  Send(std::move(sent), [this, question, next = request, home, redirects,
                         done = std::move(done)](Result<http::Reply> reply) mutable {
    if (!reply.ok() || reply->redirected_to.empty()) return done(std::move(reply));
    const std::string& url = reply->redirected_to;
    const char* fault = redirects == kMostRedirects ? "it redirects too often"
                        : ServerNameOf(url).empty()
                            ? "it redirects to a URL that is not http or https"
                        : UsesTls(next.url) && !UsesTls(url) ? "it redirects from https to http"
                                                             : nullptr;
    if (fault != nullptr) return done(Status(Code::kUnavailable, fault));
    next.url = url;
    SendFollowingRedirects(question, next, home, redirects + 1, std::move(done));
  });
}

void Client::Send(http::Request request, OnResponse done) {
  const auto origin = OriginOf(request.url);
  request.direct = origin.ok() && IsLoopback(origin->host);
  transport_->Send(std::move(request), Bind(std::weak_ptr(alive_), std::move(done)));
}

bool Client::IsPlain(const std::string& host) const {
  const auto& plain = options_.plain_http;
  return std::find(plain.begin(), plain.end(), host) != plain.end();
}

std::string Client::CachedToken(const std::string& key) const {
  const auto token = tokens_.find(key);
  return token != tokens_.end() && token->second.expires > clock_.SteadyNow() ? token->second.text
                                                                              : "";
}

void Client::CacheToken(const std::string& key, Token token) {
  const SteadyTime now = clock_.SteadyNow();
  if (tokens_.size() >= kMostTokens) {
    std::erase_if(tokens_, [now](const auto& entry) { return entry.second.expires <= now; });
  }
  if (tokens_.size() >= kMostTokens) tokens_.clear();
  tokens_.insert_or_assign(key, std::move(token));
}

}  // namespace swarm::registry
