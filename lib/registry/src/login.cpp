#include "registry/login.h"

#include <openssl/evp.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/json.h"

namespace swarm::registry {
namespace {

constexpr std::size_t kLongest = 64 << 10;

// Of either alphabet, with or without padding.
std::optional<std::string> DecodeBase64(std::string_view text) {
  while (text.ends_with('=')) text.remove_suffix(1);
  std::string plain(text);
  std::replace(plain.begin(), plain.end(), '-', '+');
  std::replace(plain.begin(), plain.end(), '_', '/');
  const std::size_t missing = (4 - plain.size() % 4) % 4;
  if (missing == 3) return std::nullopt;
  plain.append(missing, '=');
  std::string out(plain.size() / 4 * 3, '\0');
  const int size = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(out.data()),
                                   reinterpret_cast<const unsigned char*>(plain.data()),
                                   static_cast<int>(plain.size()));
  if (size < 0) return std::nullopt;
  out.resize(static_cast<std::size_t>(size) - missing);
  return out;
}

std::string TextAt(const nlohmann::json& object, const char* key) {
  const auto found = object.find(key);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

}  // namespace

Result<Login> ParseServiceLogin(std::string_view encoded) {
  const Status wrong(Code::kInvalidArgument, "the service's login for the registry cannot be read");
  if (encoded.empty()) return Login();
  if (encoded.size() > kLongest) return wrong;
  const auto text = DecodeBase64(encoded);
  if (!text) return wrong;
  const nlohmann::json body = base::ParseJson(*text);
  if (!body.is_object()) return wrong;
  Login out{TextAt(body, "username"), TextAt(body, "password"), TextAt(body, "identitytoken"),
            TextAt(body, "registrytoken")};
  // The token goes into a header as it is, where a line break would begin another one.
  if (std::any_of(out.registry_token.begin(), out.registry_token.end(),
                  [](unsigned char c) { return c < ' '; }))
    return wrong;
  // An older form of the two.
  const std::string both = TextAt(body, "auth");
  if (!out.empty() || both.empty()) return out;
  const auto decoded = DecodeBase64(both);
  return decoded ? ParseNameAndPassword(*decoded) : Result<Login>(wrong);
}

Result<Login> ParseNameAndPassword(std::string_view text) {
  const std::size_t colon = text.find(':');
  if (colon == text.npos || colon == 0) {
    return Status(Code::kInvalidArgument, "a login is written name:password");
  }
  return Login{std::string(text.substr(0, colon)), std::string(text.substr(colon + 1)), "", ""};
}

std::string EncodeBase64(std::string_view bytes) {
  std::string out((bytes.size() + 2) / 3 * 4 + 1, '\0');
  const int size = EVP_EncodeBlock(reinterpret_cast<unsigned char*>(out.data()),
                                   reinterpret_cast<const unsigned char*>(bytes.data()),
                                   static_cast<int>(bytes.size()));
  out.resize(static_cast<std::size_t>(size));
  return out;
}

}  // namespace swarm::registry
