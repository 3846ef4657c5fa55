// Previews the rollback of a stack, in the words of `swarmctl stack rollback --dry-run`.
#pragma once

#include <memory>

#include "actor.h"
#include "logs.h"
#include "responses.h"

namespace swarm::webview {

// The request has the parameters `stack` and `release`. Nothing is changed.
void ReportRollbackPlan(const Actor& actor, std::shared_ptr<const StoreHandle> store,
                        const ExchangePtr& exchange);

}  // namespace swarm::webview
