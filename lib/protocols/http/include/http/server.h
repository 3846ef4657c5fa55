// The HTTP server. One thread serves all clients and waits for none of them. Requests come whole;
// responses go whole, or in pieces for as long as the client listens.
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

// One request under way. Dropping it without a response closes the connection.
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
  // Closes the connection after the pieces so far, so that the client sees that the response is not
  // whole. The function of OnGone runs.
  virtual void Abort() = 0;
  // Runs `fn` once if the client leaves before the end of a streamed response.
  virtual void OnGone(Function<void()> fn) = 0;
  // Like Begin, but after the head both sides send plain bytes. A client that ends its side has not
  // gone, and still gets the pieces.
  virtual void BeginDuplex(Response head) = 0;
  // Returns the next bytes of the client, or none at their end: after BeginDuplex those behind the
  // request, and with Route::stream_body those of the body. One Read at a time. It has no time
  // limit.
  virtual void Read(Function<void(Result<std::string>)> done) = 0;
};

struct HandOver;  // see http/stream.h

// Says what becomes of a request whose head has come. If neither member is set, the server reads
// the body and calls its handler.
struct Route {
  // Is sent at once. The connection is then closed, because the body may follow.
  std::optional<Response> refusal = {};
  // Gets the connection, on the server's thread. The limits of the server no longer apply to it.
  std::function<void(HandOver)> take_over = {};
  // The handler is called at once. It reads the body, of any size, with Exchange::Read, and then
  // calls Reply. The connection ends with that response.
  bool stream_body = false;
};

struct Limits {
  // At this number, a further client replaces the oldest connection of the host that has the most.
  // Clients of streamed responses do not count, so begin one only for a client that you know.
  std::size_t clients = 256;
  // Whether a client stops counting as soon as the head of its request has come. This is for
  // servers that only trusted clients can reach.
  bool count_only_idle_clients = false;
  // A further streamed response is replaced by the status 503.
  std::size_t streams = 256;
  std::uint32_t header = 16 << 10;
  std::uint64_t body = 1 << 20;
  // The time until a request begins. Without it, `request` includes that time.
  std::optional<std::chrono::milliseconds> idle = {};
  // The time for a client to send a request.
  std::chrono::milliseconds request = std::chrono::seconds(60);
  // The time for a client to take a whole response.
  std::chrono::milliseconds response = std::chrono::seconds(30);
  // The time for a client to take one piece of a streamed response. Without it, there is no limit.
  std::optional<std::chrono::milliseconds> piece = std::chrono::seconds(30);
};

// All functions run on the server's thread and must not block. An exception from one of them ends
// only the connection of that request.
struct ServerOptions {
  std::string name;           // of the thread
  std::string log_name = {};  // of the listener in the log; empty: `name`
  std::function<void(std::shared_ptr<Exchange>)> handler = {};
  // If set, it sees each request before the body is read, and calls `go` once, now or later, on any
  // thread. Until then `head` stays valid, and the router may change it for the handler.
  std::function<void(ServerRequest& head, std::function<void(Route)> go)> router = {};
  // Makes the server's own refusals, such as 413. Without it, they are plain text.
  std::function<Response(int status, const std::string& message)> error_response = {};
  Limits limits = {};
  Logger logger = {};
};

// A client whose TLS handshake has succeeded.
struct TlsClient {
  std::string address;      // "ip:port"
  std::string certificate;  // its own, as PEM; empty if it has shown none
  bool certified = false;   // ServerTls::authority has signed that
  // Closes the connection, also after it has been taken over. [any]
  std::function<void()> disconnect;
};

// The texts name PEM files. Without a certificate, `credentials` and `require_client_certificate`,
// there is no TLS. The functions run on the server's thread.
struct ServerTls {
  std::string certificate;
  std::string key;
  // Signs the certificates of clients. If it is empty, none is asked for.
  std::string authority;
  // Refuses clients without a certificate. Sessions are then never resumed, so that each connection
  // shows a certificate that is valid now.
  bool require_client_certificate = false;
  // Replaces `certificate` and `key`, and is asked at each handshake. An error refuses the client.
  std::function<Result<std::shared_ptr<const Credentials>>()> credentials = {};
  // Decides about a client's certificate, as PEM, that `authority` does not vouch for. With it,
  // clients are asked for a certificate also if there is no `authority`.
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
  // Closes the listeners and the connections that wait for a further request, before any response
  // that is given after this call. Those responses end their connections. [any]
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
