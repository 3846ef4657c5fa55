#include "stacks/cluster_state.h"

#include <algorithm>
#include <map>
#include <utility>

#include "manager/adapter.h"
#include "manager/cluster_facts.h"
#include "manager/payloads.h"
#include "model/service.h"
#include "network_report/encryption.h"
#include "service/payload_version.h"
#include "swarmd/v1/deployments.calls.h"
#include "swarmkit/v1/control.calls.h"
#include "validation/writes.h"
#include "wait/observer.h"

namespace swarm::ctl {
namespace {

Status CompareSecrets(Client& client, const convert::Stack& stack, ClusterState* state) {
  std::map<std::string, const convert::StackFile*> declared;
  for (const auto& [key, file] : stack.secrets) {
    if (!file.external && !file.skipped) declared[file.name] = &file;
  }
  std::map<std::string, std::vector<pb::Secret>> candidates;  // by the name in the files
  for (const pb::Secret& stored : state->secrets) {
    const std::string& name = services::NameInStack(stored);
    // Each new content of a secret is stored as a "version", whose name has a suffix. A version
    // that an earlier swarmctl created may lack the label with the plain name, so also try the name
    // without its suffix.
    for (const std::string& of : {name, name.substr(0, name.rfind('-'))}) {
      if (declared.contains(of)) candidates[of].push_back(stored);
      if (!name.contains('-')) break;
    }
  }
  for (const auto& [name, versions] : candidates) {
    pb::SecretSpec wanted;
    wanted.mutable_annotations()->set_name(name);
    // Without the stack label, WritesToDeploy would rank the plain name above the stack's own
    // versions.
    model::SetStack(stack.name, wanted.mutable_annotations()->mutable_labels());
    wanted.set_data(declared.at(name)->data);
    for (const auto& write : services::WritesToDeploy(versions, wanted, WallTime())) {
      if (write.existing == nullptr) break;
      SWARM_ASSIGN_OR_RETURN(const bool same,
                             SecretHasContent(client, *write.existing, wanted.data()));
      if (!same) continue;
      state->same_secrets.insert(write.existing->id());
      break;
    }
  }
  return Status::Ok();
}

// Fills `state->given_up` and `state->completed`. `revives` is true if the command also restarts
// the slots of services that the restart policy has given up on, and not only those of jobs.
Status FindEndedServices(Client& client, const std::string& stack, bool revives,
                         ClusterState* state) {
  std::vector<std::string> ids;
  for (const pb::Service& service : state->services.services()) {
    const model::Restart restart = model::Of(service).restart();
    const bool ends =
        model::Of(service).IsJob() || restart.may_complete || (revives && restart.limited());
    if (ends && IsServiceOf(stack, service)) ids.push_back(service.id());
  }
  SWARM_ASSIGN_OR_RETURN(const auto all, ObserveAll(client, ids));
  for (const auto& [id, seen] : all) {
    const pb::ServiceSpec& spec = seen.service.spec();
    // Any time will do here, because `given_up` and `completed` do not depend on the current time.
    const task_counts::Verdict verdict = rollout::VerdictOn(seen, WallTime());
    if (verdict.given_up && (model::Of(spec).IsJob() || revives)) state->given_up.insert(id);
    if (spec.has_replicated() && model::Of(spec).restart().may_complete &&
        verdict.counts.completed > 0)
      state->completed.insert(id);
    if (model::Of(spec).IsJob() && verdict.state == task_counts::State::kComplete)
      state->completed_jobs.insert(id);
  }
  return Status::Ok();
}

bool HasUnencryptedIngress(Client& client, const convert::Stack& stack, const ClusterState& state) {
  using network_report::HasEncryptedOption;
  std::set<std::string> encrypted;
  for (const pb::Network& network : state.networks.networks()) {
    if (!HasEncryptedOption(network.spec())) continue;
    if (network.spec().ingress()) return false;
    encrypted.insert(NameOf(network));
  }
  if (std::ranges::none_of(stack.networks, [&encrypted](const auto& one) {
        const pb::NetworkSpec& spec = one.second.spec;
        return HasEncryptedOption(spec) || encrypted.contains(spec.annotations().name());
      }))
    return false;
  const auto found = client.Call(pb::Control::kListClusters, pb::ListClustersRequest());
  return !found.ok() || found->clusters().empty() ||
         network_report::EncryptionSetting(found->clusters(0).spec()) != true;
}

}  // namespace

// Managers never reveal a secret's content, but they refuse an update that changes it. So this
// function submits an update with `data`, and with an impossible version, which keeps the update
// from being stored.
Result<bool> SecretHasContent(Client& client, const pb::Secret& stored, const std::string& data) {
  validation::Request request;
  pb::UpdateSecretRequest& update = *request.add_writes()->mutable_update_secret();
  update.set_secret_id(stored.id());
  update.mutable_secret_version()->set_index(kImpossibleVersion);
  *update.mutable_spec() = stored.spec();
  update.mutable_spec()->set_data(data);
  const auto validated = client.Call(swarmd::v1::Deployments::kValidateDeployment, request);
  Status answer = validated.status();
  if (IsLacking(answer)) {
    // A Docker Engine has no validation RPC, so send the update itself. It compares the
    // content before it checks the version.
    answer = client.Call(pb::Control::kUpdateSecret, update).status();
  } else if (answer.ok() && !validated->refusals().empty()) {
    answer = validation::StatusOf(validated->refusals(0));
  }
  if (answer.code() == Code::kInvalidArgument) return false;
  if (answer.ok() || IsVersionConflict(answer)) return true;
  return answer;
}

Result<ClusterState> ReadClusterState(Client& client, const convert::Stack& stack) {
  const bool deploys = !stack.services.empty() || !stack.left_out.empty();
  ClusterState out;
  SWARM_ASSIGN_OR_RETURN(out.services, AllServices(client));
  SWARM_ASSIGN_OR_RETURN(out.networks,
                         client.Call(pb::Control::kListNetworks, pb::ListNetworksRequest()));
  // Earlier deployments may have stored project files as secrets.
  if (deploys) {
    SWARM_ASSIGN_OR_RETURN(out.secrets, Secrets::List(client));
  }
  if (!stack.configs.empty()) {
    SWARM_ASSIGN_OR_RETURN(out.configs, Configs::List(client));
  }
  SWARM_RETURN_IF_ERROR(CompareSecrets(client, stack, &out));
  SWARM_RETURN_IF_ERROR(FindEndedServices(client, stack.name, deploys, &out));
  out.has_unencrypted_ingress = HasUnencryptedIngress(client, stack, out);
  out.facts = ReadClusterFacts(client, false);
  SWARM_ASSIGN_OR_RETURN(out.network_facts, ReadNetworkFacts(client, stack, out));
  return out;
}

Result<pb::ListServicesResponse> AllServices(Client& client) {
  return client.Call(pb::Control::kListServices, pb::ListServicesRequest());
}

Result<pb::ListServicesResponse> ServicesOf(Client& client, const std::string& stack) {
  SWARM_RETURN_IF_ERROR(CheckNotBlank("the stack's name", stack));
  pb::ListServicesRequest request;
  model::SetStack(stack, request.mutable_filters()->mutable_labels());
  return client.Call(pb::Control::kListServices, request);
}

}  // namespace swarm::ctl
