// Traits classes for secrets and configs, for template code that handles both.
#pragma once

#include <string>
#include <vector>

#include "manager/client.h"
#include "manager/resolve.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {

struct Secrets {
  using Object = pb::Secret;
  using Spec = pb::SecretSpec;
  using ListRequest = pb::ListSecretsRequest;
  static constexpr const char* kWord = "secret";

  static Result<Object> Find(Client& client, const std::string& text, Purpose purpose) {
    return FindSecret(client, text, purpose);
  }
  static Result<std::vector<Object>> List(Client& client, const ListRequest& request = {}) {
    SWARM_ASSIGN_OR_RETURN(const auto all, client.Call(pb::Control::kListSecrets, request));
    return std::vector<Object>(all.secrets().begin(), all.secrets().end());
  }
  static Result<Object> Create(Client& client, const Spec& spec) {
    pb::CreateSecretRequest request;
    *request.mutable_spec() = spec;
    SWARM_ASSIGN_OR_RETURN(const auto made, client.Call(pb::Control::kCreateSecret, request));
    return made.secret();
  }
  static Status Update(Client& client, const Object& there, const Spec& spec) {
    pb::UpdateSecretRequest request;
    request.set_secret_id(there.id());
    *request.mutable_secret_version() = there.meta().version();
    *request.mutable_spec() = spec;
    return client.Call(pb::Control::kUpdateSecret, request).status();
  }
  static Status Remove(Client& client, const std::string& id) {
    pb::RemoveSecretRequest request;
    request.set_secret_id(id);
    return client.Call(pb::Control::kRemoveSecret, request).status();
  }

  static void SetDriver(const std::string& name, Spec* spec) {
    if (!name.empty()) spec->mutable_driver()->set_name(name);
  }
  // Access to a service's references to secrets.
  static auto* Uses(pb::ServiceSpec* spec) {
    return spec->mutable_task()->mutable_container()->mutable_secrets();
  }
  static const std::string& NameOf(const pb::SecretReference& use) { return use.secret_name(); }
  static const std::string& IdOf(const pb::SecretReference& use) { return use.secret_id(); }
  static void Point(const Object& object, pb::SecretReference* use) {
    use->set_secret_id(object.id());
    use->set_secret_name(object.spec().annotations().name());
  }
};

struct Configs {
  using Object = pb::Config;
  using Spec = pb::ConfigSpec;
  using ListRequest = pb::ListConfigsRequest;
  static constexpr const char* kWord = "config";

  static Result<Object> Find(Client& client, const std::string& text, Purpose purpose) {
    return FindConfig(client, text, purpose);
  }
  static Result<std::vector<Object>> List(Client& client, const ListRequest& request = {}) {
    SWARM_ASSIGN_OR_RETURN(const auto all, client.Call(pb::Control::kListConfigs, request));
    return std::vector<Object>(all.configs().begin(), all.configs().end());
  }
  static Result<Object> Create(Client& client, const Spec& spec) {
    pb::CreateConfigRequest request;
    *request.mutable_spec() = spec;
    SWARM_ASSIGN_OR_RETURN(const auto made, client.Call(pb::Control::kCreateConfig, request));
    return made.config();
  }
  static Status Update(Client& client, const Object& there, const Spec& spec) {
    pb::UpdateConfigRequest request;
    request.set_config_id(there.id());
    *request.mutable_config_version() = there.meta().version();
    *request.mutable_spec() = spec;
    return client.Call(pb::Control::kUpdateConfig, request).status();
  }
  static Status Remove(Client& client, const std::string& id) {
    pb::RemoveConfigRequest request;
    request.set_config_id(id);
    return client.Call(pb::Control::kRemoveConfig, request).status();
  }

  static void SetDriver(const std::string&, Spec*) {}  // configs have no driver
  static auto* Uses(pb::ServiceSpec* spec) {
    return spec->mutable_task()->mutable_container()->mutable_configs();
  }
  static const std::string& NameOf(const pb::ConfigReference& use) { return use.config_name(); }
  static const std::string& IdOf(const pb::ConfigReference& use) { return use.config_id(); }
  static void Point(const Object& object, pb::ConfigReference* use) {
    use->set_config_id(object.id());
    use->set_config_name(object.spec().annotations().name());
  }
};

}  // namespace swarm::ctl
