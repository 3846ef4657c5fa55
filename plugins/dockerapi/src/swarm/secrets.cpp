// The routes of /secrets and /configs. A *payload* is a secret or a config.
#include <set>
#include <type_traits>
#include <vector>

#include "access/checks.h"
#include "model/stack.h"
#include "service/payload_version.h"
#include "service/releases.h"
#include "swarm/routes.h"
#include "swarm/shapes.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::dockerapi {
namespace {

template <class Kind>
struct PayloadCalls;

template <>
struct PayloadCalls<Secrets> {
  using CreateRequest = pb::CreateSecretRequest;
  static constexpr auto kCreate = pb::Control::kCreateSecret;
  static constexpr auto kUpdate = pb::Control::kUpdateSecret;
  using UpdateRequest = pb::UpdateSecretRequest;
  static constexpr const Shape* kShape = &kSecretShape;
  static constexpr const Shape* kSpecShape = &kSecretSpecShape;
  static pb::Version* VersionIn(UpdateRequest& update) { return update.mutable_secret_version(); }
};

template <>
struct PayloadCalls<Configs> {
  using CreateRequest = pb::CreateConfigRequest;
  static constexpr auto kCreate = pb::Control::kCreateConfig;
  static constexpr auto kUpdate = pb::Control::kUpdateConfig;
  using UpdateRequest = pb::UpdateConfigRequest;
  static constexpr const Shape* kShape = &kConfigShape;
  static constexpr const Shape* kSpecShape = &kConfigSpecShape;
  static pb::Version* VersionIn(UpdateRequest& update) { return update.mutable_config_version(); }
};

template <class Kind>
using PayloadSpec = services::SpecOf<typename Kind::Object>;

template <class Kind>
Future<Status> SendUpdate(Manager& manager, const std::string& id, std::uint64_t version,
                          const PayloadSpec<Kind>& spec) {
  typename PayloadCalls<Kind>::UpdateRequest update;
  Kind::SetId(update, id);
  PayloadCalls<Kind>::VersionIn(update)->set_index(version);
  *update.mutable_spec() = spec;
  return manager.Run(PayloadCalls<Kind>::kUpdate, std::move(update));
}

template <class Kind>
auto SendCreate(Manager& manager, const PayloadSpec<Kind>& spec) {
  typename PayloadCalls<Kind>::CreateRequest create;
  *create.mutable_spec() = spec;
  return manager.Call(PayloadCalls<Kind>::kCreate, std::move(create));
}

// Returns whether `wanted` has other content than `stored`. A secret's content cannot be read, so
// this sends an update with kCheckVersion, which the manager validates but never applies. A real
// update would be audited if it were refused.
template <class Kind>
Async<bool> HasOtherContent(Manager& manager, const typename Kind::Object& stored,
                            const PayloadSpec<Kind>& wanted) {
  if constexpr (std::is_same_v<Kind, Configs>) {
    co_return stored.spec().data() != wanted.data();
  } else {
    const Status answer =
        co_await SendUpdate<Kind>(manager, stored.id(), access::kCheckVersion, wanted);
    co_return answer.code() == Code::kInvalidArgument;
  }
}

// `docker stack deploy` sends new content for the old object, which managers refuse. So this stores
// the content as a new version, and removes the versions that no service uses or can roll back to.
template <class Kind>
Async<Status> DeployVersion(Api& api, const PayloadSpec<Kind>& wanted) {
  const std::string& name = wanted.annotations().name();
  typename Kind::ListRequest list;
  list.mutable_filters()->add_name_prefixes(name);
  SWARM_CO_ASSIGN_OR_RETURN(const auto listed, co_await List<Kind>(api.manager, std::move(list)));
  std::vector<typename Kind::Object> versions(Kind::ListIn(*listed).begin(),
                                              Kind::ListIn(*listed).end());
  const auto writes = services::WritesToDeploy(versions, wanted, api.clock.Now());
  Status status;
  std::set<std::string> kept;
  for (const auto& write : writes) {
    if (write.existing == nullptr) {
      const auto created = co_await SendCreate<Kind>(api.manager, write.spec);
      status = created.status();
    } else {
      if (&write != &writes.front()) {
        const bool differs =
            co_await HasOtherContent<Kind>(api.manager, *write.existing, write.spec);
        if (differs) continue;
      }
      const std::uint64_t version = write.existing->meta().version().index();
      status = co_await SendUpdate<Kind>(api.manager, write.existing->id(), version, write.spec);
      if (status.ok()) kept.insert(write.existing->id());
    }
    if (status.code() != Code::kInvalidArgument) break;
  }
  std::erase_if(versions,
                [&name](const auto& object) { return services::NameInStack(object) != name; });
  if (!status.ok() || versions.size() < 2) co_return status;
  SWARM_CO_ASSIGN_OR_RETURN(const auto users, co_await ListAll<Services>(api.manager));
  kept.merge(services::PayloadsInUse(users->services()));
  if (const Store* store = api.manager.store()) kept.merge(services::KeptPayloads(*store->Read()));
  kept.insert(services::CurrentVersions(versions).front().id());
  for (const auto& object : versions) {
    if (kept.contains(object.id())) continue;
    // If the removal fails, the next deployment tries again.
    [[maybe_unused]] const Status removed = co_await Remove<Kind>(api.manager, object.id());
  }
  co_return status;
}

Result<Filters> PayloadFilters(const Request& request) {
  return Filters::Read(request.Query("filters"), {"id", "name", "names", "label"});
}

template <class Kind, class Objects>
Response PayloadList(const Objects& objects, const Filters& filters) {
  std::string json;
  {
    ArrayWriter out(json);
    for (const auto& object : objects) {
      if (!filters.FitsLabels(object.spec().annotations().labels())) continue;
      Append(object, *PayloadCalls<Kind>::kShape, out.Next());
    }
  }
  return JsonResponse(std::move(json));
}

template <class Kind>
AsyncResponse ListPayloads(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const Filters filters, PayloadFilters(call.request));
  typename Kind::ListRequest list;
  SetCommonFilters(filters, list.mutable_filters());
  for (const std::string& name : filters.Of("names")) list.mutable_filters()->add_names(name);
  SWARM_CO_ASSIGN_OR_RETURN(const auto listed, co_await List<Kind>(api.manager, std::move(list)));
  const auto& all = Kind::ListIn(*listed);
  if (!filters.Has("name") && !filters.Has("names")) co_return PayloadList<Kind>(all, filters);
  // Clients that ask for a name get the version that was deployed last.
  const std::vector<typename Kind::Object> versions(all.begin(), all.end());
  co_return PayloadList<Kind>(services::CurrentVersions(versions), filters);
}

template <class Kind>
AsyncResponse InspectPayload(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const auto object, co_await Find<Kind>(api.manager, call.object));
  co_return ObjectResponse(*object, *PayloadCalls<Kind>::kShape);
}

template <class Kind>
AsyncResponse CreatePayload(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const Json body, BodyOf(call.request));
  PayloadSpec<Kind> spec;
  SWARM_CO_RETURN_IF_ERROR(Read(body, *PayloadCalls<Kind>::kSpecShape, &spec));
  SWARM_CO_ASSIGN_OR_RETURN(const auto created, co_await SendCreate<Kind>(api.manager, spec));
  co_return CreatedResponse(Kind::ObjectIn(*created).id());
}

template <class Kind>
AsyncResponse UpdatePayload(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const std::uint64_t version, QueryObjectVersion(call.request));
  SWARM_CO_ASSIGN_OR_RETURN(const Json body, BodyOf(call.request));
  SWARM_CO_ASSIGN_OR_RETURN(const auto stored, co_await Find<Kind>(api.manager, call.object));
  PayloadSpec<Kind> spec;
  SWARM_CO_RETURN_IF_ERROR(Read(body, *PayloadCalls<Kind>::kSpecShape, &spec));
  const bool deployed = !model::StackOf(spec).empty() && !spec.data().empty() &&
                        stored->meta().version().index() == version &&
                        spec.annotations().name() == services::NameInStack(*stored) &&
                        services::RankForName(spec.annotations()) >=
                            services::RankForName(stored->spec().annotations());
  if (deployed) {
    SWARM_CO_RETURN_IF_ERROR(co_await DeployVersion<Kind>(api, spec));
  } else {
    SWARM_CO_RETURN_IF_ERROR(co_await SendUpdate<Kind>(api.manager, stored->id(), version, spec));
  }
  co_return EmptyResponse();
}

template <class Kind>
AsyncResponse RemovePayload(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const auto object, co_await Find<Kind>(api.manager, call.object));
  SWARM_CO_RETURN_IF_ERROR(co_await Remove<Kind>(api.manager, object->id()));
  co_return EmptyResponse(204);
}

}  // namespace

Routes SecretRoutes() {
  static constexpr Route kRoutes[] = {{"GET", "/secrets", ListPayloads<Secrets>},
                                      {"POST", "/secrets/create", CreatePayload<Secrets>},
                                      {"POST", "/secrets/{}/update", UpdatePayload<Secrets>},
                                      {"GET", "/secrets/{}", InspectPayload<Secrets>},
                                      {"DELETE", "/secrets/{}", RemovePayload<Secrets>},
                                      {"GET", "/configs", ListPayloads<Configs>},
                                      {"POST", "/configs/create", CreatePayload<Configs>},
                                      {"POST", "/configs/{}/update", UpdatePayload<Configs>},
                                      {"GET", "/configs/{}", InspectPayload<Configs>},
                                      {"DELETE", "/configs/{}", RemovePayload<Configs>}};
  return kRoutes;
}

}  // namespace swarm::dockerapi
