// Connections as plain byte streams, for handlers that take a connection over from the server.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "http/wire.h"
#include "swarm/function.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::http {

// A connection on a unix socket, TCP or TLS. One read and one write may be pending at a time. Each
// finishes by calling its `done`, never inside the call. After Close, `done` gets an error.
// Threading: [io], the server's thread.
class Stream {
 public:
  virtual ~Stream() = default;
  // The bytes are valid during the callback. If there are none, the peer will send no more.
  virtual void Read(Function<void(const Result<std::string_view>&)> done) = 0;
  virtual void Write(std::string bytes, Function<void(const Status&)> done) = 0;
  // Tells the peer that nothing follows, while reading goes on. No write may be under way.
  virtual void EndWriting() = 0;
  // Closes the connection so that the peer gets all that was written. No write may be under way.
  virtual void Finish() = 0;
  virtual void Close() = 0;
};

struct DialTarget {
  // PEM files, which are read for each connection.
  struct Tls {
    std::string authorities;  // the trusted CAs; if empty, the machine's
    std::string certificate;  // if empty, no client certificate is sent
    std::string key;
    std::string server_name;  // the name that the server's certificate must have; if empty, `host`
  };
  std::string socket;  // the path of a unix socket; if it is set, the other members are ignored
  std::string host;
  std::uint16_t port = 0;
  std::optional<Tls> tls;
};

// The server's thread. When the server stops, it closes all streams. Threading: [io].
class IoThread {
 public:
  virtual ~IoThread() = default;
  // The stream can be used once `done` has reported success. Closing it ends the attempt.
  virtual std::shared_ptr<Stream> Dial(const DialTarget& target,
                                       Function<void(const Status&)> done) = 0;
  // The server does not stop while a timer is set, so destroy the timer when its stream fails.
  [[nodiscard]] virtual std::unique_ptr<Timer> After(Duration delay, Function<void()> fn) = 0;
};

// A connection that the server hands to Route::take_over, after it has read the head of a request.
struct HandOver {
  IoThread& io;
  std::shared_ptr<Stream> client;
  MessageHead head;
  std::string rest;  // what the client has sent after the head
  // Builds error responses. See ServerOptions::error_response.
  std::function<Response(int status, const std::string& message)> error_response;
};

// Sends `to_server`, then copies bytes both ways until the server closes. If the client closes its
// side first, the server sees the end of its input, and its answer still gets through.
void Relay(const std::shared_ptr<Stream>& client, const std::shared_ptr<Stream>& server,
           std::string to_server);

// Sends a whole response and closes the connection.
void ReplyAndClose(const std::shared_ptr<Stream>& client, const Response& response);

}  // namespace swarm::http
