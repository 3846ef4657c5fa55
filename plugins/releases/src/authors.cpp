#include "authors.h"

#include "kit/caller.h"
#include "model/service.h"
#include "specs.h"

namespace swarm::releases {

Status Authors::Check(const ServiceRequest& request) noexcept {
  // The map needs a limit, because Take is never called for a request that is refused later.
  constexpr std::size_t kMostRequests = 64;
  if (request.caller == nullptr || model::Of(request.spec).deployed_stack().empty())
    return Status::Ok();
  const std::lock_guard lock(mutex_);
  if (requests_.size() == kMostRequests) requests_.clear();
  requests_[request.spec.annotations().name()] = {access::CallerOf(*request.caller).Text(),
                                                  WithoutLogin(request.spec)};
  return Status::Ok();
}

std::string Authors::Take(const pb::ServiceSpec& spec) {
  std::unique_lock lock(mutex_);
  const auto asked = requests_.extract(spec.annotations().name());
  lock.unlock();
  return asked && SameVersion(asked.mapped().second, spec) ? asked.mapped().first : "";
}

}  // namespace swarm::releases
