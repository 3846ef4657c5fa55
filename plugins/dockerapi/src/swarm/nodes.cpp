// The routes of /nodes.
#include "swarm/routes.h"
#include "swarm/shapes.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::dockerapi {
namespace {

Result<Filters> NodeFilters(const Request& request) {
  return Filters::Read(request.Query("filters"),
                       {"id", "name", "label", "node.label", "role", "membership"});
}

AsyncResponse ListNodes(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const Filters filters, NodeFilters(call.request));
  pb::ListNodesRequest list;
  auto* wanted = list.mutable_filters();
  SetCommonFilters(filters, wanted);
  ReadLabels(filters.Of("node.label"), wanted->mutable_node_labels());
  SWARM_CO_RETURN_IF_ERROR(
      AddEnumFilter(filters, "role", pb::NodeRole_descriptor(), wanted->mutable_roles()));
  SWARM_CO_RETURN_IF_ERROR(AddEnumFilter(
      filters, "membership", pb::NodeSpec::Membership_descriptor(), wanted->mutable_memberships()));
  SWARM_CO_ASSIGN_OR_RETURN(const auto listed, co_await List<Nodes>(api.manager, std::move(list)));
  std::string json;
  {
    ArrayWriter out(json);
    for (const pb::Node& node : listed->nodes()) {
      if (filters.FitsLabels(node.description().engine().labels()) &&
          filters.FitsLabels(node.spec().annotations().labels(), "node.label")) {
        Append(node, kNodeShape, out.Next());
      }
    }
  }
  co_return JsonResponse(std::move(json));
}

AsyncResponse InspectNode(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const auto node, co_await Find<Nodes>(api.manager, call.object));
  co_return ObjectResponse(*node, kNodeShape);
}

AsyncResponse UpdateNode(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const std::uint64_t version, QueryObjectVersion(call.request));
  SWARM_CO_ASSIGN_OR_RETURN(const Json body, BodyOf(call.request));
  SWARM_CO_ASSIGN_OR_RETURN(const auto node, co_await Find<Nodes>(api.manager, call.object));
  pb::UpdateNodeRequest update;
  update.set_node_id(node->id());
  update.mutable_node_version()->set_index(version);
  SWARM_CO_RETURN_IF_ERROR(Read(body, kNodeSpecShape, update.mutable_spec()));
  update.mutable_spec()->set_membership(node->spec().membership());
  SWARM_CO_RETURN_IF_ERROR(co_await api.manager.Run(pb::Control::kUpdateNode, std::move(update)));
  co_return EmptyResponse();
}

AsyncResponse RemoveNode(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const auto node, co_await Find<Nodes>(api.manager, call.object));
  pb::RemoveNodeRequest remove;
  remove.set_force(QueryFlag(call.request, "force"));
  SWARM_CO_RETURN_IF_ERROR(co_await Remove<Nodes>(api.manager, node->id(), std::move(remove)));
  co_return EmptyResponse();
}

}  // namespace

Routes NodeRoutes() {
  static constexpr Route kRoutes[] = {{"GET", "/nodes", ListNodes},
                                      {"POST", "/nodes/{}/update", UpdateNode},
                                      {"GET", "/nodes/{}", InspectNode},
                                      {"DELETE", "/nodes/{}", RemoveNode}};
  return kRoutes;
}

}  // namespace swarm::dockerapi
