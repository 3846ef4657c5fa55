// A small HTTP server for pages of a node. Requests come whole; answers go whole, or in pieces for
// as long as the client listens. One thread serves all clients, and waits for none of them.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "http-server/message.h"
#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::http_server {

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
  // Runs `fn` once if the client leaves before the end of an answer in pieces.
  virtual void OnGone(Function<void()> fn) = 0;
};

struct Limits {
  // A further one replaces the oldest connection of the host that has the most.
  std::size_t clients = 256;
  // Answers in pieces. Their clients do not count above and are never replaced, so a handler should
  // begin one only for a client that it knows. A further one gets the status 503.
  std::size_t streams = 256;
  std::uint32_t header = 16 << 10;
  std::uint64_t body = 1 << 20;
  // For a client to send a request, from the answer to the one before.
  std::chrono::milliseconds request = std::chrono::seconds(60);
  // For a client to take an answer, or a piece of it.
  std::chrono::milliseconds answer = std::chrono::seconds(30);
};

// PEM files. All empty: no TLS.
struct TlsFiles {
  std::string certificate;
  std::string key;
  // Signs certificates of clients, who may do without one. Empty: none is asked for.
  std::string authority;
};

class Server {
 public:
  // Runs on the server's thread and must not block.
  using Handler = std::function<void(std::shared_ptr<Exchange>)>;

  // `name`: of the thread, and of the listener in the log.
  Server(Runtime& runtime, const std::string& name, Handler handler, Limits limits = {},
         Logger logger = {});
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // `address`: "host:port", with port 0 for a free one. Returns "ip:port". Errors name the address
  // or the file that is wrong. [blocking]
  Result<std::string> Listen(const std::string& address, const TlsFiles& files = {});
  // Closes everything. No handler runs afterwards.
  void Stop();

 private:
  class Core;

  const std::shared_ptr<Core> core_;
  const std::unique_ptr<Loop> loop_;
  bool stopped_ = false;
};

}  // namespace swarm::http_server
