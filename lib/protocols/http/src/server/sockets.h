// The server's thread with its sockets, TLS and timers. Only sockets.cpp knows Asio.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "http/server.h"
#include "http/stream.h"

namespace swarm::http {

// A connection that a listener has accepted. Threading: [io].
class AcceptedStream : public Stream {
 public:
  // The error is Cancelled if the stream was closed, and Aborted if the client left without sending
  // data.
  virtual void Handshake(Function<void(const Status&)> done) = 0;
  // Returns whether the client has shown a certificate that the listener's CA has signed.
  virtual bool certified() = 0;
  // Returns the client's certificate as PEM, or nothing.
  virtual std::string Certificate() = 0;
  // Like Finish, but always waits briefly for the client to close its side. Finish waits only if
  // the client has a certificate.
  virtual void Linger() = 0;

  std::string address;  // as in ServerRequest
  std::shared_ptr<const ClientIdentity> identity;
};

// Threading: [io], unless a function says otherwise.
class Sockets : public IoThread {
 public:
  struct Listener {
    // `host` is the client's IP address, or "local".
    std::function<void(std::shared_ptr<AcceptedStream> client, std::string host)> accepted;
    // Reports a failed accept. The listener retries after a pause.
    std::function<void(const std::string& why)> failed;
  };

  static std::shared_ptr<Sockets> Make();

  // Serves on the calling thread until CloseAll has been called and no work is left. An exception
  // from a callback passes through; Run can then be called again.
  virtual void Run() = 0;
  // [any]
  virtual void Post(Function<void()> fn) = 0;
  // Run does not return while the result exists. The result may be destroyed on any thread.
  virtual std::shared_ptr<void> KeepRunning() = 0;
  // [any] See Server::Listen.
  virtual void Listen(int fd, Listener listener) = 0;
  virtual Result<std::string> Listen(const std::string& address, const ServerTls& tls,
                                     Listener listener) = 0;
  virtual void CloseListeners() = 0;
  // Closes all listeners and streams, also those that are opened later.
  virtual void CloseAll() = 0;
};

inline bool UsesTls(const ServerTls& tls) {
  return !tls.certificate.empty() || tls.credentials || tls.require_client_certificate;
}

}  // namespace swarm::http
