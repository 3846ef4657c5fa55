// Writes of services, which may have to wait for admission servers: see admission/review.h.
#pragma once

#include <functional>
#include <memory>

#include "admission/review.h"
#include "backend.h"

namespace swarm::controlapi {

using ReviewPtr = std::shared_ptr<admission::Review>;

// `caller` may be null.
ReviewPtr NewReview(const Backend& backend, const CallContext* caller, bool dry_run);

// Runs `attempt`, which fails if it needs the answer of an admission server. Then fetches the
// answer and runs `attempt` again, with all its checks. The servers' warnings are added to its
// response.
void WriteReviewed(Call call, bool dry_run, std::function<void(Call, ReviewPtr)> attempt);

}  // namespace swarm::controlapi
