// /nodes
#include "answers.h"
#include "api.h"
#include "filters.h"
#include "objects.h"
#include "shapes.h"

namespace swarm::dockerapi {
namespace {

// Sets enums from words such as "manager".
template <class Enum, class Add>
Status ReadWords(const Filters& filters, std::string_view key, Add add) {
  for (const std::string& word : filters.Of(key)) {
    const auto* value = ValueOf(*google::protobuf::GetEnumDescriptor<Enum>(), word);
    if (value == nullptr) {
      return {Code::kInvalidArgument, "invalid " + std::string(key) + " filter: '" + word + "'"};
    }
    add(static_cast<Enum>(value->number()));
  }
  return Status::Ok();
}

Result<Answer> ListNodes(Api& api, const Request& request, const std::string&) {
  SWARM_ASSIGN_OR_RETURN(const Filters filters, Filters::Read(request.Query("filters"),
                                                              {"id", "name", "label", "node.label",
                                                               "role", "membership"}));
  pb::ListNodesRequest list;
  auto* wanted = list.mutable_filters();
  for (const auto& id : filters.Of("id")) wanted->add_id_prefixes(id);
  for (const auto& name : filters.Of("name")) wanted->add_name_prefixes(name);
  ReadLabels(filters.Of("label"), wanted->mutable_labels());
  ReadLabels(filters.Of("node.label"), wanted->mutable_node_labels());
  SWARM_RETURN_IF_ERROR(ReadWords<pb::NodeRole>(
      filters, "role", [wanted](pb::NodeRole role) { wanted->add_roles(role); }));
  SWARM_RETURN_IF_ERROR(ReadWords<pb::NodeSpec::Membership>(
      filters, "membership",
      [wanted](pb::NodeSpec::Membership membership) { wanted->add_memberships(membership); }));
  SWARM_ASSIGN_OR_RETURN(const auto listed, List<Nodes>(api.manager, list));
  return All(
      listed->nodes(),
      [&filters](const pb::Node& node) {
        return filters.FitsLabels(node.description().engine().labels()) &&
               filters.FitsLabels(node.spec().annotations().labels(), "node.label");
      },
      [](const pb::Node& node, std::string& json) { Append(node, kNodeShape, json); });
}

Result<Answer> InspectNode(Api& api, const Request&, const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(const pb::Node node, Find<Nodes>(api.manager, name));
  return One(node, kNodeShape);
}

Result<Answer> UpdateNode(Api& api, const Request& request, const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(const std::uint64_t version, VersionOf(request));
  SWARM_ASSIGN_OR_RETURN(const Json body, BodyOf(request));
  SWARM_ASSIGN_OR_RETURN(const pb::Node node, Find<Nodes>(api.manager, name));
  pb::UpdateNodeRequest update;
  update.set_node_id(node.id());
  update.mutable_node_version()->set_index(version);
  SWARM_RETURN_IF_ERROR(Read(body, kNodeSpecShape, update.mutable_spec()));
  update.mutable_spec()->set_membership(node.spec().membership());
  SWARM_RETURN_IF_ERROR(api.manager.Call<pb::UpdateNodeResponse>("UpdateNode", update).status());
  return Empty();
}

Result<Answer> RemoveNode(Api& api, const Request& request, const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(const pb::Node node, Find<Nodes>(api.manager, name));
  pb::RemoveNodeRequest remove;
  remove.set_node_id(node.id());
  remove.set_force(request.Switch("force"));
  SWARM_RETURN_IF_ERROR(api.manager.Call<pb::RemoveNodeResponse>("RemoveNode", remove).status());
  return Empty();
}

constexpr Route kOfNodes[] = {{"GET", "/nodes", "", ListNodes},
                              {"POST", "/nodes/", "/update", UpdateNode},
                              {"GET", "/nodes/", "", InspectNode},
                              {"DELETE", "/nodes/", "", RemoveNode}};

}  // namespace

const Routes kNodeRoutes = kOfNodes;

}  // namespace swarm::dockerapi
