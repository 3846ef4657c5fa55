#include "http/server.h"

#include <exception>
#include <utility>

#include "connection.h"

namespace swarm::http {

class Server::Core : public ServerState {
 public:
  using ServerState::ServerState;

  void Run() const {
    // An exception ends the request whose callback threw it, and no other.
    for (;;) {
      try {
        return sockets->Run();
      } catch (const std::exception& exception) {
        options.logger.Error("a request failed",
                             {{"listener", options.log_name}, {"error", exception.what()}});
      }
    }
  }

  Sockets::Listener ListenerFor(const ServerTls& tls,
                                std::shared_ptr<const ClientIdentity> identity = nullptr) {
    base::ConnectionLimit& limit = tls.require_client_certificate ? handshakes : clients;
    return {[this, tls, identity](std::shared_ptr<AcceptedStream> client, std::string host) {
              client->identity = identity;
              std::make_shared<Connection>(*this, std::move(client), std::move(host))->Start(tls);
            },
            [&limit](const std::string& why) { limit.LogAcceptFailure(why); }};
  }

  void StopAccepting() {
    accepting = false;
    sockets->CloseListeners();
    for (const auto& connection : std::unordered_set(connections)) connection->CloseIfIdle();
  }

  void Close() {
    sockets->CloseAll();
    for (const auto& connection : std::exchange(connections, {})) connection->Close();
  }
};

Server::Server(Runtime& runtime, ServerOptions options)
    : core_(std::make_shared<Core>(std::move(options), runtime.clock())),
      loop_(runtime.NewLoop(core_->options.name, LoopKind::kThread)) {
  loop_->Post([this] { core_->Run(); });
}

Server::~Server() { Stop(); }

void Server::Listen(int fd, std::shared_ptr<const ClientIdentity> identity) {
  core_->sockets->Listen(fd, core_->ListenerFor({}, std::move(identity)));
}

Result<std::string> Server::Listen(const std::string& address, const ServerTls& tls) {
  return core_->sockets->Listen(address, tls, core_->ListenerFor(tls));
}

void Server::StopAccepting() {
  core_->sockets->Post([this] { core_->StopAccepting(); });
}

void Server::Stop() {
  if (std::exchange(stopped_, true)) return;
  core_->sockets->Post([this] { core_->Close(); });
  loop_->Stop();
}

}  // namespace swarm::http
