// Signed requests to an authority, as RFC 8555 has them. Threading: [blocking].
#pragma once

#include <atomic>
#include <mutex>
#include <string>
#include "acme_client.h"
#include "base/json.h"
#include "kit/http.h"
#include "pki/private_key.h"

namespace swarm::gateway {

// What the orders of one leader share, so that the account is looked up once.
struct AccountCache {
  std::mutex mutex;
  std::string settings;  // for which `url` holds
  std::string url;
};

// Empty if it is absent or no text.
std::string TextIn(const nlohmann::json& object, const char* key);
// Null if it is absent.
const nlohmann::json& MemberOf(const nlohmann::json& object, const char* key);
// The type of a problem, such as "rateLimited".
std::string TypeOf(const nlohmann::json& problem);
// " (DETAIL)".
std::string DetailOf(const nlohmann::json& problem);

class AcmeSession {
 public:
  // All waits end when `stop` is set, and after a quarter of an hour in all.
  AcmeSession(Runtime& runtime, api::StoredGatewaySettings account, const std::atomic<bool>& stop);

  const api::StoredGatewaySettings& account() const { return account_; }
  // What the authority has asked for with its last refusal, or 0.
  Millis refused_until() const { return refused_until_; }

  Status Sleep(Duration time) const;
  Result<http::Reply> Send(http::Request request, Duration timeout = std::chrono::seconds(30));
  Result<nlohmann::json> ReadDirectory();
  // After ReadDirectory. Makes the account if the authority does not know its key.
  Status LogIn(AccountCache& cache);
  // With null, it only reads. An answer other than success is an error.
  Result<http::Reply> Post(const std::string& url, const nlohmann::json& payload = nullptr);
  // The answer to a challenge.
  Result<std::string> KeyAuthorization(const std::string& token) const;

 private:
  Result<std::string> Register();
  Result<std::string> Signed(const std::string& url, const nlohmann::json& payload);
  // Repeats a request for which the authority was busy. `payload` is null for a GET.
  Result<http::Reply> Ask(const std::string& url, const nlohmann::json* payload);

  const Clock& clock_;
  const api::StoredGatewaySettings account_;
  const Result<pki::PrivateKey> key_;
  const std::atomic<bool>& stop_;
  const SteadyTime deadline_;
  const std::unique_ptr<http::Transport> transport_;
  nlohmann::json directory_;
  std::string account_url_;
  std::string nonce_;
  Millis refused_until_ = 0;
};

}  // namespace swarm::gateway
