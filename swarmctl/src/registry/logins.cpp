#include "registry/logins.h"

#include <chrono>
#include <utility>

#include "cli/credentials.h"
#include "cli/programs.h"
#include "output/words.h"
#include "service/logins.h"

namespace swarm::ctl {
namespace {

// A helper may ask for a passphrase.
constexpr Duration kHelperTimeout = std::chrono::minutes(1);

std::string DockerConfigPath() {
  const std::string folder = EnvironmentVariable("DOCKER_CONFIG");
  return (folder.empty() ? EnvironmentVariable("HOME") + "/.docker" : folder) + "/config.json";
}

// Returns an empty text if the helper has no login for the registry.
Result<std::string> AskHelper(Invocation& run, const std::string& helper,
                              const std::string& registry) {
  const std::string address = services::LoginAddressOf(registry);
  const ProgramOutput answer = CaptureProgram(
      run, {.command = {helper, "get"}, .input = address, .timeout = kHelperTimeout});
  if (answer.status.ok()) return services::LoginFromHelper(answer.out, address);
  const auto complaint = services::HelperErrorText(answer.out, answer.err);
  if (!complaint) return std::string();
  const std::string said = Shortened(OneLine(*complaint), 300);
  return Status(answer.status.code(), answer.status.message() + (said.empty() ? "" : ": " + said));
}

}  // namespace

FlagSpec RegistryLoginFlag() {
  return {"with-registry-auth", 0, FlagKind::kBool, "",
          "Send your Docker client's registry login to the nodes"};
}

Result<Logins::Found> Logins::Read(const std::string& registry) {
  const std::string path = DockerConfigPath();
  const auto config = run_.environment.read(path);
  if (!config.ok()) return Found{"", config.status().message()};
  SWARM_ASSIGN_OR_RETURN(const std::string json, DecodeCredential(*config, path));
  const auto in_file = services::LoginFromDockerConfig(json, registry);
  if (!in_file.ok()) return in_file.status().WithContext(path);
  const auto helper = services::CredentialHelperOf(json, registry);
  if (!helper.ok()) return helper.status().WithContext(path);
  if (helper->empty()) return Found{*in_file, path + " has none"};

  const auto login = AskHelper(run_, *helper, registry);
  if (login.ok()) return Found{login->empty() ? *in_file : *login, *helper + " has none"};
  const std::string failure =
      "the credential helper gave no login for " + registry + ": " + login.status().message();
  if (in_file->empty()) {
    return Status(login.status().code(),
                  failure +
                      "\nhint: repair the helper, or remove it from credHelpers or credsStore in " +
                      path + " and log in again");
  }
  run_.Warn(failure + "; the login in " + path + " is used");
  return Found{*in_file, ""};
}

const Result<Logins::Found>& Logins::Cached(const std::string& registry) {
  auto found = by_registry_.find(registry);
  if (found == by_registry_.end()) found = by_registry_.emplace(registry, Read(registry)).first;
  return found->second;
}

Result<std::string> Logins::Find(const std::string& image) {
  const Result<Found>& found = Cached(services::RegistryOf(image));
  if (!found.ok()) return found.status();
  return found->login;
}

Status Logins::Apply(pb::ServiceSpec* spec) {
  if (!run_.flags.Bool("with-registry-auth") || !spec->task().has_container()) return Status::Ok();
  const std::string registry = services::RegistryOf(spec->task().container().image());
  // The service runs a plain command, or its image name cannot refer to a registry.
  if (registry.empty()) return Status::Ok();
  const Result<Found>& found = Cached(registry);
  SWARM_RETURN_IF_ERROR(found.status());
  if (found->login.empty()) {
    run_.Warn("service " + spec->annotations().name() + ": no login for " + registry +
              " was found: " + found->why_none);
    return Status::Ok();
  }
  spec->mutable_task()->mutable_container()->mutable_pull_options()->set_registry_auth(
      found->login);
  return Status::Ok();
}

}  // namespace swarm::ctl
