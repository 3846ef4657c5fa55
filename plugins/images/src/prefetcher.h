// Makes nodes fetch a service's next image while a rolling update is still busy with other tasks.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <string>

#include "directory.h"
#include "swarm/component.h"

namespace swarm::image_sharing {

// Returns the task's service if the task's node is allowed to fetch the service's current image, or
// else null.
std::shared_ptr<const pb::Service> ServiceToPrefetch(const Task& task, const Reader& store);

// Threading: [loop].
class Prefetcher {
 public:
  // The limit on concurrent prefetches, so that not all nodes hit a registry at once.
  static constexpr std::size_t kMaxConcurrent = 8;

  Prefetcher(ComponentContext& context, Directory& directory)
      : context_(context), directory_(directory) {}

  void OnService(const Event& event);

 private:
  struct Waiting {
    std::string service_id;
    std::string task_id;
  };

  void Forget(const std::string& service_id);
  void SendOrders();

  ComponentContext& context_;
  Directory& directory_;
  std::deque<Waiting> waiting_;  // one task for each node and service
  std::size_t under_way_ = 0;
};

}  // namespace swarm::image_sharing
