// A call whose caller gets the connection: for exec, where bytes go both ways after the answer's
// head, and for answers that are all in their headers. It has no thread and never blocks. The
// caller asks again when `socket()` is ready.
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
  // The request has no `source`, and its limits do not count.
  static std::unique_ptr<RawCall> Make(const ClientOptions& options, ApiVersion version,
                                       const Request& request);
  virtual ~RawCall() = default;

  // Connects, sends the request and reads the answer's head. Returns nothing until that is done.
  virtual std::optional<Reply> Begin() = 0;
  // -1 while there is no connection or the request is being sent: then call Begin again after some
  // milliseconds. Afterwards Begin and Read wait until it is readable, and Write until it is
  // writable.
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
