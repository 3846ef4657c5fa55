// The streaming calls into tasks. A node can call its own tasks, and a manager those of any node.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "api.h"
#include "coroutines/calls.h"
#include "swarm/streams.h"
#include "swarmd/v1/task_streams.pb.h"
#include "tasks/task_container.h"

namespace swarm::dockerapi {

using swarmd::v1::TaskStreamRequest;
using swarmd::v1::TaskStreamResponse;
using TaskCall = TypedStream<TaskStreamRequest, TaskStreamResponse>;
using TaskStreamReply = Result<std::shared_ptr<const TaskStreamResponse>>;

// Opens a call of the TaskStreams service.
Result<TaskCall> OpenTaskStream(Api& api,
                                BidiStreamMethod<TaskStreamRequest, TaskStreamResponse> method,
                                TaskStreamRequest first);

// Returns the next response. Callers stop reading at `end_of_output`, so a call that ends here has
// ended too early, which is an error.
inline Async<TaskStreamReply> ReadTaskStream(const TaskCall& stream) {
  TaskStreamReply reply = co_await ReadNext(stream);
  if (reply.ok() && !*reply)
    co_return Status(Code::kUnavailable, "the task's stream has ended early");
  co_return reply;
}

// Discards the remaining responses, and returns the call's final status. A call that is destroyed
// before its end counts as cancelled, also in the audit log.
inline Async<Status> AwaitEndOfCall(const TaskCall& stream) {
  for (;;) {
    const TaskStreamReply reply = co_await ReadNext(stream);
    if (!reply.ok() || !*reply) co_return reply.status();
  }
}

// Forwards the client's bytes as fast as the task accepts them, and then the end of input. Fails if
// the client has disconnected. Returns false if the call ends first; its responses then say why.
inline Async<Result<bool>> CopyInputToTask(Exchange& client, const TaskCall& stream) {
  for (;;) {
    const Future<Result<std::string>> read;
    client.Read(read.Callback());
    TaskStreamRequest request;
    SWARM_CO_ASSIGN_OR_RETURN(*request.mutable_data(), co_await read);
    const bool end = request.data().empty();
    request.set_end_of_input(end);
    const bool sent = co_await SendNext(stream, std::move(request));
    if (end || !sent) co_return sent;
  }
}

}  // namespace swarm::dockerapi
