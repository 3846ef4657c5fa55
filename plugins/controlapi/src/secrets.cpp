// Secrets: their data goes in and never comes out again.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "payload_methods.h"
#include "secret_driver/drivers.h"
#include "secret_redaction.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::controlapi {
namespace {

struct SecretKind {
  static constexpr const char* kWord = "secret";
  static constexpr auto kCreate = pb::Control::kCreateSecret;
  static constexpr auto kGet = pb::Control::kGetSecret;
  static constexpr auto kUpdate = pb::Control::kUpdateSecret;
  static constexpr auto kList = pb::Control::kListSecrets;
  static constexpr auto kRemove = pb::Control::kRemoveSecret;
  using Object = pb::Secret;
  using CreateRequest = pb::CreateSecretRequest;
  using GetRequest = pb::GetSecretRequest;
  using UpdateRequest = pb::UpdateSecretRequest;
  using ListRequest = pb::ListSecretsRequest;
  using RemoveRequest = pb::RemoveSecretRequest;
  using RemoveResponse = pb::RemoveSecretResponse;
  using Ptr = std::shared_ptr<const pb::Secret>;

  template <class Request>
  static const std::string& IdOf(const Request& request) {
    return request.secret_id();
  }
  static const pb::Version& VersionOf(const UpdateRequest& r) { return r.secret_version(); }
  static bool HasVersion(const UpdateRequest& r) { return r.has_secret_version(); }
  static By Users(const std::string& id) { return By::ReferencedSecret(id); }

  // A volume's secrets cannot be replaced, and its plugin may need them until it is deleted.
  static Status CheckNoVolumeUses(const pb::Secret& secret, const Reader& reader) {
    SWARM_ASSIGN_OR_RETURN(const auto volumes, reader.Find<pb::Volume>(By::All()));
    for (const auto& volume : volumes) {
      for (const pb::VolumeSecret& used : volume->spec().secrets()) {
        if (used.secret() != secret.id()) continue;
        return Invalid("secret '" + secret.spec().annotations().name() +
                           "' is in use by the cluster volume " +
                           volume->spec().annotations().name() + "; remove the volume first",
                       Cause::kInUse);
      }
    }
    return Status::Ok();
  }

  static Ptr Shown(const Ptr& secret) { return Redact(*secret); }
  static bool Hidden(const pb::Secret& secret) { return secret.internal(); }

  static Status CheckContent(const Backend& backend, const pb::SecretSpec& spec) {
    if (!spec.has_driver()) return services::CheckSecretData(spec.data());
    if (spec.driver().name().empty()) return Invalid("secret driver must have a name");
    const Status found =
        secret_driver::SocketOf(spec.driver().name(), backend.docker_plugins()).status();
    return found.ok() ? found : Plain(found.message());
  }

  static Payload Created(const Ptr& object) {
    return AnswerWith<pb::CreateSecretResponse, pb::Secret>(
        Shown(object), &pb::CreateSecretResponse::unsafe_arena_set_allocated_secret,
        &pb::CreateSecretResponse::unsafe_arena_release_secret);
  }
  static Payload Got(const Ptr& object) {
    return AnswerWith<pb::GetSecretResponse, pb::Secret>(
        Shown(object), &pb::GetSecretResponse::unsafe_arena_set_allocated_secret,
        &pb::GetSecretResponse::unsafe_arena_release_secret);
  }
  static Payload Updated(const Ptr& object) {
    return AnswerWith<pb::UpdateSecretResponse, pb::Secret>(
        Shown(object), &pb::UpdateSecretResponse::unsafe_arena_set_allocated_secret,
        &pb::UpdateSecretResponse::unsafe_arena_release_secret);
  }
  static Payload Listed(std::vector<Ptr> objects) {
    return AnswerWithAll<pb::ListSecretsResponse, pb::Secret>(
        std::move(objects), &pb::ListSecretsResponse::mutable_secrets);
  }
};

}  // namespace

Status Try(const Trial& trial, const pb::CreateSecretRequest& request) {
  return PayloadMethods<SecretKind>::TryCreation(trial, request);
}

Status Try(const Trial& trial, const pb::UpdateSecretRequest& request) {
  return PayloadMethods<SecretKind>::TryUpdate(trial, request);
}

void RegisterSecrets(Registrar& registrar) { PayloadMethods<SecretKind>::Register(registrar); }

}  // namespace swarm::controlapi
