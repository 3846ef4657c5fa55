#include "tls_door.h"

#include <boost/asio/local/connect_pair.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/ssl/ssl_stream.hpp>
#include <charconv>
#include <chrono>
#include <utility>

namespace swarm::dockerapi {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using Secure = boost::beast::ssl_stream<tcp::socket>;

constexpr auto kHandshakeTime = std::chrono::seconds(10);
constexpr auto kFarewellTime = std::chrono::seconds(2);
constexpr auto kAcceptPause = std::chrono::milliseconds(100);
constexpr std::size_t kMostHandshakes = 512;

// Unless the timer is cancelled before.
template <class Time, class Close>
std::shared_ptr<asio::steady_timer> CloseAfter(asio::io_context& io, Time time, Close close) {
  auto timer = std::make_shared<asio::steady_timer>(io, time);
  timer->async_wait([close = std::move(close)](error_code cancelled) {
    if (!cancelled) close();
  });
  return timer;
}

Result<tcp::endpoint> ParseEndpoint(const std::string& text) {
  const std::size_t colon = text.rfind(':');
  std::uint16_t port = 0;
  const char* end = text.data() + text.size();
  const bool numbered =
      colon != text.npos && std::from_chars(text.data() + colon + 1, end, port).ptr == end;
  std::string host = text.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  error_code error;
  const auto address = asio::ip::make_address(host, error);
  if (!numbered || port == 0 || error) {
    return Status(Code::kInvalidArgument,
                  "listen: \"" + text + "\" is not an IP address and a port, as 0.0.0.0:2376");
  }
  return tcp::endpoint(address, port);
}

Status Wrong(const char* setting, const std::string& file, const error_code& why) {
  return {Code::kInvalidArgument,
          std::string(setting) + ": cannot use \"" + file + "\": " + why.message()};
}

std::string WhyRefused(Secure& client, const error_code& error) {
  if (error == asio::error::operation_aborted) return "it did not finish its TLS handshake";
  const long verified = SSL_get_verify_result(client.native_handle());
  if (verified == X509_V_OK) return "the TLS handshake failed: " + error.message();
  return std::string("its certificate is refused: ") + X509_verify_cert_error_string(verified);
}

}  // namespace

TlsDoor::TlsDoor(asio::io_context& io, asio::ssl::context context, const Clock& clock,
                 Logger logger)
    : io_(io),
      context_(std::move(context)),
      acceptor_(io),
      handshakes_("Docker's API over TLS", kMostHandshakes, clock, std::move(logger)) {}

Result<std::shared_ptr<TlsDoor>> TlsDoor::Open(asio::io_context& io, const std::string& address,
                                               const TlsFiles& files, const Clock& clock,
                                               Logger logger) {
  SWARM_ASSIGN_OR_RETURN(const tcp::endpoint endpoint, ParseEndpoint(address));
  asio::ssl::context context(asio::ssl::context::tls_server);
  error_code error;
  SSL_CTX_set_min_proto_version(context.native_handle(), TLS1_2_VERSION);
  // No session is offered for resumption, so each connection shows a certificate that is valid now.
  SSL_CTX_set_session_cache_mode(context.native_handle(), SSL_SESS_CACHE_OFF);
  SSL_CTX_set_options(context.native_handle(), SSL_OP_NO_TICKET);
  SSL_CTX_set_num_tickets(context.native_handle(), 0);
  context.use_certificate_chain_file(files.certificate, error);
  if (error) return Wrong("tls_certificate", files.certificate, error);
  context.use_private_key_file(files.key, asio::ssl::context::pem, error);
  if (error) return Wrong("tls_key", files.key, error);
  context.load_verify_file(files.authority, error);
  if (error) return Wrong("tls_ca", files.authority, error);
  context.set_verify_mode(asio::ssl::verify_peer | asio::ssl::verify_fail_if_no_peer_cert);
  auto door = std::make_shared<TlsDoor>(io, std::move(context), clock, std::move(logger));
  door->acceptor_.open(endpoint.protocol(), error);
  if (!error) door->acceptor_.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) door->acceptor_.bind(endpoint, error);
  if (!error) door->acceptor_.listen(asio::socket_base::max_listen_connections, error);
  if (!error) return door;
  return Status(Code::kUnavailable, "listen: cannot listen on " + address + ": " + error.message());
}

void TlsDoor::Accept(Callbacks callbacks) {
  callbacks_ = std::move(callbacks);
  AcceptNext();
}

void TlsDoor::AcceptNext() {
  acceptor_.async_accept([self = shared_from_this()](error_code error, tcp::socket socket) {
    if (!self->acceptor_.is_open()) return;
    if (!error) {
      self->Greet(std::move(socket));
      return self->AcceptNext();
    }
    // Too many open files, for example: it passes.
    self->handshakes_.LogAcceptFailure(error.message());
    auto timer = std::make_shared<asio::steady_timer>(self->io_, kAcceptPause);
    timer->async_wait([self, timer](error_code) {
      if (self->acceptor_.is_open()) self->AcceptNext();
    });
  });
}

void TlsDoor::Greet(tcp::socket socket) {
  error_code gone;
  const std::string host = socket.remote_endpoint(gone).address().to_string();
  if (gone) return;
  auto client = std::make_shared<Secure>(std::move(socket), context_);
  const auto close = [client] {
    error_code ignored;
    client->next_layer().close(ignored);
  };
  client->async_handshake(
      asio::ssl::stream_base::server,
      [self = shared_from_this(), client, host, ticket = handshakes_.Add(host, close),
       timer = CloseAfter(io_, kHandshakeTime, close)](error_code error) {
        timer->cancel();
        // Whoever only looks whether the port is open deserves no line in the log.
        if (!self->acceptor_.is_open() || error == asio::ssl::error::stream_truncated) return;
        if (error) return self->handshakes_.LogRefusal(host, WhyRefused(*client, error));
        Plain inside(self->io_);
        Plain outside(self->io_);
        asio::local::connect_pair(inside, outside, error);
        if (error) return self->handshakes_.LogAcceptFailure(error.message());
        const auto farewell = [&io = self->io_](Secure& stream, const std::function<void()>& done) {
          auto late = CloseAfter(io, kFarewellTime, done);
          stream.async_shutdown([late, done](error_code) {
            if (late->cancel() > 0) done();
          });
        };
        const auto relay =
            std::make_shared<Relay<Secure>>(std::move(*client), std::move(outside), farewell);
        self->callbacks_.keep(relay);
        relay->Begin("", "");
        self->callbacks_.enter(std::move(inside), host);
      });
}

void TlsDoor::Close() {
  error_code ignored;
  acceptor_.close(ignored);
  callbacks_ = {};
}

}  // namespace swarm::dockerapi
