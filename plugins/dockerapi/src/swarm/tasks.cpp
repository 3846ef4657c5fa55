// The routes of /tasks.
#include "swarm/routes.h"
#include "swarm/shapes.h"
#include "wire_message.h"

namespace swarm::dockerapi {
namespace {

Result<Filters> TaskFilters(const Request& request) {
  return Filters::Read(request.Query("filters"), {"id", "name", "label", "service", "node",
                                                  "desired-state", "runtime", "_up-to-date"});
}

bool FitsServiceLabels(const Filters& filters, const WireMessage& task) {
  if (!filters.Has("label")) return true;
  const std::string_view bytes = task.Get(pb::Task::kServiceAnnotationsFieldNumber).bytes;
  pb::Annotations annotations;
  return annotations.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) &&
         filters.FitsLabels(annotations.labels());
}

// `reply` is a ListTasksResponse.
std::string TasksAsJson(const Payload& reply, const Filters& filters) {
  const std::string bytes = reply.Bytes();
  const WireMessage listed(bytes);
  std::string json;
  // The text is rarely longer than this, and growing would copy megabytes.
  json.reserve(bytes.size() * 3);
  {
    ArrayWriter out(json);
    for (const WireMessage::Entry& entry : listed.entries()) {
      const WireMessage task(entry.bytes);
      if (entry.number == pb::ListTasksResponse::kTasksFieldNumber &&
          FitsServiceLabels(filters, task)) {
        ObjectWriter(out.Next()).Fields(task, *pb::Task::descriptor(), kTaskShape);
      }
    }
  }
  return json;
}

AsyncResponse ListTasks(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const Filters filters, TaskFilters(call.request));
  pb::ListTasksRequest list;
  auto* wanted = list.mutable_filters();
  SetCommonFilters(filters, wanted);
  for (const std::string& name : filters.Of("service")) {
    SWARM_CO_ASSIGN_OR_RETURN(const auto service, co_await Find<Services>(api.manager, name));
    wanted->add_service_ids(service->id());
  }
  for (const std::string& name : filters.Of("node")) {
    SWARM_CO_ASSIGN_OR_RETURN(const auto node, co_await Find<Nodes>(api.manager, name));
    wanted->add_node_ids(node->id());
  }
  SWARM_CO_RETURN_IF_ERROR(AddEnumFilter(filters, "desired-state", pb::TaskState_descriptor(),
                                         wanted->mutable_desired_states()));
  for (const std::string& runtime : filters.Of("runtime")) wanted->add_runtimes(runtime);
  // Docker hides the tasks of plugins and of attached containers.
  if (!filters.Has("runtime")) wanted->add_runtimes("container");
  wanted->set_up_to_date(filters.Has("_up-to-date"));
  const Payload request = Payload::Of(std::move(list));
  SWARM_CO_ASSIGN_OR_RETURN(const Payload reply,
                            co_await api.manager.CallEncoded("ListTasks", request));
  co_return JsonResponse(TasksAsJson(reply, filters));
}

AsyncResponse InspectTask(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const auto task, co_await Find<Tasks>(api.manager, call.object));
  co_return ObjectResponse(*task, kTaskShape);
}

}  // namespace

Routes TaskRoutes() {
  static constexpr Route kRoutes[] = {{"GET", "/tasks", ListTasks},
                                      {"GET", "/tasks/{}", InspectTask}};
  return kRoutes;
}

}  // namespace swarm::dockerapi
