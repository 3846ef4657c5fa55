#include "swarm/streams.h"

#include <exception>

namespace swarm::dockerapi {
namespace {

Async<Status> RunWriter(Async<Status> writer, Function<void(Status)> done) {
  Status status;
  try {
    status = co_await writer;
  } catch (const std::exception& exception) {
    status = Status(Code::kInternal, exception.what());
  }
  done(status);
  co_return status;
}

}  // namespace

AsyncResponse StreamResponse(Api& api, const Call& call, std::string type, Async<Status> writer) {
  Response head;
  head.type = std::move(type);
  call.exchange->Begin(WithApiHeaders(std::move(head)));
  const Future<Status> ended;
  call.exchange->OnGone([done = ended.Callback()] { done(Status::Ok()); });
  Async<Status> running = RunWriter(std::move(writer), ended.Callback());
  running.Start(api.scope);
  const Status status = co_await ended;
  if (status.ok()) {
    call.exchange->End();
  } else {
    call.exchange->Abort();
  }
  co_return Streamed();
}

Future<bool> WritePiece(Exchange& exchange, std::string piece) {
  Future<bool> written;
  exchange.Write(std::move(piece), written.Callback());
  return written;
}

}  // namespace swarm::dockerapi
