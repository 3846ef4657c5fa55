// How large a service is, for queues in which small services do not wait behind large ones.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "model/service.h"
#include "service/limits.h"
#include "swarm/store.h"

namespace swarm::services {

// Services count as large from this many tasks on. This number is also a boundary between two size
// classes of base::FairQueue.
inline constexpr std::uint64_t kLargeService = 32;

// Estimates how many tasks the service has or will have. A removed service counts as large, because
// it may have had many tasks.
inline std::uint64_t SizeOf(const Reader& reader, std::string_view service_id) {
  constexpr std::uint64_t kOfRemoved = 1000;
  const auto service = reader.Get<pb::Service>(service_id);
  if (!service) return kOfRemoved;
  const pb::ServiceSpec& spec = service->spec();
  if (model::Of(spec).IsGlobal()) return reader.Count(Table::kNode);
  return std::min(kMaxTasks, std::max(WantedTasks(spec), WantedTasks(service->previous_spec())));
}

}  // namespace swarm::services
