// The HTTP server. One thread serves all clients and blocks on none of them. The handler gets whole
// requests. A response is sent whole, or streamed in pieces for as long as the client listens.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "http/message.h"
#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm {
struct Credentials;  // see swarm/network.h
}

namespace swarm::http {

// One request under way. Destroying the Exchange without a response closes the connection.
// Threading: [any]. Callbacks run on the server's thread, and never inside the call.
class Exchange {
 public:
  virtual ~Exchange() = default;
  virtual const ServerRequest& request() const = 0;
  // Sends the whole response.
  virtual void Reply(Response response) = 0;
  // Begins a streamed response: `head` has no body, and any number of pieces follow. `done` gets
  // false if the client has gone. Wait for `done` before writing much more.
  virtual void Begin(Response head) = 0;
  virtual void Write(std::string piece, Function<void(bool)> done) = 0;
  virtual void End() = 0;
  // Closes the connection after the pieces so far, so that the client sees that the response is
  // incomplete. The OnGone callback runs.
  virtual void Abort() = 0;
  // Runs `fn` once if the client leaves before the end of a streamed response.
  virtual void OnGone(Function<void()> fn) = 0;
  // Works like Begin, but after the head both sides send plain bytes. A client that half-closes the
  // connection still gets the pieces.
  virtual void BeginDuplex(Response head) = 0;
  // Reads the client's next bytes; the result is empty at their end. These are the bytes after the
  // request with BeginDuplex, and the body with Route::stream_body. Only one Read may be pending.
  // It has no timeout.
  virtual void Read(Function<void(Result<std::string>)> done) = 0;
};

struct HandOver;  // see http/stream.h

// Decides how a request is handled once its head has arrived. If no member is set, the server reads
// the body and calls its handler.
struct Route {
  // A response to send at once. The connection is then closed, because an unread body may follow.
  std::optional<Response> refusal = {};
  // Gets the connection, on the server's thread. The limits of the server no longer apply to it.
  std::function<void(HandOver)> take_over = {};
  // The handler is called at once. It reads the body, of any size, with Exchange::Read, and then
  // calls Reply. The connection ends with that response.
  bool stream_body = false;
};

struct Limits {
  // The maximum number of clients. At the limit, a new client replaces the oldest connection of the
  // host with the most connections. Clients of streamed responses do not count, so stream only to
  // clients that you have authenticated.
  std::size_t clients = 256;
  // Whether a client stops counting towards `clients` as soon as the head of its request has
  // arrived. This is for servers that only trusted clients can reach.
  bool count_only_idle_clients = false;
  // Beyond this number of streamed responses, clients get the status 503.
  std::size_t streams = 256;
  std::uint32_t header = 16 << 10;
  std::uint64_t body = 1 << 20;
  // The timeout until a request begins. If unset, `request` includes that time.
  std::optional<std::chrono::milliseconds> idle = {};
  // The time for a client to send a request.
  std::chrono::milliseconds request = std::chrono::seconds(60);
  // The time for a client to take a whole response.
  std::chrono::milliseconds response = std::chrono::seconds(30);
  // The timeout for a client to take one piece of a streamed response. If unset, there is none.
  std::optional<std::chrono::milliseconds> piece = std::chrono::seconds(30);
};

// All functions run on the server's thread and must not block. An exception from one of them ends
// only the connection of that request.
struct ServerOptions {
  std::string name;           // of the thread
  std::string log_name = {};  // the listener's name in the log; if empty, `name` is used
  std::function<void(std::shared_ptr<Exchange>)> handler = {};
  // If set, the router sees each request before the body is read. It must call `go` once, now or
  // later, on any thread. Until then `head` stays valid, and the router may change it for the
  // handler.
  std::function<void(ServerRequest& head, std::function<void(Route)> go)> router = {};
  // Builds the server's own error responses, such as 413. If unset, they are plain text.
  std::function<Response(int status, const std::string& message)> error_response = {};
  Limits limits = {};
  Logger logger = {};
};

// A client whose TLS handshake has succeeded.
struct TlsClient {
  std::string address;      // "ip:port"
  std::string certificate;  // the client's certificate as PEM; empty if it has shown none
  bool certified = false;   // ServerTls::authority has signed the certificate
  // Closes the connection, also after it has been taken over. [any]
  std::function<void()> disconnect;
};

// The strings are paths of PEM files. TLS is off unless `certificate`, `credentials` or
// `require_client_certificate` is set. The functions run on the server's thread.
struct ServerTls {
  std::string certificate;
  std::string key;
  // The CA of client certificates. If it is empty, clients are not asked for a certificate.
  std::string authority;
  // Refuses clients without a certificate. Sessions are then never resumed, so that each connection
  // shows a certificate that is valid now.
  bool require_client_certificate = false;
  // If set, this is called at each handshake, and its result replaces `certificate` and `key`. An
  // error refuses the client.
  std::function<Result<std::shared_ptr<const Credentials>>()> credentials = {};
  // Decides whether to accept a client certificate, given as PEM, that `authority` has not signed.
  // If this is set, clients are asked for a certificate even without an `authority`.
  std::function<bool(const std::string& certificate)> also_trusts = {};
  // Makes ServerRequest::identity. The connection keeps it, also after it has been taken over.
  std::function<std::shared_ptr<const ClientIdentity>(const TlsClient&)> identify = {};
};

class Server {
 public:
  Server(Runtime& runtime, ServerOptions options);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Takes over a listening unix socket, all of whose clients have this identity. [any]
  void Listen(int fd, std::shared_ptr<const ClientIdentity> identity = nullptr);
  // `address` is "host:port", with port 0 for a free one. Returns "ip:port". Errors name the
  // address or the file that is wrong. [blocking] if the host is a name, otherwise [any]
  Result<std::string> Listen(const std::string& address, const ServerTls& tls = {});
  // Closes the listeners, and the connections that wait for a further request. That takes effect
  // before any response that is given after this call, and each such response ends its connection.
  // [any]
  void StopAccepting();
  // Closes everything, also the connections that were taken over. No handler runs afterwards. It
  // waits until every Exchange has been dropped. [blocking]
  void Stop();

 private:
  class Core;

  const std::shared_ptr<Core> core_;
  const std::unique_ptr<Loop> loop_;
  bool stopped_ = false;
};

}  // namespace swarm::http
