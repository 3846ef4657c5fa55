#include "registry/client.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/encoding.h"
#include "base/host_port.h"
#include "base/ip_address.h"
#include "registry/token.h"
#include "swarm/bind.h"

namespace swarm::registry {
namespace {

constexpr std::size_t kMostTokens = 1000;
constexpr Duration kPasswordsLife = std::chrono::hours(1);
// Asked again a little early, since the way takes time.
constexpr Duration kMargin = std::chrono::seconds(10);
constexpr Duration kLongestRateLimit = std::chrono::hours(1);

// First the lists of several platforms, whose digest is the image's.
constexpr const char* kAccept =
    "application/vnd.oci.image.index.v1+json, "
    "application/vnd.docker.distribution.manifest.list.v2+json, "
    "application/vnd.oci.image.manifest.v1+json, "
    "application/vnd.docker.distribution.manifest.v2+json";

std::string HeaderOf(const http::Reply& reply, const char* name) {
  const auto found = reply.headers.find(name);
  return found == reply.headers.end() ? std::string() : found->second;
}

Status ErrorOf(int status) {
  switch (status) {
    case 401:
      return {Code::kUnauthenticated, "the login is refused"};
    case 403:
      return {Code::kPermissionDenied, "the login does not permit it"};
    case 404:
      return {Code::kNotFound, "there is no such image"};
    case 429:
      return {Code::kResourceExhausted, "the registry wants fewer questions"};
    default:
      // The registry works and refuses this request, as Harbor does with 412 for a blocked image.
      // Only a timeout may pass by itself.
      return {status < 500 && status != 408 ? Code::kFailedPrecondition : Code::kUnavailable,
              "the registry answered with HTTP status " + std::to_string(status)};
  }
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

// Tells a sink where in the blob the bytes of one answer belong.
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

struct Client::Question {
  Reference image;
  Login login;
  Pinned known;
  Download download;     // has a digest if this is one
  http::Reply document;  // the result of a download without a sink
  Function<void(Result<Pinned>)> done;
  std::vector<std::string> hosts;  // those still to ask
  Status why;                      // of the last one that failed

  // About the host that is asked at the moment.
  std::string host;
  bool plain = false;
  Status other_scheme;  // why a host on loopback did not answer the first attempt
  bool whole = false;   // ask for the manifest itself, not only for its headers
  bool logged_in = false;
  std::string authorization;

  bool only_login() const { return image.repository.empty(); }
  bool downloads() const { return !download.digest.empty(); }
  // Mirrors get no login.
  const Login& login_here() const {
    static const Login kNobody;
    return host == image.registry ? login : kNobody;
  }
  std::string limit_key() const { return host + "\n" + login_here().username; }
  std::string token_key() const {
    const Login& own = login_here();
    return host + "\n" + image.repository + "\n" + own.username + "\n" + own.password + "\n" +
           own.identity_token;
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
  question->host = std::move(question->hosts.front());
  question->hosts.erase(question->hosts.begin());
  if (RetryAfter(question->host, question->login_here()) > Duration::zero()) {
    return GiveUp(question, ErrorOf(429));
  }
  question->plain = IsPlain(question->host) || found_plain_.contains(question->host);
  question->other_scheme = Status::Ok();
  question->whole = question->downloads();
  question->logged_in = false;
  question->authorization.clear();
  const std::string& own = question->login_here().registry_token;
  if (!own.empty()) question->authorization = "Bearer " + own;
  const auto token = tokens_.find(question->token_key());
  if (token != tokens_.end() && token->second.expires > clock_.SteadyNow()) {
    question->authorization = token->second.text;
  }
  Ask(question);
}

void Client::Ask(const QuestionPtr& question) {
  http::Request request;
  request.method = question->whole || question->only_login() ? "GET" : "HEAD";
  request.url = question->host == kDockerHub ? "https://index.docker.io"
                : question->plain            ? "http://" + question->host
                                             : "https://" + question->host;
  request.url += "/v2/";
  const Download& download = question->download;
  if (question->downloads()) {
    request.url += question->image.repository + (download.manifest ? "/manifests/" : "/blobs/") +
                   download.digest;
  } else if (!question->only_login()) {
    request.url += question->image.repository + "/manifests/" + question->image.tag;
  }
  if (download.sink) {
    request.receiver = std::make_shared<SinkReceiver>(download.sink);
    if (const std::uint64_t size = download.sink->size(); size > 0 && !download.manifest) {
      request.headers.emplace_back("Range", "bytes=" + std::to_string(size) + "-");
    }
  }
  if (!question->downloads() || download.manifest) request.headers.emplace_back("Accept", kAccept);
  const Pinned& known = question->known;
  if (!question->whole && !known.etag.empty() && known.host == question->host) {
    request.headers.emplace_back("If-None-Match", known.etag);
  }
  if (!question->authorization.empty()) {
    request.headers.emplace_back("Authorization", question->authorization);
  }
  Send(std::move(request),
       [this, question](Result<http::Reply> reply) { OnReply(question, std::move(reply)); });
}

void Client::OnReply(const QuestionPtr& question, Result<http::Reply> reply) {
  const std::string& host = question->host;
  const bool either_scheme = IsLoopback(host) && !IsPlain(host);
  if (!reply.ok()) {
    const bool try_plain =
        either_scheme && !question->plain && reply.status().code() == Code::kUnavailable;
    if (!try_plain) {
      found_plain_.erase(host);
      return GiveUp(question,
                    question->other_scheme.ok() ? reply.status() : question->other_scheme);
    }
    question->other_scheme = reply.status();
    question->plain = true;
    return Ask(question);
  }
  if (either_scheme && question->plain) {
    // Servers with TLS answer a plain request with 400.
    if (reply->status == 400) {
      found_plain_.erase(host);
      return GiveUp(question, question->other_scheme.ok() ? ErrorOf(400) : question->other_scheme);
    }
    found_plain_.insert(host);
    question->other_scheme = Status::Ok();
  }
  NoteRateLimit(*reply, question->limit_key(), clock_.SteadyNow(), &limited_until_);
  if (reply->status == 401 && !reply->redirected_to.empty()) {
    // Another server must not choose where the registry's login is sent.
    const auto origin = OriginOf(reply->redirected_to);
    if (!origin.ok() || origin->host != host) {
      return GiveUp(question,
                    {Code::kPermissionDenied, "it redirects to a server that wants a login"});
    }
  }
  if (reply->status == 304 && question->known.host == question->host) {
    return question->done(question->known);
  }
  if (reply->status == 401 && !question->logged_in) return Authenticate(question, *reply);
  if (question->only_login() || question->downloads()) {
    if (reply->status != 200 && reply->status != 206)
      return GiveUp(question, ErrorOf(reply->status));
    question->document = *std::move(reply);
    return question->done(Pinned());
  }
  // Not every registry answers HEAD, and not every answer has the digest.
  std::string digest = HeaderOf(*reply, "docker-content-digest");
  const bool incomplete = reply->status == 405 || (reply->status == 200 && !IsDigest(digest));
  if (incomplete && !question->whole) {
    question->whole = true;
    return Ask(question);
  }
  if (reply->status != 200) return GiveUp(question, ErrorOf(reply->status));
  if (!IsDigest(digest)) digest = DigestOf(reply->body);
  question->done(Pinned{std::move(digest), HeaderOf(*reply, "etag"), question->host});
}

void Client::Authenticate(const QuestionPtr& question, const http::Reply& refusal) {
  question->logged_in = true;
  const Login& login = question->login_here();
  for (const Challenge& challenge : ParseChallenges(HeaderOf(refusal, "www-authenticate"))) {
    if (challenge.scheme == "bearer") return AskToken(question, challenge);
    if (challenge.scheme != "basic" || login.username.empty()) continue;
    question->authorization = "Basic " + base::EncodeBase64(login.username + ":" + login.password);
    KeepToken(question->token_key(),
              {question->authorization, clock_.SteadyNow() + kPasswordsLife});
    return Ask(question);
  }
  GiveUp(question, {Code::kUnauthenticated, "the registry wants a login"});
}

void Client::AskToken(const QuestionPtr& question, const Challenge& challenge) {
  http::Request request =
      TokenRequest(challenge, question->login_here(), question->image.repository);
  const auto origin = OriginOf(request.url);
  if (!origin.ok()) {
    return GiveUp(question, {Code::kUnavailable, "the registry names a login server that is " +
                                                     origin.status().message()});
  }
  if (!origin->tls && !IsPlain(origin->host) &&
      !(IsLoopback(origin->host) && IsLoopback(question->host))) {
    return GiveUp(question, {Code::kFailedPrecondition,
                             "its login server " + origin->host +
                                 " has no TLS; permit that in the settings if it is meant so"});
  }
  Send(std::move(request),
       [this, question](const Result<http::Reply>& reply) { OnToken(question, reply); });
}

void Client::OnToken(const QuestionPtr& question, const Result<http::Reply>& reply) {
  if (reply.ok()) NoteRateLimit(*reply, question->limit_key(), clock_.SteadyNow(), &limited_until_);
  const auto token = reply.ok() ? ReadToken(*reply) : Result<TokenAnswer>(reply.status());
  if (!token.ok()) return GiveUp(question, token.status());
  question->authorization = "Bearer " + token->token;
  KeepToken(question->token_key(),
            {question->authorization, clock_.SteadyNow() + token->lifetime - kMargin});
  Ask(question);
}

void Client::GiveUp(const QuestionPtr& question, const Status& why) {
  question->why = why.WithContext(question->host);
  AskNext(question);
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

void Client::KeepToken(const std::string& key, Token token) {
  const SteadyTime now = clock_.SteadyNow();
  if (tokens_.size() >= kMostTokens) {
    std::erase_if(tokens_, [now](const auto& entry) { return entry.second.expires <= now; });
  }
  if (tokens_.size() >= kMostTokens) tokens_.clear();
  tokens_.insert_or_assign(key, std::move(token));
}

}  // namespace swarm::registry
