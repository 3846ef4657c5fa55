#include "registry/token.h"

#include <algorithm>
#include <utility>

#include "base/encoding.h"
#include "base/json.h"
#include "base/strings.h"
#include "registry/reason.h"

namespace swarm::registry {
namespace {

constexpr const char* kClientId = "swarmd";
// A token's minimum lifetime in seconds, which is also the default.
constexpr std::int64_t kMinTokenSeconds = 60;
constexpr std::int64_t kMaxTokenSeconds = 3600;
constexpr std::size_t kLongestToken = 32 << 10;

std::string ValueOf(const Challenge& challenge, const char* name) {
  const auto found = challenge.values.find(name);
  return found == challenge.values.end() ? std::string() : found->second;
}

// Returns whether the text is safe to put into a header.
bool IsToken(const std::string& text) {
  return !text.empty() && text.size() <= kLongestToken &&
         std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c < 0x7f; });
}

}  // namespace

Result<Origin> OriginOf(std::string_view url) {
  Origin out;
  out.tls = url.starts_with("https://");
  if (!out.tls && !url.starts_with("http://")) {
    return Status(Code::kInvalidArgument, "not an http or https address");
  }
  url.remove_prefix(url.find("//") + 2);
  out.host = url.substr(0, url.find_first_of("/?#\\"));
  if (out.host.empty() || out.host.contains('@')) {
    return Status(Code::kInvalidArgument, "not an address of a server");
  }
  return out;
}

http::Request TokenRequest(const Challenge& challenge, const Login& login,
                           const std::string& repository) {
  std::string scope = ValueOf(challenge, "scope");
  if (scope.empty() && !repository.empty()) scope = "repository:" + repository + ":pull";
  const std::string service = ValueOf(challenge, "service");
  std::vector<std::string> fields;
  // OAuth 2, which is used with an identity token, has all scopes in one field, so they are not
  // split at spaces. The older protocol has a field for each scope.
  for (const std::string& one :
       base::SplitNonEmpty(scope, login.identity_token.empty() ? " " : "\n")) {
    fields.push_back("scope=" + http::Escape(one));
  }
  if (!service.empty()) fields.push_back("service=" + http::Escape(service));
  const std::string query = base::Join(fields, "&");
  http::Request request;
  request.url = ValueOf(challenge, "realm");
  if (!login.identity_token.empty()) {
    request.method = "POST";
    request.headers.emplace_back("Content-Type", "application/x-www-form-urlencoded");
    request.body = "grant_type=refresh_token&client_id=" + std::string(kClientId) + "&" + query +
                   "&refresh_token=" + http::Escape(login.identity_token);
    return request;
  }
  request.method = "GET";
  request.url += (!request.url.contains('?') ? "?" : "&") + query;
  if (!login.username.empty()) {
    request.url += "&account=" + http::Escape(login.username);
    request.headers.emplace_back(
        "Authorization", "Basic " + base::EncodeBase64(login.username + ":" + login.password));
  }
  return request;
}

Result<TokenAnswer> ReadToken(const http::Reply& reply) {
  if (reply.status == 401 || reply.status == 403) {
    return Status(Code::kUnauthenticated, "the login is refused" + QuotedReason(reply));
  }
  if (reply.status != 200) {
    Code code =
        reply.status < 500 && reply.status != 408 ? Code::kFailedPrecondition : Code::kUnavailable;
    // OAuth 2 answers an expired refresh token with 400 (RFC 6749, section 5.2).
    if (reply.status == 400) code = Code::kUnauthenticated;
    if (reply.status == 429) code = Code::kResourceExhausted;
    return Status(code, "its login server answered with HTTP status " +
                            std::to_string(reply.status) + QuotedReason(reply));
  }
  const nlohmann::json body = base::ParseJson(reply.body);
  TokenAnswer out;
  for (const char* key : {"token", "access_token"}) {
    if (!body.is_object() || !out.token.empty()) break;
    const auto found = body.find(key);
    if (found != body.end() && found->is_string()) out.token = found->get<std::string>();
  }
  if (!IsToken(out.token)) return Status(Code::kUnavailable, "its login server gave no token");
  const auto lifetime = body.find("expires_in");
  std::int64_t seconds = kMinTokenSeconds;
  if (lifetime != body.end() && lifetime->is_number_integer()) {
    seconds = std::clamp(lifetime->get<std::int64_t>(), kMinTokenSeconds, kMaxTokenSeconds);
  }
  out.lifetime = std::chrono::seconds(seconds);
  return out;
}

}  // namespace swarm::registry
