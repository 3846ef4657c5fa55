#include "swarm/task_parts.h"

#include "base/long_lists.h"
#include "swarmd/v1/task_lists.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::dockerapi {

Async<Result<std::optional<Payload>>> TaskParts::Next() {
  if (ended_) co_return std::optional<Payload>();
  const bool first = stream_ == nullptr;
  if (first) {
    SWARM_CO_ASSIGN_OR_RETURN(const auto call,
                              manager_.Open(swarmd::v1::TaskLists::kListTasksInParts, request_));
    stream_ = call.untyped();
  }
  const Future<Result<std::optional<Payload>>> read;
  stream_->Read(read.Callback());
  Result<std::optional<Payload>> part = co_await read;
  ended_ = !part.ok() || !*part;
  if (!first || part.status().code() != Code::kUnimplemented) co_return part;
  SWARM_CO_ASSIGN_OR_RETURN(
      Payload whole,
      co_await manager_.CallEncoded(pb::Control::kListTasks.path, Payload::Of(request_)));
  co_return std::optional<Payload>(std::move(whole));
}

}  // namespace swarm::dockerapi
