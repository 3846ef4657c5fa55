// HTTP for clients on sockets of this machine: requests come whole, answers go whole or in pieces
// for as long as the client listens.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "destination.h"
#include "request.h"
#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "tls_files.h"

namespace swarm::dockerapi {

// One request under way. Threading: [any]. Dropping it without an answer closes the connection.
class Exchange {
 public:
  virtual ~Exchange() = default;
  virtual const Request& request() const = 0;
  // Either the whole answer,
  virtual void Reply(Answer answer) = 0;
  // or its beginning, without a body, and then any number of pieces. `done(false)`: the client has
  // gone. Wait for `done` before writing much more.
  virtual void Begin(Answer answer) = 0;
  virtual void Write(std::string piece, Function<void(bool)> done) = 0;
  virtual void End() = 0;
  // In place of End: closes the connection after the pieces so far, so that the client sees that
  // the answer is not whole. The function of OnGone runs.
  virtual void Abort() = 0;
  // Runs `fn` once if the client leaves before the end of an answer in pieces.
  virtual void OnGone(Function<void()> fn) = 0;
};

// How long a client may take. Streams last as long as it listens.
struct Patience {
  std::chrono::milliseconds idle = std::chrono::minutes(10);     // until a request begins
  std::chrono::milliseconds request = std::chrono::seconds(30);  // for a request that has begun
  std::chrono::milliseconds answer = std::chrono::minutes(2);    // to read an answer
};

class Server {
 public:
  using Handler = std::function<void(std::shared_ptr<Exchange>)>;

  // Both run on the server's thread and must not block. Without a guide the handler answers all.
  Server(Runtime& runtime, Handler handler, Guide guide = nullptr, Patience patience = {},
         Logger logger = {});
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Takes over a listening stream socket.
  void Listen(int fd);
  // `address`: "0.0.0.0:2376".
  Status ListenOnTcp(const std::string& address, const TlsFiles& files);
  // Closes everything. No handler runs afterwards.
  void Stop();

 private:
  class Core;

  const std::shared_ptr<Core> core_;
  const std::unique_ptr<Loop> loop_;
  bool stopped_ = false;
};

}  // namespace swarm::dockerapi
