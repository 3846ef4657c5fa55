// Remembers which caller requested each write of a stack's service, because the store's events do
// not say. It uses the Admission role only to see the requests, and admits all of them.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "swarm/admission.h"
#include "swarm/provides.h"

namespace swarm::releases {

// Threading: [any].
class Authors final : public Provides<Admission> {
 public:
  static Result<std::unique_ptr<Authors>> Create(InstanceContext&) {
    return std::make_unique<Authors>();
  }
  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override { done(); }
  Status Check(const ServiceRequest& request) noexcept override;

  // Returns and forgets the caller that last requested this specification, or returns "".
  std::string Take(const pb::ServiceSpec& spec);

 private:
  std::mutex mutex_;
  std::map<std::string, std::pair<std::string, pb::ServiceSpec>>
      requests_;  // by the service's name
};

}  // namespace swarm::releases
