#include "swarm/routes.h"

#include <utility>

#include "engines/engine_api.h"

namespace swarm::dockerapi {

std::vector<Routes> SwarmRoutes() {
  // The logs come before services and tasks, because "/services/{}" fits their paths too.
  return {SystemRoutes(), ClusterRoutes(), NodeRoutes(),    LogRoutes(),    ServiceRoutes(),
          TaskRoutes(),   SecretRoutes(),  NetworkRoutes(), VolumeRoutes(), EventRoutes()};
}

Response ObjectResponse(const Message& object, const Shape& shape) {
  std::string json;
  Append(object, shape, json);
  return JsonResponse(std::move(json));
}

Response CreatedResponse(const std::string& id) {
  std::string json;
  ObjectWriter(json).Text("ID", id);
  return JsonResponse(std::move(json), 201);
}

Status AddEnumFilter(const Filters& filters, std::string_view key,
                     const google::protobuf::EnumDescriptor* type,
                     google::protobuf::RepeatedField<int>* out) {
  for (const std::string& word : filters.Of(key)) {
    const auto* value = ValueOf(*type, word);
    if (value == nullptr) {
      return {Code::kInvalidArgument, "invalid " + std::string(key) + " filter: '" + word + "'"};
    }
    out->Add(value->number());
  }
  return Status::Ok();
}

Async<std::optional<Result<Response>>> AnswerUnlessInCluster(Api& api, const Call& call,
                                                             const Status& lookup, bool exact) {
  if (!exact && api.engines.any() && call.request.Query("scope") != "swarm") {
    Result<Response> local = co_await ForwardToEngine(api, call.request);
    const bool found = local.ok() && local->status != 404;
    if (found || lookup.code() == Code::kNotFound) co_return std::move(local);
  }
  if (lookup.ok()) co_return std::nullopt;
  co_return Result<Response>(lookup);
}

Status CheckRoleIsKnown(const Api& api) {
  if (api.manager.active()) return Status::Ok();
  const Standing standing = api.membership.Look().standing;
  const bool starting = standing == Standing::kEntering || standing == Standing::kManager;
  return starting ? NotManager(api) : Status::Ok();
}

}  // namespace swarm::dockerapi
