// The routes of this folder, by kind of object, and the steps that several of them take.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api.h"
#include "filters.h"
#include "json_message.h"
#include "swarm/objects.h"

namespace swarm::dockerapi {

Routes SystemRoutes();
Routes ClusterRoutes();
Routes NodeRoutes();
Routes LogRoutes();
Routes ServiceRoutes();
Routes TaskRoutes();
Routes SecretRoutes();
Routes NetworkRoutes();
Routes VolumeRoutes();
Routes EventRoutes();

Response ObjectResponse(const Message& object, const Shape& shape);
// Returns the status 201 with {"ID":...}.
Response CreatedResponse(const std::string& id);

// Sets the filters `id`, `name` and `label` of a request for a list.
template <class ListFilters>
void SetCommonFilters(const Filters& filters, ListFilters* out) {
  for (const auto& id : filters.Of("id")) out->add_id_prefixes(id);
  for (const auto& name : filters.Of("name")) out->add_name_prefixes(name);
  ReadLabels(filters.Of("label"), out->mutable_labels());
}

// Adds the enum values that the words of a filter stand for, such as "manager".
Status AddEnumFilter(const Filters& filters, std::string_view key,
                     const google::protobuf::EnumDescriptor* type,
                     google::protobuf::RepeatedField<int>* out);

// Networks and volumes belong to the cluster or to an engine. `lookup` is the result of looking in
// the cluster, and `exact` says that the object there has just this name or ID. Returns nothing if
// that object is meant, and otherwise the answer to the request.
Async<std::optional<Result<Response>>> AnswerUnlessInCluster(Api& api, const Call& call,
                                                             const Status& lookup, bool exact);

// Fails while the node starts. It may be about to be a manager, and an answer without the cluster's
// part would then mislead the client.
Status CheckRoleIsKnown(const Api& api);

}  // namespace swarm::dockerapi
