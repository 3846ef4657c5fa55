#include "engines/tunnel.h"

#include <memory>
#include <utility>

#include "engines/dial.h"

namespace swarm::dockerapi {

void TunnelToEngine(http::HandOver request, const EngineEndpoint& engine) {
  http::IoThread& io = request.io;
  const http::MessageHead head = request.head;
  const auto stream = std::make_shared<std::shared_ptr<http::Stream>>();
  *stream = DialEngine(
      io, engine, head, [stream, request = std::move(request)](const Result<int>& version) {
        if (!version.ok()) {
          return http::ReplyAndClose(request.client,
                                     request.error_response(503, version.status().message()));
        }
        http::Relay(request.client, *stream,
                    FormatForEngine(request.head, *version) + request.rest);
      });
}

}  // namespace swarm::dockerapi
