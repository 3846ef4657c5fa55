// How gossip members reach each other: by packets, and by streams that carry one request each. The
// transport uses real sockets or a simulated network.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::gossip {

struct Endpoint {
  std::string address;  // "10.0.0.7"
  std::uint16_t port = 7946;

  friend auto operator<=>(const Endpoint&, const Endpoint&) = default;
};

// The error of a stream whose connection the other machine has neither accepted nor refused.
inline constexpr Code kSilentMachine = Code::kNotFound;

// Threading: [loop] of the owning participant, also for the callbacks. No callback runs inside a
// call, or after the transport is destroyed.
class Transport {
 public:
  struct Handlers {
    Function<void(const Endpoint& from, std::string packet)> packet;
    // A whole encrypted frame came over a stream. `answer` may be called at most once. The stream
    // ends when `answer` is destroyed.
    Function<void(const Endpoint& from, std::string frame, Function<void(std::string)> answer)>
        frame;
  };

  virtual ~Transport() = default;
  // Begins to listen. An error says which port is taken.
  virtual Status Open(Handlers handlers) = 0;
  virtual void Send(const Endpoint& to, std::string packet) = 0;
  // Sends a frame, which must not be empty, over a new stream. `done` runs once, with the answer or
  // an error. If `awaits_answer` is false, `done` gets an empty string once the other side has
  // taken the frame and closed the stream.
  virtual void Ask(const Endpoint& to, std::string frame, bool awaits_answer, Duration at_most,
                   Function<void(Result<std::string>)> done) = 0;
};

// Returns a transport that listens on `listen`, such as "0.0.0.0" or "10.0.0.7", with one thread.
std::unique_ptr<Transport> MakeSocketTransport(Runtime& runtime, Loop& loop, Endpoint listen,
                                               Logger log = {});

}  // namespace swarm::gossip
