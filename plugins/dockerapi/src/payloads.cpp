// /secrets and /configs
#include "answers.h"
#include "api.h"
#include "filters.h"
#include "objects.h"
#include "shapes.h"
#include "versions.h"

namespace swarm::dockerapi {
namespace {

struct SecretCalls : Secrets {
  using CreateRequest = pb::CreateSecretRequest;
  using CreateResponse = pb::CreateSecretResponse;
  using UpdateRequest = pb::UpdateSecretRequest;
  using UpdateResponse = pb::UpdateSecretResponse;
  using RemoveRequest = pb::RemoveSecretRequest;
  using RemoveResponse = pb::RemoveSecretResponse;
  static const Shape& Shown() { return kSecretShape; }
  static const Shape& Spec() { return kSecretSpecShape; }
  static const std::string& IdOf(const CreateResponse& r) { return r.secret().id(); }
  static pb::Version* Prepare(const std::string& id, UpdateRequest* r) {
    r->set_secret_id(id);
    return r->mutable_secret_version();
  }
  static void Name(const std::string& id, RemoveRequest* r) { r->set_secret_id(id); }
};

struct ConfigCalls : Configs {
  using CreateRequest = pb::CreateConfigRequest;
  using CreateResponse = pb::CreateConfigResponse;
  using UpdateRequest = pb::UpdateConfigRequest;
  using UpdateResponse = pb::UpdateConfigResponse;
  using RemoveRequest = pb::RemoveConfigRequest;
  using RemoveResponse = pb::RemoveConfigResponse;
  static const Shape& Shown() { return kConfigShape; }
  static const Shape& Spec() { return kConfigSpecShape; }
  static const std::string& IdOf(const CreateResponse& r) { return r.config().id(); }
  static pb::Version* Prepare(const std::string& id, UpdateRequest* r) {
    r->set_config_id(id);
    return r->mutable_config_version();
  }
  static void Name(const std::string& id, RemoveRequest* r) { r->set_config_id(id); }
};

template <class Kind>
struct PayloadMethods {
  static std::string Method(const char* verb) { return verb + std::string(Kind::kName); }

  static Result<Answer> ListAll(Api& api, const Request& request, const std::string&) {
    SWARM_ASSIGN_OR_RETURN(const Filters filters, Filters::Read(request.Query("filters"),
                                                                {"id", "name", "names", "label"}));
    typename Kind::ListRequest list;
    auto* wanted = list.mutable_filters();
    for (const auto& id : filters.Of("id")) wanted->add_id_prefixes(id);
    for (const auto& name : filters.Of("name")) wanted->add_name_prefixes(name);
    for (const auto& name : filters.Of("names")) wanted->add_names(name);
    ReadLabels(filters.Of("label"), wanted->mutable_labels());
    SWARM_ASSIGN_OR_RETURN(const auto listed, List<Kind>(api.manager, list));
    std::vector<ObjectOf<Kind>> found(Kind::Listed(*listed).begin(), Kind::Listed(*listed).end());
    if (filters.Has("name") || filters.Has("names")) found = OnlyCurrent(found);
    return All(
        found,
        [&filters](const auto& object) {
          return filters.FitsLabels(object.spec().annotations().labels());
        },
        [](const auto& object, std::string& json) { Append(object, Kind::Shown(), json); });
  }

  static Result<Answer> Inspect(Api& api, const Request&, const std::string& name) {
    SWARM_ASSIGN_OR_RETURN(const auto object, Find<Kind>(api.manager, name));
    return One(object, Kind::Shown());
  }

  static Result<Answer> Create(Api& api, const Request& request, const std::string&) {
    SWARM_ASSIGN_OR_RETURN(const Json body, BodyOf(request));
    typename Kind::CreateRequest create;
    SWARM_RETURN_IF_ERROR(Read(body, Kind::Spec(), create.mutable_spec()));
    SWARM_ASSIGN_OR_RETURN(const auto created, api.manager.Call<typename Kind::CreateResponse>(
                                                   Method("Create"), create));
    return Created("ID", Kind::IdOf(*created));
  }

  static Result<Answer> Update(Api& api, const Request& request, const std::string& name) {
    SWARM_ASSIGN_OR_RETURN(const std::uint64_t version, VersionOf(request));
    SWARM_ASSIGN_OR_RETURN(const Json body, BodyOf(request));
    SWARM_ASSIGN_OR_RETURN(const auto object, Find<Kind>(api.manager, name));
    typename Kind::UpdateRequest update;
    Kind::Prepare(object.id(), &update)->set_index(version);
    SWARM_RETURN_IF_ERROR(Read(body, Kind::Spec(), update.mutable_spec()));
    // As `docker stack deploy` sends it, with the content.
    const bool deployed =
        !LabelOf(update, "com.docker.stack.namespace").empty() && !update.spec().data().empty();
    Versions<Kind> versions(api.manager, api.clock.Now());
    SWARM_ASSIGN_OR_RETURN(
        const bool several,
        deployed ? versions.Any(update.spec().annotations().name()) : Result<bool>(false));
    const Status changed =
        several
            ? Status(Code::kInvalidArgument, "")
            : api.manager.Call<typename Kind::UpdateResponse>(Method("Update"), update).status();
    const bool other_content = deployed && changed.code() == Code::kInvalidArgument;
    SWARM_RETURN_IF_ERROR(other_content ? versions.Deploy(update.spec()) : changed);
    return Empty();
  }

  static Result<Answer> Remove(Api& api, const Request&, const std::string& name) {
    SWARM_ASSIGN_OR_RETURN(const auto object, Find<Kind>(api.manager, name));
    typename Kind::RemoveRequest remove;
    Kind::Name(object.id(), &remove);
    SWARM_RETURN_IF_ERROR(
        api.manager.Call<typename Kind::RemoveResponse>(Method("Remove"), remove).status());
    return Empty(204);
  }
};

constexpr Route kOfPayloads[] = {
    {"GET", "/secrets", "", PayloadMethods<SecretCalls>::ListAll},
    {"POST", "/secrets/create", "", PayloadMethods<SecretCalls>::Create},
    {"POST", "/secrets/", "/update", PayloadMethods<SecretCalls>::Update},
    {"GET", "/secrets/", "", PayloadMethods<SecretCalls>::Inspect},
    {"DELETE", "/secrets/", "", PayloadMethods<SecretCalls>::Remove},
    {"GET", "/configs", "", PayloadMethods<ConfigCalls>::ListAll},
    {"POST", "/configs/create", "", PayloadMethods<ConfigCalls>::Create},
    {"POST", "/configs/", "/update", PayloadMethods<ConfigCalls>::Update},
    {"GET", "/configs/", "", PayloadMethods<ConfigCalls>::Inspect},
    {"DELETE", "/configs/", "", PayloadMethods<ConfigCalls>::Remove}};

}  // namespace

const Routes kSecretRoutes = kOfPayloads;

}  // namespace swarm::dockerapi
