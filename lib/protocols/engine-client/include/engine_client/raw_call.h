// A call to a Docker Engine that gives the caller direct use of the connection. It serves exec,
// where bytes go both ways after the response headers, and responses that consist only of headers.
// It has no thread and never blocks. The caller calls again when `socket()` is ready.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "engine_client/reactor.h"

namespace swarm::engine {

// Threading: one thread, in a process that has made a Reactor.
class RawCall {
 public:
  // The request must have no `source`, and its limits are ignored.
  static std::unique_ptr<RawCall> Make(const ClientOptions& options, ApiVersion version,
                                       const Request& request);
  virtual ~RawCall() = default;

  // Connects, sends the request and reads the answer's head. Returns nothing until that is done.
  virtual std::optional<Reply> Begin() = 0;
  // Returns -1 while connecting or sending the request; call Begin again after a few milliseconds.
  // Afterwards, wait until the socket is readable for Begin and Read, or writable for Write.
  virtual int socket() const = 0;

  // --- after Begin has succeeded ---

  // `name` is in lower case. Returns an empty text if there is no such header.
  virtual std::string Header(std::string_view name) const = 0;
  // Returns nothing if it has to wait, and a frame without data when the connection has ended.
  virtual std::optional<Result<Frame>> Read(FrameFormat format) = 0;
  // Returns how many bytes were taken, which is 0 if it has to wait.
  virtual Result<std::size_t> Write(std::string_view bytes) = 0;
  virtual void EndWriting() = 0;
};

}  // namespace swarm::engine
