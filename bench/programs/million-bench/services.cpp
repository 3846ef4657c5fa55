#include "services.h"

#include <atomic>
#include <utility>

#include "cluster.h"

namespace swarm::bench {

pb::ServiceSpec SpecOf(const std::string& name, std::string_view image, std::int64_t replicas,
                       const std::string& constraint) {
  pb::ServiceSpec spec;
  spec.mutable_annotations()->set_name(name);
  spec.mutable_task()->mutable_container()->set_image(std::string(image));
  spec.mutable_task()->mutable_placement()->add_constraints(constraint);
  spec.mutable_replicated()->set_replicas(static_cast<std::uint64_t>(replicas));
  return spec;
}

Result<std::string> CreateService(Channel& control, pb::ServiceSpec spec) {
  pb::CreateServiceRequest request;
  *request.mutable_spec() = std::move(spec);
  SWARM_ASSIGN_OR_RETURN(
      const auto made, Call<pb::CreateServiceResponse>(control, "Control/CreateService", request));
  return made.service().id();
}

Result<pb::Service> GetService(Channel& control, const std::string& id) {
  pb::GetServiceRequest request;
  request.set_service_id(id);
  SWARM_ASSIGN_OR_RETURN(const auto found,
                         Call<pb::GetServiceResponse>(control, "Control/GetService", request));
  return found.service();
}

Status SetImage(Channel& control, const std::string& id, std::string_view image) {
  SWARM_ASSIGN_OR_RETURN(const pb::Service service, GetService(control, id));
  pb::UpdateServiceRequest request;
  request.set_service_id(id);
  *request.mutable_service_version() = service.meta().version();
  *request.mutable_spec() = service.spec();
  request.mutable_spec()->mutable_task()->mutable_container()->set_image(std::string(image));
  return Call<pb::UpdateServiceResponse>(control, "Control/UpdateService", request).status();
}

Result<std::int64_t> CountRunning(Channel& control, const std::vector<std::string>& ids) {
  pb::ListServiceStatusesRequest request;
  request.mutable_services()->Assign(ids.begin(), ids.end());
  SWARM_ASSIGN_OR_RETURN(const auto found, Call<pb::ListServiceStatusesResponse>(
                                               control, "Control/ListServiceStatuses", request));
  std::uint64_t running = 0;
  for (const auto& status : found.statuses()) running += status.running_tasks();
  return static_cast<std::int64_t>(running);
}

Result<pb::ListTasksResponse> ListDesiredRunningTasks(Channel& control, const std::string& id) {
  pb::ListTasksRequest request;
  request.mutable_filters()->add_service_ids(id);
  request.mutable_filters()->add_desired_states(pb::RUNNING);
  return Call<pb::ListTasksResponse>(control, "Control/ListTasks", request);
}

Result<double> RunSmallService(Channel& control, std::int64_t limit) {
  static std::atomic<int> made = 0;
  const std::string constraint = "engine.labels." + std::string(kGroupLabel) + "!=" + kLost;
  pb::ServiceSpec spec = SpecOf("small-" + std::to_string(++made), "small", 1, constraint);
  spec.mutable_task()->mutable_placement()->add_constraints("node.role==worker");
  const auto start = Steady::now();
  SWARM_ASSIGN_OR_RETURN(const std::string id, CreateService(control, std::move(spec)));
  SWARM_RETURN_IF_ERROR(
      Await("a small service runs", limit, std::chrono::milliseconds(20), [&]() -> Result<bool> {
        SWARM_ASSIGN_OR_RETURN(const auto found, ListDesiredRunningTasks(control, id));
        return found.tasks_size() == 1 && found.tasks(0).status().state() == pb::RUNNING;
      }));
  const double seconds = SecondsSince(start);
  pb::RemoveServiceRequest remove;
  remove.set_service_id(id);
  SWARM_RETURN_IF_ERROR(
      Call<pb::RemoveServiceResponse>(control, "Control/RemoveService", remove).status());
  return seconds;
}

}  // namespace swarm::bench
