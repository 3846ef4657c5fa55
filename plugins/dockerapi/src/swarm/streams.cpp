#include "swarm/streams.h"

#include <cstdint>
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
  co_return co_await StreamResponse(api, call, head, std::move(writer));
}

AsyncResponse StreamResponse(Api& api, const Call& call, const Response& head,
                             Async<Status> writer) {
  call.exchange->Begin(WithApiHeaders(head));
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

std::string OutputFrame(OutputStream stream, const std::string& content) {
  const auto size = static_cast<std::uint32_t>(content.size());
  std::string out(1, static_cast<char>(stream));
  out.append(3, '\0');
  for (const int shift : {24, 16, 8, 0}) out += static_cast<char>(size >> shift & 0xff);
  return out + content;
}

}  // namespace swarm::dockerapi
