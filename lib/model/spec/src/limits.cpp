#include "service/limits.h"

#include <algorithm>
#include <string>

namespace swarm::services {
namespace {

// The estimated size of a task's IDs, timestamps and status.
constexpr std::size_t kFixedTaskBytes = 400;
// The encoded size of a port number that the cluster chooses.
constexpr std::size_t kPortNumberBytes = 4;

// Estimates a network's size after allocation. The allocator repeats its options and subnets, and
// adds ids and addresses.
std::size_t AllocatedBytes(const pb::Network& network) {
  constexpr std::size_t kFixedNetworkBytes = 256;
  return 2 * network.spec().ByteSizeLong() + kFixedNetworkBytes;
}

// Estimates what ports add to a task, beyond the specification: a copy as allocated, a copy in the
// status, and the ingress network.
std::size_t ExtraPortBytes(const pb::EndpointSpec& endpoint, const Reader& reader) {
  if (endpoint.ports().empty()) return 0;
  const auto chosen = std::ranges::count(endpoint.ports(), 0U, &pb::PortConfig::published_port);
  std::size_t bytes =
      2 * (endpoint.ByteSizeLong() + kPortNumberBytes * static_cast<std::size_t>(chosen));
  (void)reader.ForEach<pb::Network>(By::All(), [&bytes](const pb::Network& network) {
    if (network.spec().ingress()) bytes += AllocatedBytes(network);
    return !network.spec().ingress();
  });
  return bytes;
}

std::size_t LogDriverBytes(const pb::TaskSpec& task, const Reader& reader) {
  if (task.has_log_driver()) return task.log_driver().ByteSizeLong();
  std::size_t bytes = 0;
  (void)reader.ForEach<pb::Cluster>(By::All(), [&bytes](const pb::Cluster& cluster) {
    bytes = cluster.spec().task_defaults().ByteSizeLong();
    return false;
  });
  return bytes;
}

}  // namespace

std::uint64_t WantedTasks(const pb::ServiceSpec& spec) {
  return spec.has_replicated() ? spec.replicated().replicas()
                               : spec.replicated_job().total_completions();
}

std::size_t TaskBytes(const pb::ServiceSpec& spec, const Reader& reader) {
  std::size_t bytes = kFixedTaskBytes + spec.ByteSizeLong() +
                      ExtraPortBytes(spec.endpoint(), reader) + LogDriverBytes(spec.task(), reader);
  for (const pb::NetworkAttachmentConfig& attachment : spec.task().networks()) {
    bytes += attachment.ByteSizeLong();
    if (const auto network = reader.Get<pb::Network>(attachment.target())) {
      bytes += AllocatedBytes(*network);
    }
  }
  return bytes;
}

std::size_t TaskBytes(const Task& task) {
  std::size_t bytes =
      kFixedTaskBytes + task.spec->ByteSizeLong() + task.service_annotations->ByteSizeLong();
  // The status repeats the ports.
  if (task.endpoint) bytes += task.endpoint->ByteSizeLong() * 3 / 2;
  if (!task.extras) return bytes;
  if (task.extras->log_driver) bytes += task.extras->log_driver->ByteSizeLong();
  for (const pb::NetworkAttachment& network : task.extras->networks) {
    bytes += network.ByteSizeLong();
  }
  return bytes;
}

std::uint64_t AllowedTasks(std::size_t task_bytes) {
  if (task_bytes > kMaxStoredTaskBytes) return 0;
  return std::min(kMaxTasks, kMaxBytesOfAllTasks / task_bytes);
}

Status CheckStoredTaskBytes(std::size_t task_bytes) {
  if (task_bytes <= kMaxStoredTaskBytes) return Status::Ok();
  return {Code::kInvalidArgument,
          "the task needs " + std::to_string(task_bytes) + " bytes, and the limit is " +
              std::to_string(kMaxStoredTaskBytes) +
              "; recreate the service with its large values in configs, or with fewer networks"};
}

}  // namespace swarm::services
