#include "service/logins.h"

#include "base/encoding.h"
#include "base/json.h"
#include "base/strings.h"
#include "registry/login.h"
#include "registry/reference.h"

namespace swarm::services {
namespace {

using registry::RegistryOfAddress;

std::string TextOfMember(const nlohmann::json& object, const std::string& key) {
  const auto found = object.find(key);
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

}  // namespace

std::string RegistryOf(std::string_view image) {
  const auto reference = registry::ParseReference(image);
  return reference.ok() ? std::string(RegistryOfAddress(reference->registry)) : "";
}

Result<std::string> LoginFromDockerConfig(std::string_view config, const std::string& registry) {
  const auto file = base::ParseJson(config);
  if (!file.is_object()) return Status(Code::kInvalidArgument, "it is not a JSON object");
  const auto logins = file.find("auths");
  if (logins == file.end() || !logins->is_object()) return std::string();
  for (const auto& [key, entry] : logins->items()) {
    if (RegistryOfAddress(key) != registry || !entry.is_object()) continue;
    // An entry has the same fields as a service's login, so the same parser can read it. Those
    // fields are all strings, so drop any other values first.
    nlohmann::json texts = nlohmann::json::object();
    for (const auto& [name, value] : entry.items()) {
      if (value.is_string()) texts[name] = value.get<std::string>();
    }
    const auto login = registry::ParseServiceLogin(base::EncodeBase64(base::WriteJson(texts)));
    if (!login.ok()) {
      return Status(Code::kInvalidArgument, "its login for " + registry + " cannot be read");
    }
    if (!login->empty()) return EncodeLogin(*login, key);
  }
  return std::string();
}

Result<std::string> CredentialHelperOf(std::string_view config, const std::string& registry) {
  const auto file = base::ParseJson(config);
  std::string name = TextOfMember(file, "credsStore");
  // The registry's entry in "credHelpers" overrides "credsStore". An empty entry means that no
  // helper is used, and the login is in the file itself.
  if (const auto own = file.find("credHelpers"); own != file.end() && own->is_object()) {
    for (const auto& entry : own->items()) {
      if (RegistryOfAddress(entry.key()) == registry) name = TextOfMember(*own, entry.key());
    }
  }
  if (name.contains('/')) {
    return Status(Code::kInvalidArgument,
                  "its credential helper for " + registry + " is a path, but must be a name");
  }
  return name.empty() ? name : "docker-credential-" + name;
}

std::string LoginAddressOf(const std::string& registry) {
  return registry == registry::kDockerHub ? "https://index.docker.io/v1/" : registry;
}

Result<std::string> LoginFromHelper(std::string_view answer, const std::string& address) {
  const auto fields = base::ParseJson(answer);
  if (!fields.is_object()) return Status(Code::kInvalidArgument, "its answer is not a JSON object");
  registry::Login login;
  const std::string user = TextOfMember(fields, "Username");
  if (user == "<token>") {
    login.identity_token = TextOfMember(fields, "Secret");
  } else {
    login.username = user;
    login.password = TextOfMember(fields, "Secret");
  }
  return login.empty() ? std::string() : EncodeLogin(login, address);
}

std::optional<std::string> HelperErrorText(std::string_view out, std::string_view err) {
  // Helpers print errors on standard output, and print this text for a missing login.
  out = base::Trim(out);
  if (out == "credentials not found in native keychain") return std::nullopt;
  // Output that looks like JSON may contain the password.
  return std::string(!out.empty() && out.find('{') == out.npos ? out : base::Trim(err));
}

// Docker Engines expect URL-safe base64.
std::string EncodeLogin(const registry::Login& login, const std::string& address) {
  nlohmann::json body = {{"serveraddress", address}};
  const auto add = [&body](const char* key, const std::string& value) {
    if (!value.empty()) body[key] = value;
  };
  add("username", login.username);
  add("password", login.password);
  add("identitytoken", login.identity_token);
  add("registrytoken", login.registry_token);
  return base::EncodeBase64Url(base::WriteJson(body));
}

}  // namespace swarm::services
