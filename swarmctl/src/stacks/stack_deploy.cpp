#include "stacks/stack_deploy.h"

#include <google/protobuf/util/message_differencer.h>

#include <chrono>
#include <set>
#include <utility>

#include "manager/cluster_facts.h"
#include "manager/payloads.h"
#include "service/payload_version.h"
#include "services/registry_login.h"
#include "wait/wait.h"

namespace swarm::ctl {
namespace {

using compose::kNamespace;

constexpr Duration kRetryPause = std::chrono::milliseconds(200);
constexpr int kRetries = 150;  // of what is in use by tasks that are ending

template <class Object>
bool BelongsTo(const Object& object, const std::string& stack) {
  const auto& labels = object.spec().annotations().labels();
  const auto found = labels.find(kNamespace);
  return found != labels.end() && found->second == stack;
}

template <class Object>
const Object* Named(const std::vector<Object>& all, const std::string& name) {
  for (const Object& object : all) {
    if (object.spec().annotations().name() == name) return &object;
  }
  return nullptr;
}

// Returns the object that has this content, which is then the current version of its name.
template <class Kind>
Result<typename Kind::Object> DeployVersion(Invocation& run,
                                            const std::vector<typename Kind::Object>& all,
                                            const typename Kind::Spec& wanted) {
  Status refused;
  for (const auto& [existing, spec] :
       services::WritesToDeploy(all, wanted, run.environment.now())) {
    if (existing == nullptr) {
      SWARM_ASSIGN_OR_RETURN(auto created, Kind::Create(run.client, spec));
      run.out += std::string(Kind::kWord) + " " + spec.annotations().name() + " created\n";
      return created;
    }
    refused = Kind::Update(run.client, *existing, spec);
    if (refused.ok()) return *existing;
    if (refused.code() != Code::kInvalidArgument) break;
  }
  return refused;
}

// The objects that the services are to use, by their keys in the file.
template <class Kind>
Result<std::map<std::string, typename Kind::Object>> Provide(
    Invocation& run, const std::map<std::string, compose::StackFile>& files) {
  std::map<std::string, typename Kind::Object> out;
  if (files.empty()) return out;
  SWARM_ASSIGN_OR_RETURN(const auto all, Kind::List(run.client));
  for (const auto& [key, file] : files) {
    if (file.external) {
      const auto* there = Named(all, file.name);
      if (!there) {
        return Status(Code::kNotFound, std::string(Kind::kWord) + " " + file.name +
                                           " is external and does not exist; create it first");
      }
      out[key] = *there;
      continue;
    }
    typename Kind::Spec spec;
    spec.mutable_annotations()->set_name(file.name);
    for (const auto& [name, value] : file.labels) {
      (*spec.mutable_annotations()->mutable_labels())[name] = value;
    }
    spec.set_data(file.data);
    Kind::SetDriver(file.driver, &spec);
    if (!file.templating.empty()) spec.mutable_templating()->set_name(file.templating);
    SWARM_ASSIGN_OR_RETURN(out[key], DeployVersion<Kind>(run, all, spec));
  }
  return out;
}

template <class Kind>
void Point(const std::map<std::string, typename Kind::Object>& objects, pb::ServiceSpec* spec) {
  for (auto& use : *Kind::Uses(spec)) Kind::Point(objects.at(Kind::NameOf(use)), &use);
}

// Versions that no service uses any more, nor could go back to.
template <class Kind>
Status RemoveUnused(Invocation& run, const std::string& stack,
                    const std::map<std::string, typename Kind::Object>& current,
                    const pb::ListServicesResponse& all_services) {
  std::set<std::string> used = services::PayloadsInUse(all_services.services());
  for (const auto& [key, object] : current) used.insert(object.id());
  SWARM_ASSIGN_OR_RETURN(const auto all, Kind::List(run.client));
  for (const auto& object : all) {
    if (used.contains(object.id()) || !BelongsTo(object, stack)) continue;
    if (Kind::Remove(run.client, object.id()).ok()) {
      run.out += std::string(Kind::kWord) + " " + object.spec().annotations().name() + " removed\n";
    }
  }
  return Status::Ok();
}

Result<std::map<std::string, std::string>> ProvideNetworks(Invocation& run,
                                                           const compose::Stack& stack) {
  SWARM_ASSIGN_OR_RETURN(const auto all, run.client.Call<pb::ListNetworksResponse>(
                                             "ListNetworks", pb::ListNetworksRequest()));
  std::map<std::string, std::string> ids;  // by name
  for (const pb::Network& network : all.networks()) {
    ids[network.spec().annotations().name()] = network.id();
  }
  for (const auto& [key, network] : stack.networks) {
    const std::string& name = network.spec.annotations().name();
    if (ids.contains(name)) continue;
    if (network.external) {
      return Status(Code::kNotFound,
                    "network " + name + " is external and does not exist; create it first");
    }
    pb::CreateNetworkRequest request;
    *request.mutable_spec() = network.spec;
    SWARM_ASSIGN_OR_RETURN(const auto made,
                           run.client.Call<pb::CreateNetworkResponse>("CreateNetwork", request));
    ids[name] = made.network().id();
    run.out += "network " + name + " created\n";
  }
  return ids;
}

// Nobody has asked for that network, and no other service is on it. So it must not keep the service
// from the only nodes that could run it.
void LeaveOutDefaultNetwork(Invocation& run, const services::ClusterFacts& facts,
                            pb::ServiceSpec* spec) {
  if (!services::RunsOnlyWithoutOverlay(*spec, facts)) return;
  spec->mutable_task()->clear_networks();
  run.err += "Warning: service " + spec->annotations().name() +
             ": it runs without the stack's default network, because its nodes have no overlay "
             "networks. Its tasks cannot find each other by name\n";
}

// Compose files have no logins. Another registry must not be shown the one that the service has.
void KeepLogin(const pb::ServiceSpec& before, pb::ServiceSpec* spec) {
  const pb::ContainerSpec& old = before.task().container();
  pb::ContainerSpec* container = spec->mutable_task()->mutable_container();
  if (old.has_pull_options() &&
      services::RegistryOf(old.image()) == services::RegistryOf(container->image())) {
    *container->mutable_pull_options() = old.pull_options();
  }
}

Result<pb::Service> Put(Invocation& run, pb::ServiceSpec spec, const pb::Service* there) {
  const std::string& name = spec.annotations().name();
  if (!there) {
    pb::CreateServiceRequest request;
    *request.mutable_spec() = spec;
    SWARM_ASSIGN_OR_RETURN(const auto made,
                           run.client.Call<pb::CreateServiceResponse>("CreateService", request));
    run.out += "service " + name + " created\n";
    return made.service();
  }
  spec.mutable_task()->set_force_update(there->spec().task().force_update());
  if (google::protobuf::util::MessageDifferencer::Equivalent(spec, there->spec())) {
    run.out += "service " + name + " unchanged\n";
    return *there;
  }
  pb::UpdateServiceRequest request;
  request.set_service_id(there->id());
  *request.mutable_service_version() = there->meta().version();
  *request.mutable_spec() = spec;
  SWARM_ASSIGN_OR_RETURN(const auto changed,
                         run.client.Call<pb::UpdateServiceResponse>("UpdateService", request));
  run.out += "service " + name + " updated\n";
  return changed.service();
}

Status RemoveService(Invocation& run, const pb::Service& service) {
  pb::RemoveServiceRequest request;
  request.set_service_id(service.id());
  SWARM_RETURN_IF_ERROR(
      run.client.Call<pb::RemoveServiceResponse>("RemoveService", request).status());
  run.out += "service " + service.spec().annotations().name() + " removed\n";
  return Status::Ok();
}

template <class Kind>
Status RemoveAll(Invocation& run, const std::string& stack) {
  SWARM_ASSIGN_OR_RETURN(const auto all, Kind::List(run.client));
  for (const auto& object : all) {
    if (!BelongsTo(object, stack)) continue;
    SWARM_RETURN_IF_ERROR(Kind::Remove(run.client, object.id()));
    run.out += std::string(Kind::kWord) + " " + object.spec().annotations().name() + " removed\n";
  }
  return Status::Ok();
}

}  // namespace

Result<pb::ListServicesResponse> AllServices(Client& client) {
  return client.Call<pb::ListServicesResponse>("ListServices", pb::ListServicesRequest());
}

Result<pb::ListServicesResponse> ServicesOf(Client& client, const std::string& stack) {
  SWARM_RETURN_IF_ERROR(CheckNotBlank("the stack's name", stack));
  pb::ListServicesRequest request;
  (*request.mutable_filters()->mutable_labels())[kNamespace] = stack;
  return client.Call<pb::ListServicesResponse>("ListServices", request);
}

Status DeployStack(Invocation& run, const compose::Stack& stack, bool prune) {
  SWARM_ASSIGN_OR_RETURN(const auto before, ServicesOf(run.client, stack.name));
  std::map<std::string, const pb::Service*> there;
  for (const pb::Service& service : before.services()) {
    there[service.spec().annotations().name()] = &service;
  }
  SWARM_ASSIGN_OR_RETURN(const auto networks, ProvideNetworks(run, stack));
  SWARM_ASSIGN_OR_RETURN(const auto secrets, Provide<Secrets>(run, stack.secrets));
  SWARM_ASSIGN_OR_RETURN(const auto configs, Provide<Configs>(run, stack.configs));
  const services::ClusterFacts facts = ReadClusterFacts(run.client, true);
  // By key. Those that another service has waited for are not waited for again until the end.
  std::map<std::string, AwaitedService> done;
  std::set<std::string> awaited;
  for (const auto& [key, wanted] : stack.services) {
    std::vector<AwaitedService> needs;
    for (const auto& [needed, condition] : wanted.needs) {
      if (condition == "service_started" || !awaited.insert(needed).second) continue;
      needs.push_back(done.at(needed));
    }
    SWARM_RETURN_IF_ERROR(AwaitServices(run, needs));
    pb::ServiceSpec spec = wanted.spec;
    for (auto& use : *spec.mutable_task()->mutable_networks()) {
      use.set_target(networks.at(use.target()));
    }
    if (key == stack.alone_on_default) LeaveOutDefaultNetwork(run, facts, &spec);
    Point<Secrets>(secrets, &spec);
    Point<Configs>(configs, &spec);
    const auto found = there.extract(spec.annotations().name());
    const pb::Service* old = found.empty() ? nullptr : found.mapped();
    if (old != nullptr) KeepLogin(old->spec(), &spec);
    SWARM_RETURN_IF_ERROR(ApplyRegistryLogin(run, &spec));
    auto put = Put(run, std::move(spec), old);
    // The manager does not always say which of the stack's services it refuses.
    if (put.status().code() == Code::kInvalidArgument) {
      return put.status().WithContext("services." + Escaped(key));
    }
    SWARM_ASSIGN_OR_RETURN(pb::Service service, std::move(put));
    WarnOfPlacement(run, service.spec(), old ? &old->spec() : nullptr, facts);
    done[key] = {std::move(service), old == nullptr};
  }
  for (const auto& [name, service] : there) {
    if (prune) SWARM_RETURN_IF_ERROR(RemoveService(run, *service));
  }
  if (ShallWait(run)) {
    std::vector<AwaitedService> all;
    all.reserve(done.size());
    for (auto& [key, service] : done) all.push_back(std::move(service));
    SWARM_RETURN_IF_ERROR(AwaitServices(run, all));
  }
  SWARM_ASSIGN_OR_RETURN(const auto after, AllServices(run.client));
  SWARM_RETURN_IF_ERROR(RemoveUnused<Secrets>(run, stack.name, secrets, after));
  return RemoveUnused<Configs>(run, stack.name, configs, after);
}

Status RemoveStack(Invocation& run, const std::string& name) {
  const std::size_t printed = run.out.size();
  SWARM_ASSIGN_OR_RETURN(const auto services, ServicesOf(run.client, name));
  for (const pb::Service& service : services.services()) {
    SWARM_RETURN_IF_ERROR(RemoveService(run, service));
  }
  SWARM_RETURN_IF_ERROR(RemoveAll<Secrets>(run, name));
  SWARM_RETURN_IF_ERROR(RemoveAll<Configs>(run, name));
  SWARM_ASSIGN_OR_RETURN(const auto networks, run.client.Call<pb::ListNetworksResponse>(
                                                  "ListNetworks", pb::ListNetworksRequest()));
  for (const pb::Network& network : networks.networks()) {
    if (!BelongsTo(network, name)) continue;
    pb::RemoveNetworkRequest request;
    request.set_network_id(network.id());
    Status removed;
    for (int i = 0; i < kRetries; ++i) {
      removed = run.client.Call<pb::RemoveNetworkResponse>("RemoveNetwork", request).status();
      // Tasks that are ending still use it.
      if (removed.code() != Code::kFailedPrecondition || !run.environment.pause(kRetryPause)) break;
    }
    SWARM_RETURN_IF_ERROR(removed);
    run.out += "network " + network.spec().annotations().name() + " removed\n";
  }
  if (run.out.size() > printed) return Status::Ok();
  return {Code::kNotFound, "nothing belongs to a stack named " + Escaped(name)};
}

}  // namespace swarm::ctl
