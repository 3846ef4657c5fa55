#include "node/refusal_log.h"

#include <chrono>
#include <optional>

#include "base/host_port.h"

namespace swarm::node {

RefusalLog::RefusalLog(const Clock& clock, Logger logger)
    : clock_(clock), logger_(std::move(logger)) {}

void RefusalLog::Note(const CallContext& context, const Status& why) {
  std::optional<std::uint64_t> skipped;
  {
    const std::lock_guard lock(mutex_);
    skipped = repeats_.Line(base::HostOf(context.remote_address()) + context.method(),
                            clock_.SteadyNow());
  }
  if (!skipped) return;
  const auto& caller = context.caller();
  logger_.Notice("refused a call", {{"method", context.method()},
                                    {"peer", context.remote_address()},
                                    {"caller", caller ? caller->node_id : "no certificate"},
                                    {"error", why.message()},
                                    {"repeated", std::to_string(*skipped)}});
}

}  // namespace swarm::node
