// /tasks
#include "answers.h"
#include "api.h"
#include "filters.h"
#include "objects.h"
#include "shapes.h"

namespace swarm::dockerapi {
namespace {

Result<Answer> ListTasks(Api& api, const Request& request, const std::string&) {
  SWARM_ASSIGN_OR_RETURN(
      const Filters filters,
      Filters::Read(request.Query("filters"), {"id", "name", "label", "service", "node",
                                               "desired-state", "runtime", "_up-to-date"}));
  pb::ListTasksRequest list;
  auto* wanted = list.mutable_filters();
  for (const auto& id : filters.Of("id")) wanted->add_id_prefixes(id);
  for (const auto& name : filters.Of("name")) wanted->add_name_prefixes(name);
  ReadLabels(filters.Of("label"), wanted->mutable_labels());
  for (const auto& name : filters.Of("service")) {
    SWARM_ASSIGN_OR_RETURN(const pb::Service service, Find<Services>(api.manager, name));
    wanted->add_service_ids(service.id());
  }
  for (const auto& name : filters.Of("node")) {
    SWARM_ASSIGN_OR_RETURN(const pb::Node node, Find<Nodes>(api.manager, name));
    wanted->add_node_ids(node.id());
  }
  for (const auto& word : filters.Of("desired-state")) {
    const auto* state = ValueOf(*google::protobuf::GetEnumDescriptor<pb::TaskState>(), word);
    if (state == nullptr) {
      return Status(Code::kInvalidArgument, "invalid desired-state filter: '" + word + "'");
    }
    wanted->add_desired_states(static_cast<pb::TaskState>(state->number()));
  }
  for (const auto& runtime : filters.Of("runtime")) wanted->add_runtimes(runtime);
  // Plugins and attached containers are nobody's tasks.
  if (!filters.Has("runtime")) wanted->add_runtimes("container");
  wanted->set_up_to_date(filters.Has("_up-to-date"));
  SWARM_ASSIGN_OR_RETURN(const auto listed, List<Tasks>(api.manager, list));
  return All(
      listed->tasks(),
      [&filters](const pb::Task& task) {
        return filters.FitsLabels(task.service_annotations().labels());
      },
      [](const pb::Task& task, std::string& json) { Append(task, kTaskShape, json); });
}

Result<Answer> InspectTask(Api& api, const Request&, const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(const pb::Task task, Find<Tasks>(api.manager, name));
  return One(task, kTaskShape);
}

constexpr Route kOfTasks[] = {{"GET", "/tasks", "", ListTasks},
                              {"GET", "/tasks/", "", InspectTask}};

}  // namespace

const Routes kTaskRoutes = kOfTasks;

}  // namespace swarm::dockerapi
