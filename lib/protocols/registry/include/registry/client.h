// A registry client that resolves tags to digests, and fetches manifests and blobs.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "kit/http.h"
#include "registry/challenge.h"
#include "registry/login.h"
#include "registry/reference.h"
#include "swarm/function.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::registry {

struct ClientOptions {
  // "host:port" of registries that are used without TLS. Registries on loopback need no entry: like
  // a Docker Engine, the client tries TLS first and then plain HTTP.
  std::vector<std::string> plain_http;
  // Maps a registry to the "host" or "host/path" of its mirrors, which are asked first.
  std::map<std::string, std::vector<std::string>> mirrors;
  // Mirrors for registries without an entry in `mirrors`. Their tags may be stale, so they resolve
  // a tag only if the registry fails.
  std::map<std::string, std::vector<std::string>> fallback_mirrors = {};
  // By host: a PEM file with a certificate and its key.
  std::map<std::string, std::string> client_certificates = {};
  // Looks up the node's own login for a registry or a mirror. The login may be empty, and the
  // function may be null.
  std::function<void(const std::string& host, Function<void(Result<Login>)> done)> find_login = {};
};

// Receives the bytes of a manifest or a blob. Threading: [any].
class Sink {
 public:
  virtual ~Sink() = default;
  // Returns how many bytes the sink has. A download resumes at that offset.
  virtual std::uint64_t size() = 0;
  // Stores bytes at `offset`, which is below size() if the registry starts over. Returning false
  // ends the download.
  virtual bool Take(std::uint64_t offset, std::string_view bytes) = 0;
  // Returning false ends the download.
  virtual bool Wanted() = 0;
};

struct Download {
  std::string digest;
  bool manifest = false;  // true for a manifest or an index, false for a blob
  bool from_mirrors = true;
  std::shared_ptr<Sink> sink;
  bool slow_start = false;  // see http::Request
};

// A resolved tag. Pass it to the next Resolve, so that the registry can answer "not modified".
struct Pinned {
  std::string digest;  // the index's digest, for a multi-platform image
  std::string etag;
  std::string host;  // the host that has answered
};

struct Platform {
  std::string os;            // "linux"
  std::string architecture;  // "arm64"
  std::string variant;       // "v8"; may be empty
  friend bool operator==(const Platform&, const Platform&) = default;
};

// An image's index or manifest, and the platforms that the image runs on.
struct Description {
  std::string digest;
  std::string media_type;
  std::uint64_t size = 0;
  std::vector<Platform> platforms;  // empty if the registry does not tell them
};

// Threading: one thread, on which the transport calls back. Callbacks do nothing once the client is
// gone.
class Client {
 public:
  Client(std::unique_ptr<http::Transport> transport, const Clock& clock, ClientOptions options);
  ~Client();

  // Resolves a tag. The errors are:
  //   NotFound                           the image does not exist, or is hidden
  //   Unauthenticated, PermissionDenied  the login is wrong, or lacks rights
  //   ResourceExhausted                  the registry's rate limit is reached
  //   FailedPrecondition                 the registry refuses this image for another reason
  //   Unavailable, DeadlineExceeded      the registry is unreachable or broken
  void Resolve(Reference image, Login login, Pinned known, Function<void(Result<Pinned>)> done);
  // Fetches the index, or the manifest and the configuration, of a tag or a digest. Errors as for
  // Resolve.
  void Describe(Reference image, Login login, Function<void(Result<Description>)> done);
  // Checks that the registry accepts the login. The errors are as for Resolve.
  void Check(std::string registry, Login login, Function<void(Status)> done);
  // Fetches from the image's repository. The caller checks the digest. Errors as for Resolve.
  void Fetch(Reference image, Login login, Download download, Function<void(Status)> done);
  // Returns how much longer the registry rate-limits this login. Until then, requests fail at once.
  Duration RetryAfter(const std::string& registry, const Login& login) const;

 private:
  struct Question;
  using QuestionPtr = std::shared_ptr<Question>;
  struct Token {
    std::string text;
    SteadyTime expires;
  };
  using OnResponse = Function<void(Result<http::Reply>)>;

  void DescribeDigest(const Reference& image, const Login& login,
                      Function<void(Result<Description>)> done);
  // Fetches a manifest or a small blob into memory. The download has no sink.
  void FetchDocument(Reference image, Login login, Download download, OnResponse done);
  QuestionPtr NewQuestion(Reference image, Login login, bool with_mirrors) const;
  void AskNext(const QuestionPtr& question);
  void AskWithNodeLogin(const QuestionPtr& question);
  void AskWith(const QuestionPtr& question, Login login);
  void Ask(const QuestionPtr& question);
  void Succeed(const QuestionPtr& question, Pinned answer);
  // Sends the request, and follows redirects. `home` is the host that may see its credentials.
  void SendFollowingRedirects(const QuestionPtr& question, const http::Request& request,
                              const std::string& home, int redirects, OnResponse done);
  std::string CachedToken(const std::string& key) const;
  void OnReply(const QuestionPtr& question, Result<http::Reply> reply);
  void Authenticate(const QuestionPtr& question, const http::Reply& refusal);
  void AskToken(const QuestionPtr& question, const Challenge& challenge);
  void OnToken(const QuestionPtr& question, const Result<http::Reply>& reply);
  void OnAttemptFailed(const QuestionPtr& question, const Status& why);
  void Send(http::Request request, OnResponse done);
  bool IsPlain(const std::string& host) const;
  void CacheToken(const std::string& key, Token token);

  const std::unique_ptr<http::Transport> transport_;
  const Clock& clock_;
  const ClientOptions options_;
  std::map<std::string, Token> tokens_;  // by host, repository and login
  // When each rate limit ends, by host and user.
  std::map<std::string, SteadyTime> limited_until_;
  std::set<std::string> plain_loopback_hosts_;  // hosts on loopback that have answered without TLS
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace swarm::registry
