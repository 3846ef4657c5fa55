#include "http-server/server.h"

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "base/connection_limit.h"
#include "connection.h"

namespace swarm::http_server {
namespace {

using asio::ip::tcp;

constexpr auto kAcceptAgain = std::chrono::milliseconds(100);

Status Wrong(const char* what, const std::string& file, const error_code& why) {
  return {Code::kInvalidArgument,
          "cannot use the " + std::string(what) + " in \"" + file + "\": " + why.message()};
}

// Null: no TLS.
Result<std::shared_ptr<asio::ssl::context>> MakeTls(const TlsFiles& files) {
  if (files.certificate.empty()) return std::shared_ptr<asio::ssl::context>();
  auto tls = std::make_shared<asio::ssl::context>(asio::ssl::context::tls_server);
  SSL_CTX_set_min_proto_version(tls->native_handle(), TLS1_2_VERSION);
  // Clients that come back may take up their session, which belongs to this server alone.
  static constexpr unsigned char kSessions[] = "swarm";
  SSL_CTX_set_session_id_context(tls->native_handle(), kSessions, sizeof kSessions - 1);
  error_code error;
  tls->use_certificate_chain_file(files.certificate, error);
  if (error) return Wrong("certificate", files.certificate, error);
  tls->use_private_key_file(files.key, asio::ssl::context::pem, error);
  if (error) return Wrong("key", files.key, error);
  if (files.authority.empty()) return tls;
  tls->load_verify_file(files.authority, error);
  if (error) return Wrong("authority", files.authority, error);
  SSL_CTX_set_client_CA_list(tls->native_handle(),
                             SSL_load_client_CA_file(files.authority.c_str()));
  tls->set_verify_mode(asio::ssl::verify_peer);
  return tls;
}

// Names of this machine are good too, such as "localhost:80" and ":80".
Result<tcp::endpoint> Resolve(asio::io_context& io, const std::string& address) {
  const std::size_t colon = address.rfind(':');
  std::string host = address.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const std::string port = colon == address.npos ? "" : address.substr(colon + 1);
  error_code error;
  const auto found =
      tcp::resolver(io).resolve(host.empty() ? "0.0.0.0" : host, port,
                                tcp::resolver::passive | tcp::resolver::numeric_service, error);
  if (!port.empty() && !error && !found.empty()) return found.begin()->endpoint();
  return Status(Code::kInvalidArgument, "cannot listen on \"" + address +
                                            "\": it is no address of this machine and a port" +
                                            (error ? " (" + error.message() + ")" : ""));
}

}  // namespace

// Lives on the thread that runs `io`; others post to it.
class Server::Core final : public Reception, public std::enable_shared_from_this<Core> {
 public:
  Core(const std::string& name, const Clock& clock, Handler handler, Limits limits, Logger logger)
      : Reception(limits),
        handler_(std::move(handler)),
        limit_(name, limits.clients, clock, std::move(logger)) {}

  void Receive(const std::shared_ptr<Client>& client, Request request) override;
  bool AddStream(Client* client) override;
  void OnHandshakeFailed(Client* client, const std::string& why) override {
    limit_.LogRefusal(clients_[client].host, "the TLS handshake failed: " + why);
  }
  void Forget(Client* client) override {
    clients_.erase(client);
    streams_.erase(client);
  }

  void Accept(const std::shared_ptr<tcp::acceptor>& acceptor,
              const std::shared_ptr<asio::ssl::context>& tls) {
    if (closed_) return;
    acceptors_.push_back(acceptor);
    AcceptNext(acceptor, tls);
  }
  void Close();

  asio::io_context io{1};

 private:
  class ExchangeOf;
  struct Peer {
    std::string host;
    base::ConnectionLimit::Ticket ticket;
  };

  void AcceptNext(const std::shared_ptr<tcp::acceptor>& acceptor,
                  const std::shared_ptr<asio::ssl::context>& tls);
  void Serve(tcp::socket socket, const std::shared_ptr<asio::ssl::context>& tls);

  const Handler handler_;
  asio::executor_work_guard<asio::io_context::executor_type> work_{io.get_executor()};
  std::vector<std::shared_ptr<tcp::acceptor>> acceptors_;
  base::ConnectionLimit limit_;
  std::unordered_map<Client*, Peer> clients_;
  std::unordered_set<Client*> streams_;  // of these
  bool closed_ = false;
};

// What handlers hold; carries everything to the server's thread.
class Server::Core::ExchangeOf final : public Exchange {
 public:
  ExchangeOf(std::shared_ptr<Core> core, std::shared_ptr<Client> client, Request request)
      : core_(std::move(core)), client_(std::move(client)), request_(std::move(request)) {}
  // The client is destroyed on its own thread.
  ~ExchangeOf() override {
    asio::post(core_->io, [client = std::move(client_), answered = answered_.load()] {
      if (!answered) client->Close();
    });
  }

  const Request& request() const override { return request_; }
  void Reply(Answer answer) override {
    answered_ = true;
    Post([answer = std::move(answer)](Client& c) mutable { c.Reply(std::move(answer)); });
  }
  void Begin(Answer answer) override {
    answered_ = true;
    Post([answer = std::move(answer)](Client& c) { c.Begin(answer); });
  }
  void Write(std::string piece, Function<void(bool)> done) override {
    Post([piece = std::move(piece), done = std::move(done)](Client& c) mutable {
      c.Write(std::move(piece), std::move(done));
    });
  }
  void End() override {
    Post([](Client& c) { c.End(); });
  }
  void OnGone(Function<void()> fn) override {
    Post([fn = std::move(fn)](Client& c) mutable { c.OnGone(std::move(fn)); });
  }

 private:
  void Post(Function<void(Client&)> fn) {
    // Asio copies handlers.
    auto shared = std::make_shared<Function<void(Client&)>>(std::move(fn));
    asio::post(core_->io, [client = client_, shared] { (*shared)(*client); });
  }

  const std::shared_ptr<Core> core_;
  // The thread goes on until the last exchange is gone.
  const asio::executor_work_guard<asio::io_context::executor_type> work_{core_->io.get_executor()};
  std::shared_ptr<Client> client_;
  const Request request_;
  std::atomic<bool> answered_ = false;
};

void Server::Core::Receive(const std::shared_ptr<Client>& client, Request request) {
  if (closed_) return client->Close();
  handler_(std::make_shared<ExchangeOf>(shared_from_this(), client, std::move(request)));
}

bool Server::Core::AddStream(Client* client) {
  Peer& peer = clients_[client];
  if (streams_.size() >= limits.streams) {
    limit_.LogRefusal(peer.host,
                      "the limit of " + std::to_string(limits.streams) + " streams is reached");
    return false;
  }
  streams_.insert(client);
  peer.ticket.reset();
  return true;
}

void Server::Core::AcceptNext(const std::shared_ptr<tcp::acceptor>& acceptor,
                              const std::shared_ptr<asio::ssl::context>& tls) {
  acceptor->async_accept(
      [self = shared_from_this(), acceptor, tls](error_code error, tcp::socket socket) {
        if (self->closed_) return;
        if (!error) {
          self->Serve(std::move(socket), tls);
          return self->AcceptNext(acceptor, tls);
        }
        // Too many open files, for example: it passes.
        self->limit_.LogAcceptFailure(error.message());
        auto timer = std::make_shared<asio::steady_timer>(self->io, kAcceptAgain);
        timer->async_wait([self, acceptor, tls, timer](error_code) {
          if (!self->closed_) self->AcceptNext(acceptor, tls);
        });
      });
}

void Server::Core::Serve(tcp::socket socket, const std::shared_ptr<asio::ssl::context>& tls) {
  error_code gone;
  const std::string host = socket.remote_endpoint(gone).address().to_string();
  if (gone) return;
  std::shared_ptr<Client> client;
  if (tls) {
    client = std::make_shared<Connection<beast::ssl_stream<beast::tcp_stream>>>(
        shared_from_this(), std::move(socket), *tls);
  } else {
    client = std::make_shared<Connection<beast::tcp_stream>>(shared_from_this(), std::move(socket));
  }
  auto ticket = limit_.Add(host, [open = client.get()] { open->Close(); });
  clients_[client.get()] = {host, std::move(ticket)};
  client->Start();
}

void Server::Core::Close() {
  closed_ = true;
  for (const auto& acceptor : std::exchange(acceptors_, {})) {
    error_code ignored;
    acceptor->close(ignored);
  }
  std::vector<std::shared_ptr<Client>> open;
  open.reserve(clients_.size());
  for (const auto& [client, peer] : clients_) open.push_back(client->shared_from_this());
  for (const auto& client : open) client->Close();
  work_.reset();
}

Server::Server(Runtime& runtime, const std::string& name, Handler handler, Limits limits,
               Logger logger)
    : core_(std::make_shared<Core>(name, runtime.clock(), std::move(handler), limits,
                                   std::move(logger))),
      loop_(runtime.NewLoop(name, LoopKind::kThread)) {
  loop_->Post([core = core_] { core->io.run(); });
}

Server::~Server() { Stop(); }

Result<std::string> Server::Listen(const std::string& address, const TlsFiles& files) {
  SWARM_ASSIGN_OR_RETURN(const auto tls, MakeTls(files));
  SWARM_ASSIGN_OR_RETURN(const tcp::endpoint endpoint, Resolve(core_->io, address));
  auto acceptor = std::make_shared<tcp::acceptor>(core_->io);
  error_code error;
  acceptor->open(endpoint.protocol(), error);
  if (!error) acceptor->set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor->bind(endpoint, error);
  if (!error) acceptor->listen(asio::socket_base::max_listen_connections, error);
  if (error)
    return Status(Code::kUnavailable, "cannot listen on " + address + ": " + error.message());
  const tcp::endpoint bound = acceptor->local_endpoint(error);
  const std::string host = bound.address().to_string();
  asio::post(core_->io, [core = core_, acceptor, tls] { core->Accept(acceptor, tls); });
  return (bound.address().is_v6() ? "[" + host + "]" : host) + ":" + std::to_string(bound.port());
}

void Server::Stop() {
  // What is posted once the thread has ended would keep the core alive for ever.
  if (std::exchange(stopped_, true)) return;
  asio::post(core_->io, [core = core_] { core->Close(); });
  loop_->Stop();
}

}  // namespace swarm::http_server
