// Encrypts this member's messages, and decrypts those of other members.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "gossip/frame.h"
#include "gossip/transport.h"
#include "swarm/runtime.h"

namespace swarm::gossip {

// Threading: [loop].
class Messenger {
 public:
  struct Handlers {
    // Receives each message that arrives in a packet.
    Function<void(const Endpoint& from, std::string_view message)> message;
    // `answer` may be called once or not at all.
    Function<void(const Endpoint& from, std::string_view message,
                  Function<void(std::string)> answer)>
        question;
  };

  Messenger(std::unique_ptr<Transport> transport, Random& random)
      : transport_(std::move(transport)), random_(random) {}

  Status Open(Handlers handlers);
  // The first key encrypts. Without keys, no message is sent or read.
  void SetKeys(std::vector<std::string> keys) { keys_ = std::move(keys); }
  bool has_keys() const { return !keys_.empty(); }

  void Send(const Endpoint& to, std::string_view message);
  // Sends the message over a stream. `done` runs once, later, with the answer if one is awaited.
  void Ask(const Endpoint& to, std::string_view message, bool awaits_answer, Duration at_most,
           Function<void(Result<std::string>)> done);
  // Sends a wire::Gossip over a stream, and expects no answer. `done` gets OK when the other member
  // has taken the message.
  void Tell(const Endpoint& to, std::string_view gossip, Function<void(Status)> done);

 private:
  Nonce NewNonce();

  const std::unique_ptr<Transport> transport_;
  Random& random_;
  Handlers handlers_;
  std::vector<std::string> keys_;
};

}  // namespace swarm::gossip
