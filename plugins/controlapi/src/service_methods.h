// The methods of services that have a file of their own, and what they share.
#pragma once

#include <cstdint>
#include <memory>

#include "backend.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::controlapi {

// `number`: of the run, from 0.
inline void BeginRun(const Backend& backend, std::uint64_t number, pb::Service* job) {
  job->mutable_job_status()->mutable_job_iteration()->set_index(number);
  backend.SetNow(job->mutable_job_status()->mutable_last_execution());
}

void UpdateService(Call call, std::shared_ptr<const pb::UpdateServiceRequest> request);
void ListServiceStatuses(const Backend& backend,
                         std::shared_ptr<const pb::ListServiceStatusesRequest> request,
                         UnaryReply reply);

}  // namespace swarm::controlapi
