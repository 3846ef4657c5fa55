// Lists the objects of the cluster, and finds the one that a client names.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "manager.h"

namespace swarm::dockerapi {

// Describes the calls for one kind of object.
#define SWARM_OBJECT_KIND(Kind, Type, field, name)                                                \
  struct Kind {                                                                                   \
    using Object = pb::Type;                                                                      \
    using GetRequest = pb::Get##Type##Request;                                                    \
    using ListRequest = pb::List##Kind##Request;                                                  \
    using ListResponse = pb::List##Kind##Response;                                                \
    using RemoveRequest = pb::Remove##Type##Request;                                              \
    static constexpr std::string_view kWord = #field;                                             \
    static constexpr auto kGet = pb::Control::kGet##Type;                                         \
    static constexpr auto kList = pb::Control::kList##Kind;                                       \
    static constexpr auto kRemove = pb::Control::kRemove##Type;                                   \
    static void SetId(auto& request, std::string id) { request.set_##field##_id(std::move(id)); } \
    static const Object& ObjectIn(const auto& response) { return response.field(); }              \
    static const auto& ListIn(const ListResponse& listed) { return listed.field##s(); }           \
    static const std::string& NameOf(const Object& object) { return object.name; }                \
  }
SWARM_OBJECT_KIND(Nodes, Node, node, description().hostname());
SWARM_OBJECT_KIND(Services, Service, service, spec().annotations().name());
SWARM_OBJECT_KIND(Tasks, Task, task, annotations().name());
SWARM_OBJECT_KIND(Secrets, Secret, secret, spec().annotations().name());
SWARM_OBJECT_KIND(Configs, Config, config, spec().annotations().name());
SWARM_OBJECT_KIND(Networks, Network, network, spec().annotations().name());
SWARM_OBJECT_KIND(Volumes, Volume, volume, spec().annotations().name());
#undef SWARM_OBJECT_KIND

template <class Kind>
using ObjectPtr = std::shared_ptr<const typename Kind::Object>;

template <class Kind>
auto List(Manager& manager, typename Kind::ListRequest request) {
  return manager.Call(Kind::kList, std::move(request));
}

template <class Kind>
auto ListAll(Manager& manager) {
  return List<Kind>(manager, typename Kind::ListRequest());
}

template <class Kind>
Future<Status> Remove(Manager& manager, const std::string& id,
                      typename Kind::RemoveRequest request) {
  Kind::SetId(request, id);
  return manager.Run(Kind::kRemove, std::move(request));
}

template <class Kind>
Future<Status> Remove(Manager& manager, const std::string& id) {
  return Remove<Kind>(manager, id, typename Kind::RemoveRequest());
}

// Finds an object by its ID, else by its name, else by an ID prefix. Fails with NotFound, or with
// InvalidArgument if the text is ambiguous.
template <class Kind>
Async<Result<ObjectPtr<Kind>>> Find(Manager& manager, const std::string& text);

}  // namespace swarm::dockerapi
