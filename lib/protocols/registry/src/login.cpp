#include "registry/login.h"

#include <algorithm>
#include <utility>

#include "base/encoding.h"
#include "base/json.h"
#include "base/strings.h"
#include "registry/reference.h"

namespace swarm::registry {
namespace {

constexpr std::size_t kMaxEncodedLoginBytes = 64 << 10;

// Docker Engines ignore the case of keys, and Python's Docker library writes "Username".
std::string TextAt(const nlohmann::json& object, std::string_view key) {
  std::string out;
  for (const auto& [name, value] : object.items()) {
    if (value.is_string() && base::EqualsIgnoreCase(name, key)) out = value.get<std::string>();
  }
  return out;
}

// Returns the registry in a canonical form.
std::string ComparableRegistry(std::string_view address) {
  std::string out = base::ToLower(RegistryOfAddress(address));
  if (out.ends_with(":443")) out.resize(out.size() - 4);
  const bool hub = out == "registry-1.docker.io" || out == "registry.hub.docker.com";
  return hub ? std::string(kDockerHub) : out;
}

// Returns an empty string if `image` is not a valid image name.
std::string RegistryOfImage(std::string_view image) {
  const auto reference = ParseReference(image);
  return reference.ok() ? ComparableRegistry(reference->registry) : "";
}

// Returns an empty string if the login names no registry.
std::string RegistryOfLogin(std::string_view encoded) {
  const auto text =
      encoded.size() > kMaxEncodedLoginBytes ? std::nullopt : base::DecodeAnyBase64(encoded);
  const nlohmann::json body = base::ParseJson(text.value_or(""));
  return body.is_object() ? ComparableRegistry(TextAt(body, "serveraddress")) : "";
}

}  // namespace

std::string_view RegistryOfAddress(std::string_view address) {
  for (const std::string_view scheme : {"https://", "http://"}) {
    if (address.starts_with(scheme)) address.remove_prefix(scheme.size());
  }
  address = address.substr(0, address.find('/'));
  return address == "index.docker.io" ? kDockerHub : address;
}

std::string_view LoginFor(std::string_view encoded, std::string_view image) {
  const std::string named = RegistryOfLogin(encoded);
  return named.empty() || named == RegistryOfImage(image) ? encoded : std::string_view();
}

bool LoginFollows(std::string_view encoded, std::string_view from_image,
                  std::string_view to_image) {
  std::string own = RegistryOfLogin(encoded);
  if (own.empty()) own = RegistryOfImage(from_image);
  return own.empty() || own == RegistryOfImage(to_image);
}

Result<Login> ParseServiceLogin(std::string_view encoded) {
  const Status wrong(Code::kInvalidArgument, "the service's login for the registry cannot be read");
  if (encoded.empty()) return Login();
  if (encoded.size() > kMaxEncodedLoginBytes) return wrong;
  const auto text = base::DecodeAnyBase64(encoded);
  if (!text) return wrong;
  const nlohmann::json body = base::ParseJson(*text);
  if (!body.is_object()) return wrong;
  Login out{TextAt(body, "username"), TextAt(body, "password"), TextAt(body, "identitytoken"),
            TextAt(body, "registrytoken")};
  // The token goes into a header unchanged, where a line break would begin another header.
  if (std::any_of(out.registry_token.begin(), out.registry_token.end(),
                  [](unsigned char c) { return c < ' '; }))
    return wrong;
  // "auth" is an older form that holds the name and the password together.
  const std::string both = TextAt(body, "auth");
  if (!out.empty() || both.empty()) return out;
  const auto decoded = base::DecodeAnyBase64(both);
  return decoded ? ParseNameAndPassword(*decoded) : Result<Login>(wrong);
}

Result<Login> ParseNameAndPassword(std::string_view text) {
  const std::size_t colon = text.find(':');
  if (colon == text.npos || colon == 0) {
    return Status(Code::kInvalidArgument, "a login is written name:password");
  }
  return Login{std::string(text.substr(0, colon)), std::string(text.substr(colon + 1)), "", ""};
}

}  // namespace swarm::registry
