#include "reach.h"

#include <openssl/ssl.h>

#include <boost/asio/connect.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/connect_pair.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/host_name_verification.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <boost/beast/ssl/ssl_stream.hpp>
#include <charconv>
#include <chrono>
#include <utility>

namespace swarm::dockerapi {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using asio::ip::tcp;
using Local = asio::local::stream_protocol::socket;
using Secured = boost::beast::ssl_stream<tcp::socket>;
using Problem = boost::system::error_code;

constexpr auto kLongest = std::chrono::seconds(30);
constexpr std::string_view kPing = "HEAD /_ping HTTP/1.1\r\nHost: docker\r\n\r\n";

// 43 of "1.43".
int MinorOf(std::string_view version) {
  int minor = 0;
  const std::size_t dot = version.find('.');
  if (dot != version.npos) {
    std::from_chars(version.data() + dot + 1, version.data() + version.size(), minor);
  }
  return minor;
}

Result<std::shared_ptr<asio::ssl::context>> ContextFor(const engine::TlsFiles& files) {
  auto context = std::make_shared<asio::ssl::context>(asio::ssl::context::tls_client);
  SSL_CTX_set_min_proto_version(context->native_handle(), TLS1_2_VERSION);
  Problem problem;
  const auto wrong = [&problem](const std::string& file) {
    return Status(Code::kUnavailable, "cannot use \"" + file + "\": " + problem.message());
  };
  files.ca.empty() ? context->set_default_verify_paths(problem)
                   : context->load_verify_file(files.ca, problem);
  if (problem) return wrong(files.ca);
  context->set_verify_mode(asio::ssl::verify_peer);
  if (files.cert.empty()) return context;
  context->use_certificate_chain_file(files.cert, problem);
  if (problem) return wrong(files.cert);
  context->use_private_key_file(files.key, asio::ssl::context::pem, problem);
  if (problem) return wrong(files.key);
  return context;
}

// Ends our side of a TLS stream while the other side goes on. Asio's own shutdown would wait for
// the peer's end and drop what comes before it.
void EndOurSide(Secured& stream) {
  BIO* notice = BIO_new(BIO_s_mem());
  SSL_set0_wbio(stream.native_handle(), notice);
  SSL_shutdown(stream.native_handle());
  char* data = nullptr;
  const long size = BIO_get_mem_data(notice, &data);
  const auto bytes =
      std::make_shared<const std::string>(data, static_cast<std::size_t>(std::max(size, 0L)));
  asio::async_write(stream.next_layer(), asio::buffer(*bytes), [bytes](Problem, std::size_t) {});
}

class Attempt final : public Closable, public std::enable_shared_from_this<Attempt> {
 public:
  Attempt(const asio::any_io_executor& executor, Way way, std::function<void(Result<Contact>)> done)
      : way_(std::move(way)),
        done_(std::move(done)),
        local_(executor),
        remote_(executor),
        resolver_(executor),
        patience_(executor, kLongest) {
    pong_.skip(true);  // the answer to HEAD has no body
  }

  void Begin() {
    patience_.async_wait([weak = weak_from_this()](Problem cancelled) {
      const auto self = weak.lock();
      if (!cancelled && self) self->Fail("no answer in time");
    });
    if (way_.address.local()) {
      return local_.async_connect(asio::local::stream_protocol::endpoint(way_.address.path),
                                  Then(&Attempt::Ping));
    }
    resolver_.async_resolve(
        way_.address.host, std::to_string(way_.address.port),
        [self = shared_from_this()](Problem problem, const tcp::resolver::results_type& found) {
          if (problem) return self->Fail(problem.message());
          asio::async_connect(self->remote_, found, [self](Problem failed, const tcp::endpoint&) {
            self->Next(failed, &Attempt::OnConnected);
          });
        });
  }

  // Without a word to whoever began it.
  void Close() override {
    done_ = nullptr;
    Drop();
  }

 private:
  using Step = void (Attempt::*)();

  std::function<void(Problem)> Then(Step step) {
    return [self = shared_from_this(), step](Problem problem) { self->Next(problem, step); };
  }
  void Next(Problem problem, Step step) {
    if (problem) return Fail(problem.message());
    (this->*step)();
  }

  void OnConnected() {
    Problem ignored;
    remote_.set_option(tcp::no_delay(true), ignored);
    remote_.set_option(asio::socket_base::keep_alive(true), ignored);
    if (!way_.tls) {
      return Carry(std::make_shared<Relay<Local, tcp::socket>>(Outside(), std::move(remote_)));
    }
    auto context = ContextFor(*way_.tls);
    if (!context.ok()) return Fail(context.status().message());
    context_ = *std::move(context);
    const std::string& named = way_.tls->server_name;
    const std::string& name = named.empty() ? way_.address.host : named;
    secured_ = std::make_unique<Secured>(std::move(remote_), *context_);
    secured_->set_verify_callback(asio::ssl::host_name_verification(name));
    asio::ip::make_address(name, ignored);
    if (ignored) SSL_set_tlsext_host_name(secured_->native_handle(), name.c_str());
    secured_->async_handshake(asio::ssl::stream_base::client, Then(&Attempt::OnSecured));
  }

  void OnSecured() {
    Carry(std::make_shared<Relay<Local, Secured>>(
        Outside(), std::move(*secured_), nullptr,
        [context = context_](Secured& stream) { EndOurSide(stream); }));
  }

  // The far end of a pair of sockets, whose near end is `local_`.
  Local Outside() {
    Local outside(local_.get_executor());
    Problem problem;
    asio::local::connect_pair(local_, outside, problem);
    return outside;
  }

  template <class Carrier>
  void Carry(const std::shared_ptr<Carrier>& carrier) {
    carrier_ = carrier;
    carrier->Begin("", "");
    Ping();
  }

  void Ping() {
    asio::async_write(local_, asio::buffer(kPing), [](Problem, std::size_t) {});
    http::async_read(local_, buffer_, pong_,
                     [self = shared_from_this()](Problem problem, std::size_t) {
                       self->Next(problem, &Attempt::OnPong);
                     });
  }

  void OnPong() {
    patience_.cancel();
    const auto newest = pong_.get()["Api-Version"];
    if (const auto done = std::exchange(done_, nullptr)) {
      done(Contact{std::move(local_), carrier_, MinorOf({newest.data(), newest.size()})});
    }
  }

  void Fail(const std::string& why) {
    Drop();
    if (const auto done = std::exchange(done_, nullptr)) {
      done(Status(Code::kUnavailable,
                  "the engine at " +
                      (way_.address.local() ? way_.address.path : way_.address.text) +
                      " does not answer: " + why));
    }
  }

  void Drop() {
    Problem ignored;
    patience_.cancel();
    resolver_.cancel();
    local_.close(ignored);
    remote_.close(ignored);
    if (secured_) secured_->next_layer().close(ignored);
    if (const auto carrier = carrier_.lock()) carrier->Close();
  }

  const Way way_;
  std::function<void(Result<Contact>)> done_;
  Local local_;
  tcp::socket remote_;
  tcp::resolver resolver_;
  asio::steady_timer patience_;
  std::shared_ptr<asio::ssl::context> context_;
  std::unique_ptr<Secured> secured_;
  std::weak_ptr<Closable> carrier_;
  boost::beast::flat_buffer buffer_;
  http::response_parser<http::empty_body> pong_;
};

}  // namespace

std::shared_ptr<Closable> Reach(const asio::any_io_executor& executor, const Way& way,
                                std::function<void(Result<Contact>)> done) {
  auto attempt = std::make_shared<Attempt>(executor, way, std::move(done));
  attempt->Begin();
  return attempt;
}

}  // namespace swarm::dockerapi
