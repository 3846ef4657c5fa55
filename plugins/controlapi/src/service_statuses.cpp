// How many of a service's tasks there should be, are running, and are done.
#include <optional>
#include <utility>

#include "model/service.h"
#include "service_methods.h"
#include "task_counts/tally.h"
#include "task_counts/verdict.h"

namespace swarm::controlapi {
namespace {

using ServiceStatus = pb::ListServiceStatusesResponse::ServiceStatus;

std::uint64_t Wanted(const pb::ServiceSpec& spec, const task_counts::StatusCounts& counts) {
  if (model::Of(spec).IsStopped()) return 0;
  if (model::Of(spec).IsGlobal()) return counts.wanted;
  if (spec.has_replicated()) return spec.replicated().replicas();
  return spec.replicated_job().max_concurrent();
}

// `service` is null when it is gone; tasks of it may be left.
void Fill(const pb::Service* service, const task_counts::Tally& tally, ServiceStatus* out) {
  const bool job = service != nullptr && model::Of(*service).IsJob();
  std::optional<std::uint64_t> iteration;
  if (job) iteration = service->job_status().job_iteration().index();
  const auto counts = tally.OfService(out->service_id()).Statuses(iteration);
  out->set_running_tasks(counts.running);
  if (job) out->set_completed_tasks(counts.completed);
  if (service != nullptr) out->set_desired_tasks(Wanted(service->spec(), counts));
}

}  // namespace

void ListServiceStatuses(const Backend& backend,
                         std::shared_ptr<const pb::ListServiceStatusesRequest> request,
                         UnaryReply reply) {
  backend.monitor().WhenCounted(
      [request = std::move(request), reply = std::move(reply)](const task_counts::Tally& tally,
                                                               const View& view, WallTime) mutable {
        pb::ListServiceStatusesResponse response;
        for (const std::string& id : request->services()) {
          ServiceStatus* out = response.add_statuses();
          out->set_service_id(id);
          Fill(view.Get<pb::Service>(id).get(), tally, out);
        }
        reply(Payload::Of(std::move(response)));
      });
}

}  // namespace swarm::controlapi
