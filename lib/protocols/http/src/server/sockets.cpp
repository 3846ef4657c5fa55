#include "sockets.h"

#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <boost/asio/basic_socket_acceptor.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <chrono>
#include <cstring>
#include <list>
#include <unordered_set>
#include <utility>
#include <vector>

#include "base/host_port.h"
#include "swarm/network.h"

namespace swarm::http {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using Protocol = asio::generic::stream_protocol;
using Socket = asio::basic_stream_socket<Protocol, asio::io_context::executor_type>;
using Acceptor = asio::basic_socket_acceptor<Protocol, asio::io_context::executor_type>;
using TlsContext = std::shared_ptr<asio::ssl::context>;
using Done = Function<void(const Status&)>;
// A single handler type, because each further type would compile Asio's TLS code again.
using Handler = Function<void(error_code, std::size_t)>;

constexpr Duration kAcceptRetryDelay = std::chrono::milliseconds(100);
constexpr Duration kLinger = std::chrono::seconds(2);
// A stream's buffer starts small and grows with its traffic, because most streams are idle.
constexpr std::size_t kFirstBuffer = 4 << 10;
constexpr std::size_t kLargestBuffer = 64 << 10;

Status ToStatus(const error_code& error) {
  return error ? Status(Code::kUnavailable, error.message()) : Status::Ok();
}

using Bio = std::unique_ptr<BIO, decltype(&BIO_free)>;

Bio BioOf(const std::string& text) {
  return {BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_free};
}

std::string PemOf(X509* certificate) {
  const Bio out(BIO_new(BIO_s_mem()), BIO_free);
  if (certificate == nullptr || PEM_write_bio_X509(out.get(), certificate) != 1) return "";
  char* data = nullptr;
  const long size = BIO_get_mem_data(out.get(), &data);
  return {data, static_cast<std::size_t>(size)};
}

// OpenSSL calls the next two functions with the ServerTls as `settings`.
int UseCurrentCredentials(SSL* connection, void* settings) {
  const auto credentials = static_cast<const ServerTls*>(settings)->credentials();
  if (!credentials.ok()) return 0;
  const Bio chain = BioOf((*credentials)->certificate_pem);
  const Bio key_text = BioOf((*credentials)->key_pem);
  const auto next = [&chain] { return PEM_read_bio_X509(chain.get(), nullptr, nullptr, nullptr); };
  const std::unique_ptr<X509, decltype(&X509_free)> own(next(), X509_free);
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      PEM_read_bio_PrivateKey(key_text.get(), nullptr, nullptr, nullptr), EVP_PKEY_free);
  if (!own || !key || SSL_use_cert_and_key(connection, own.get(), key.get(), nullptr, 1) != 1) {
    return 0;
  }
  while (X509* issuer = next()) {
    SSL_add1_chain_cert(connection, issuer);
    X509_free(issuer);
  }
  ERR_clear_error();  // reading to the end of the PEM text has left an error
  return 1;
}

// Accepts a certificate that the CA has signed or that `also_trusts` accepts. In the second case
// the connection still records that the CA check failed, so certified() is false.
int VerifyClient(X509_STORE_CTX* chain, void* settings) {
  if (X509_verify_cert(chain) == 1) return 1;
  if (X509_STORE_CTX_get_error(chain) == X509_V_OK) return 0;
  const std::string certificate = PemOf(X509_STORE_CTX_get0_cert(chain));
  if (!static_cast<const ServerTls*>(settings)->also_trusts(certificate)) return 0;
  ERR_clear_error();
  return 1;
}

Result<TlsContext> MakeServerContext(const ServerTls& given) {
  if (!UsesTls(given)) return TlsContext();
  struct Owner {
    ServerTls settings;
    asio::ssl::context context{asio::ssl::context::tls_server};
  };
  const auto owner = std::make_shared<Owner>();
  ServerTls& files = owner->settings = given;
  TlsContext tls(owner, &owner->context);
  SSL_CTX* native = tls->native_handle();
  SSL_CTX_set_min_proto_version(native, TLS1_2_VERSION);
  // OpenSSL resumes sessions with client certificates only if a session ID context is set.
  static constexpr unsigned char kSessions[] = "swarm";
  SSL_CTX_set_session_id_context(native, kSessions, sizeof kSessions - 1);
  error_code error;
  const auto wrong = [&error](const std::string& what, const std::string& file) {
    return Status(Code::kInvalidArgument, what + " in \"" + file + "\": " + error.message());
  };
  if (files.credentials) {
    SSL_CTX_set_cert_cb(native, UseCurrentCredentials, &files);
  } else {
    tls->use_certificate_chain_file(files.certificate, error);
    if (error) return wrong("tls_certificate: cannot use the certificate", files.certificate);
    tls->use_private_key_file(files.key, asio::ssl::context::pem, error);
    if (error) return wrong("tls_key: cannot use the key", files.key);
  }
  if (files.also_trusts) {
    SSL_CTX_set_cert_verify_callback(native, VerifyClient, &files);
  } else if (files.authority.empty() && !files.require_client_certificate) {
    return tls;
  }
  if (!files.authority.empty() || !files.also_trusts) {
    tls->load_verify_file(files.authority, error);
    if (error) return wrong("tls_ca: cannot use the CA certificate", files.authority);
  }
  if (files.require_client_certificate) {
    tls->set_verify_mode(asio::ssl::verify_peer | asio::ssl::verify_fail_if_no_peer_cert);
    SSL_CTX_set_session_cache_mode(native, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_options(native, SSL_OP_NO_TICKET);
    SSL_CTX_set_num_tickets(native, 0);
  } else {
    tls->set_verify_mode(asio::ssl::verify_peer);
    // Name the CA in the handshake, so that a browser offers only certificates that this CA has
    // signed.
    if (!files.also_trusts) {
      SSL_CTX_set_client_CA_list(native, SSL_load_client_CA_file(files.authority.c_str()));
    }
  }
  return tls;
}

Result<TlsContext> MakeClientContext(const DialTarget::Tls& files) {
  auto tls = std::make_shared<asio::ssl::context>(asio::ssl::context::tls_client);
  SSL_CTX_set_min_proto_version(tls->native_handle(), TLS1_2_VERSION);
  error_code error;
  const auto wrong = [&error](const std::string& file) {
    return Status(Code::kUnavailable, "cannot use \"" + file + "\": " + error.message());
  };
  files.authorities.empty() ? tls->set_default_verify_paths(error)
                            : tls->load_verify_file(files.authorities, error);
  if (error) return wrong(files.authorities);
  tls->set_verify_mode(asio::ssl::verify_peer);
  if (files.certificate.empty()) return tls;
  tls->use_certificate_chain_file(files.certificate, error);
  if (error) return wrong(files.certificate);
  tls->use_private_key_file(files.key, asio::ssl::context::pem, error);
  if (error) return wrong(files.key);
  return tls;
}

class AsioTimer final : public Timer {
 public:
  AsioTimer(asio::io_context& io, Duration delay, Function<void()> fn)
      : timer_(io, delay), fn_(std::make_shared<Function<void()>>(std::move(fn))) {
    // Asio cannot cancel a timer that has already expired, so the handler checks that this object
    // still exists.
    timer_.async_wait([weak = std::weak_ptr(fn_)](error_code) {
      if (const auto due = weak.lock()) (*due)();
    });
  }

 private:
  asio::steady_timer timer_;
  const std::shared_ptr<Function<void()>> fn_;
};

class SocketStream;
using OpenStreams = std::unordered_set<SocketStream*>;

class SocketStream final : public AcceptedStream,
                           public std::enable_shared_from_this<SocketStream> {
 public:
  SocketStream(Socket socket, OpenStreams& open) : socket_(std::move(socket)), open_(open) {
    open_.insert(this);
  }
  ~SocketStream() override { open_.erase(this); }

  void UseTls(TlsContext context) {
    context_ = std::move(context);
    tls_.emplace(socket_, *context_);
  }

  void Handshake(Done done) override {
    RunHandshake(asio::ssl::stream_base::server,
                 [this, done = std::move(done)](error_code error, std::size_t) mutable {
                   if (closed_)
                     return done({Code::kCancelled, "it did not finish its TLS handshake"});
                   if (!error) return done({});
                   if (error == asio::ssl::error::stream_truncated)
                     return done({Code::kAborted, "it left"});
                   const long verified = SSL_get_verify_result(tls_->native_handle());
                   done({Code::kUnauthenticated,
                         verified == X509_V_OK ? "the TLS handshake failed: " + error.message()
                                               : std::string("its certificate is refused: ") +
                                                     X509_verify_cert_error_string(verified)});
                 });
  }

  bool certified() override {
    return PeerCertificate() != nullptr &&
           SSL_get_verify_result(tls_->native_handle()) == X509_V_OK;
  }

  std::string Certificate() override { return PemOf(PeerCertificate()); }

  void Dial(const DialTarget& target, Done done) {
    if (!target.socket.empty()) {
      return Connect({asio::local::stream_protocol::endpoint(target.socket)}, std::move(done));
    }
    Done connected = [this, target, done = std::move(done)](const Status& status) mutable {
      if (!status.ok()) return done(status);
      error_code ignored;
      socket_.set_option(tcp::no_delay(true), ignored);
      socket_.set_option(asio::socket_base::keep_alive(true), ignored);
      target.tls ? StartClientTls(target, std::move(done)) : done(status);
    };
    // Skip the resolver for an IP address, because Asio resolves one name at a time.
    error_code is_name;
    const auto ip = asio::ip::make_address(target.host, is_name);
    if (!is_name) return Connect({tcp::endpoint(ip, target.port)}, std::move(connected));
    resolver_.emplace(socket_.get_executor());
    resolver_->async_resolve(target.host, std::to_string(target.port),
                             [self = shared_from_this(), connected = std::move(connected)](
                                 error_code error, const tcp::resolver::results_type& all) mutable {
                               if (error) return connected(ToStatus(error));
                               std::list<Protocol::endpoint> endpoints;
                               for (const auto& one : all) endpoints.emplace_back(one.endpoint());
                               self->Connect(std::move(endpoints), std::move(connected));
                             });
  }

  void Read(Function<void(const Result<std::string_view>&)> done) override {
    if (filled_) buffer_.resize(std::clamp(buffer_.size() * 2, kFirstBuffer, kLargestBuffer));
    reading_ = true;
    Handler read = [self = shared_from_this(), done = std::move(done)](error_code error,
                                                                       std::size_t size) mutable {
      self->reading_ = false;
      self->filled_ = size == self->buffer_.size();
      const bool usable = !self->closed_ && !self->linger_;
      if (self->linger_) error ? self->Close() : self->Drain();
      const bool end = error == asio::error::eof || error == asio::ssl::error::stream_truncated;
      if (!usable) error = asio::error::operation_aborted;
      if (!usable || (error && !end)) return done(ToStatus(error));
      done(std::string_view(self->buffer_.data(), size));
    };
    tls_ ? tls_->async_read_some(asio::buffer(buffer_), std::move(read))
         : socket_.async_read_some(asio::buffer(buffer_), std::move(read));
  }

  void Write(std::string bytes, Done done) override {
    Send(std::move(bytes), std::move(done), tls_.has_value());
  }

  void EndWriting() override {
    if (closed_ || std::exchange(ended_, true)) return;
    error_code ignored;
    if (!tls_) return static_cast<void>(socket_.shutdown(Socket::shutdown_send, ignored));
    // Send close_notify by hand. Asio's shutdown would wait for the peer's close_notify, and drop
    // the data that precedes it.
    BIO* notice = BIO_new(BIO_s_mem());
    SSL_set0_wbio(tls_->native_handle(), notice);
    SSL_shutdown(tls_->native_handle());
    char* data = nullptr;
    const long size = BIO_get_mem_data(notice, &data);
    Send({data, static_cast<std::size_t>(std::max(size, 0L))}, [](const Status&) {}, false);
  }

  // Lingering waits briefly for the peer to close its side. Without it, TCP resets a connection
  // that has unread bytes, and the peer may lose the end of what was written. Linger only for peers
  // with a certificate, because a lingering connection counts towards no limit.
  void Finish() override {
    if (!linger_) PeerCertificate() != nullptr ? Linger() : Close();
  }

  void Linger() override {
    if (closed_ || linger_) return;
    EndWriting();
    linger_.emplace(socket_.get_executor().context(), kLinger, [this] { Close(); });
    if (!reading_) Drain();
  }

  void Close() override {
    closed_ = true;
    linger_.reset();
    if (resolver_) resolver_->cancel();
    error_code ignored;
    socket_.close(ignored);
  }

 private:
  X509* PeerCertificate() {
    return tls_ ? SSL_get0_peer_certificate(tls_->native_handle()) : nullptr;
  }

  // Tries the endpoints in turn.
  void Connect(std::list<Protocol::endpoint> endpoints, Done done) {
    auto self = shared_from_this();
    if (closed_ || endpoints.empty()) {
      return asio::post(socket_.get_executor(), [self, done = std::move(done)]() mutable {
        done(ToStatus(asio::error::operation_aborted));
      });
    }
    const Protocol::endpoint first = endpoints.front();
    endpoints.pop_front();
    error_code ignored;
    socket_.close(ignored);
    socket_.async_connect(first, [self, endpoints = std::move(endpoints),
                                  done = std::move(done)](error_code error) mutable {
      if (self->closed_) error = asio::error::operation_aborted;
      if (!error || endpoints.empty()) return done(ToStatus(error));
      self->Connect(std::move(endpoints), std::move(done));
    });
  }

  void StartClientTls(const DialTarget& target, Done done) {
    auto context = MakeClientContext(*target.tls);
    if (!context.ok()) return done(context.status());
    UseTls(*std::move(context));
    const std::string& name =
        target.tls->server_name.empty() ? target.host : target.tls->server_name;
    tls_->set_verify_callback(asio::ssl::host_name_verification(name));
    error_code is_name;
    asio::ip::make_address(name, is_name);
    if (is_name) SSL_set_tlsext_host_name(tls_->native_handle(), name.c_str());
    RunHandshake(
        asio::ssl::stream_base::client,
        [done = std::move(done)](error_code error, std::size_t) mutable { done(ToStatus(error)); });
  }

  void RunHandshake(asio::ssl::stream_base::handshake_type side, Handler done) {
    tls_->async_handshake(side, [self = shared_from_this(), done = std::move(done)](
                                    error_code error) mutable { done(error, 0); });
  }

  void Send(std::string bytes, Done done, bool encrypt) {
    sending_ = std::move(bytes);
    Handler sent = [self = shared_from_this(), done = std::move(done)](error_code error,
                                                                       std::size_t) mutable {
      std::string().swap(self->sending_);
      done(ToStatus(self->closed_ ? error_code(asio::error::operation_aborted) : error));
    };
    encrypt ? asio::async_write(*tls_, asio::buffer(sending_), std::move(sent))
            : asio::async_write(socket_, asio::buffer(sending_), std::move(sent));
  }

  void Drain() {
    Read([](const Result<std::string_view>&) {});
  }

  Socket socket_;
  OpenStreams& open_;
  TlsContext context_;
  std::optional<asio::ssl::stream<Socket&>> tls_;
  std::optional<tcp::resolver> resolver_;
  std::optional<AsioTimer> linger_;  // set by Linger
  std::string buffer_;
  std::string sending_;
  bool filled_ = true;  // the last read has used the whole buffer
  bool reading_ = false;
  bool ended_ = false;
  bool closed_ = false;
};

class AsioSockets final : public Sockets {
 public:
  void Run() override { io_.run(); }
  void Post(Function<void()> fn) override { asio::post(io_, std::move(fn)); }
  std::shared_ptr<void> KeepRunning() override {
    return std::make_shared<Work>(io_.get_executor());
  }
  std::unique_ptr<Timer> After(Duration delay, Function<void()> fn) override {
    return std::make_unique<AsioTimer>(io_, delay, std::move(fn));
  }

  std::shared_ptr<Stream> Dial(const DialTarget& target, Done done) override {
    auto stream = std::make_shared<SocketStream>(Socket(io_.get_executor()), streams_);
    if (closed_) stream->Close();
    stream->Dial(target, std::move(done));
    return stream;
  }

  void Listen(int fd, Listener listener) override {
    Begin(Acceptor(io_.get_executor(), Protocol(AF_UNIX, 0), fd), nullptr, std::move(listener));
  }

  Result<std::string> Listen(const std::string& address, const ServerTls& files,
                             Listener listener) override {
    SWARM_ASSIGN_OR_RETURN(TlsContext tls, MakeServerContext(files));
    SWARM_ASSIGN_OR_RETURN(const Protocol::endpoint endpoint, Resolve(address));
    Acceptor acceptor(io_.get_executor());
    error_code error;
    acceptor.open(endpoint.protocol(), error);
    if (!error) acceptor.set_option(Acceptor::reuse_address(true), error);
    if (!error) acceptor.bind(endpoint, error);
    if (!error) acceptor.listen(Acceptor::max_listen_connections, error);
    if (error) {
      return Status(Code::kUnavailable, "cannot listen on " + address + ": " + error.message());
    }
    const tcp::endpoint bound = AsTcp(acceptor.local_endpoint(error));
    Begin(std::move(acceptor), std::move(tls), std::move(listener));
    return base::HostPort{bound.address().to_string(), std::to_string(bound.port())}.ToString();
  }

  void CloseListeners() override {
    error_code ignored;
    for (const auto& listening : std::exchange(listeners_, {})) {
      listening->acceptor.close(ignored);
      listening->pause.reset();
    }
  }

  void CloseAll() override {
    closed_ = true;
    CloseListeners();
    for (SocketStream* stream : streams_) stream->Close();
    work_.reset();
  }

 private:
  using Work = asio::executor_work_guard<asio::io_context::executor_type>;
  struct Listening {
    Acceptor acceptor;
    TlsContext tls;
    Listener listener;
    Protocol::endpoint peer = {};
    std::unique_ptr<Timer> pause = {};
  };

  static tcp::endpoint AsTcp(const Protocol::endpoint& endpoint) {
    tcp::endpoint out;
    std::memcpy(out.data(), endpoint.data(), std::min(endpoint.size(), out.capacity()));
    return out;
  }

  // Also accepts names of this machine, such as "localhost:80" and ":80".
  Result<Protocol::endpoint> Resolve(const std::string& address) {
    const auto [host, port] = base::HostPort::Split(address);
    error_code error;
    const auto found =
        tcp::resolver(io_).resolve(host.empty() ? "0.0.0.0" : host, port,
                                   tcp::resolver::passive | tcp::resolver::numeric_service, error);
    if (!port.empty() && !error && !found.empty()) {
      return Protocol::endpoint(found.begin()->endpoint());
    }
    return Status(Code::kInvalidArgument,
                  "cannot listen on \"" + address +
                      "\": it must be an address of this machine with a port" +
                      (error ? " (" + error.message() + ")" : ""));
  }

  void Begin(Acceptor acceptor, TlsContext tls, Listener listener) {
    Post([this, listening = std::make_shared<Listening>(
                    Listening{std::move(acceptor), std::move(tls), std::move(listener)})] {
      if (closed_) return;
      listeners_.push_back(listening);
      Accept(listening);
    });
  }

  void Accept(const std::shared_ptr<Listening>& at) {
    at->acceptor.async_accept(at->peer, [this, at](error_code error, Socket socket) {
      if (closed_ || (error && !at->acceptor.is_open())) return;
      if (error) {
        // The error is temporary, such as too many open files.
        at->pause = After(kAcceptRetryDelay, [this, at] { Accept(at); });
        return at->listener.failed(error.message());
      }
      const bool local = at->peer.protocol().family() == AF_UNIX;
      std::string host = local ? "local" : AsTcp(at->peer).address().to_string();
      std::string address =
          local ? "@" : base::HostPort{host, std::to_string(AsTcp(at->peer).port())}.ToString();
      Accept(at);
      if (!local) socket.set_option(tcp::no_delay(true), error);
      auto client = std::make_shared<SocketStream>(std::move(socket), streams_);
      client->address = std::move(address);
      if (at->tls) client->UseTls(at->tls);
      at->listener.accepted(std::move(client), std::move(host));
    });
  }

  OpenStreams streams_;  // outlives io_, whose handlers hold streams
  asio::io_context io_{1};
  Work work_{io_.get_executor()};
  std::vector<std::shared_ptr<Listening>> listeners_;
  bool closed_ = false;
};

}  // namespace

std::shared_ptr<Sockets> Sockets::Make() { return std::make_shared<AsioSockets>(); }

}  // namespace swarm::http
