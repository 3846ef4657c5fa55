// One client of the server, over TCP or over TLS: reads a request, has it answered, reads the next.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>
#include <boost/beast/ssl.hpp>
#include <cctype>
#include <deque>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <type_traits>
#include <utility>

#include "http-server/server.h"

namespace swarm::http_server {

namespace asio = boost::asio;
namespace beast = boost::beast;
using boost::system::error_code;

// Threading: the server's thread.
class Client : public std::enable_shared_from_this<Client> {
 public:
  virtual ~Client() = default;
  virtual void Start() = 0;
  virtual void Reply(Answer answer) = 0;
  virtual void Begin(const Answer& answer) = 0;
  virtual void Write(std::string piece, Function<void(bool)> done) = 0;
  virtual void End() = 0;
  virtual void OnGone(Function<void()> fn) = 0;
  virtual void Close() = 0;
};

// What a client needs of the server.
class Reception {
 public:
  virtual ~Reception() = default;
  virtual void Receive(const std::shared_ptr<Client>& client, Request request) = 0;
  // False if there are too many.
  virtual bool AddStream(Client* client) = 0;
  virtual void OnHandshakeFailed(Client* client, const std::string& why) = 0;
  virtual void Forget(Client* client) = 0;
  const Limits limits;

 protected:
  explicit Reception(Limits set) : limits(set) {}
};

// `Stream`: beast::tcp_stream, or a beast::ssl_stream of it.
template <class Stream>
class Connection final : public Client {
 public:
  template <class... Arguments>
  explicit Connection(std::shared_ptr<Reception> reception, Arguments&&... arguments)
      : reception_(std::move(reception)), stream_(std::forward<Arguments>(arguments)...) {}
  ~Connection() override { reception_->Forget(this); }

  void Start() override {
    if constexpr (kSecure) {
      socket().expires_after(reception_->limits.answer);
      stream_.async_handshake(
          asio::ssl::stream_base::server,
          [this, next = Then(&Connection::ReadNext)](error_code error) {
            // Whoever only looks whether the port is open deserves no line in the log.
            if (error && !closed_ && error != asio::ssl::error::stream_truncated) {
              reception_->OnHandshakeFailed(this, error.message());
            }
            next(error);
          });
    } else {
      ReadNext();
    }
  }

  void Reply(Answer answer) override {
    if (begun_ || closed_) return Close();
    Header header = HeaderOf(answer);
    // What HEAD asks for has the length that GET would give it, and no body.
    header.content_length(answer.body.size());
    if (parser_->get().method() == beast::http::verb::head) answer.body.clear();
    Send(Text(header) + answer.body,
         header.keep_alive() ? &Connection::ReadNext : &Connection::Close);
  }

  void Begin(const Answer& answer) override {
    if (begun_ || closed_) return Close();
    writing_ = true;
    if (!reception_->AddStream(this)) {
      ended_ = true;
      return Refuse(503, "too many streams are open\n");
    }
    begun_ = true;
    Header header = HeaderOf(answer);
    chunked_ = header.version() >= 11;
    header.chunked(chunked_);
    // Reading goes on for as long as the client listens: what comes is the end.
    socket().expires_never();
    WatchForEnd();
    Send(Text(header), &Connection::OnWritten);
  }

  void Write(std::string piece, Function<void(bool)> done) override {
    if (closed_ || ended_) return done(false);
    pieces_.push_back({std::move(piece), std::move(done)});
    WriteNext();
  }

  void End() override {
    ended_ = true;
    WriteNext();
  }

  void OnGone(Function<void()> fn) override {
    if (closed_) return fn();
    on_gone_ = std::move(fn);
  }

  void Close() override {
    if (std::exchange(closed_, true)) return;
    socket().close();
    if (auto piece = std::exchange(current_, std::nullopt)) piece->done(false);
    for (auto& piece : std::exchange(pieces_, {})) piece.done(false);
    if (auto gone = std::exchange(on_gone_, nullptr)) gone();
  }

 private:
  static constexpr bool kSecure = !std::is_same_v<Stream, beast::tcp_stream>;
  using Header = beast::http::response<beast::http::empty_body>;
  using Step = void (Connection::*)();
  struct Piece {
    std::string bytes;
    Function<void(bool)> done;
  };

  beast::tcp_stream& socket() { return beast::get_lowest_layer(stream_); }

  // A handler that closes the connection after an error.
  auto Then(Step next) {
    return [self = std::static_pointer_cast<Connection>(this->shared_from_this()), next](
               error_code error, std::size_t = 0) {
      if (error || self->closed_) return self->Close();
      (self.get()->*next)();
    };
  }

  // All writing goes through here, because each further kind of it takes ten seconds to compile.
  void Send(std::string bytes, Step next) {
    sending_ = std::move(bytes);
    socket().expires_after(reception_->limits.answer);
    asio::async_write(stream_, asio::buffer(sending_), Then(next));
  }

  void ReadNext() {
    std::string().swap(sending_);
    parser_.emplace();
    parser_->header_limit(reception_->limits.header);
    parser_->body_limit(reception_->limits.body);
    socket().expires_after(reception_->limits.request);
    beast::http::async_read(stream_, buffer_, *parser_,
                            [self = std::static_pointer_cast<Connection>(this->shared_from_this())](
                                error_code error, std::size_t) { self->OnRequest(error); });
  }

  void OnRequest(error_code error) {
    if (error == beast::http::error::header_limit) return Refuse(431, "the header is too large\n");
    if (error == beast::http::error::body_limit) return Refuse(413, "the request is too large\n");
    if (error || closed_) return Close();
    auto& message = parser_->get();
    Request request;
    request.method = std::string(message.method_string());
    for (const auto& field : message) {
      std::string name(field.name_string());
      for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
      request.headers[std::move(name)] = std::string(field.value());
    }
    const auto target = message.target();
    if (!ReadTarget({target.data(), target.size()}, &request))
      return Refuse(400, "the URL is wrong\n");
    request.body = std::move(message.body());
    if constexpr (kSecure) {
      // The handshake fails for certificates of others.
      X509* certificate = SSL_get_peer_certificate(stream_.native_handle());
      request.certified = certificate != nullptr;
      X509_free(certificate);
    }
    socket().expires_never();
    reception_->Receive(this->shared_from_this(), std::move(request));
  }

  void Refuse(int status, const char* why) {
    parser_->get().keep_alive(false);
    Reply({status, why});
  }

  Header HeaderOf(const Answer& answer) const {
    Header out;
    out.version(parser_->get().version());
    out.result(static_cast<unsigned>(answer.status));
    out.keep_alive(parser_->get().keep_alive());
    out.set(beast::http::field::content_type, answer.type);
    for (const auto& [name, value] : answer.headers) out.set(name, value);
    return out;
  }

  static std::string Text(const Header& header) {
    std::ostringstream text;
    text << header.base();
    return text.str();
  }

  // An empty one ends the answer.
  static std::string Chunk(const std::string& bytes) {
    std::ostringstream text;
    text << std::hex << bytes.size() << "\r\n" << bytes << "\r\n";
    return text.str();
  }

  // Clients say nothing while they listen, and what they say is dropped.
  void WatchForEnd() {
    stream_.async_read_some(buffer_.prepare(512), Then(&Connection::WatchForEnd));
  }

  void WriteNext() {
    if (closed_ || writing_) return;
    if (pieces_.empty()) {
      if (ended_) Finish();
      return;
    }
    writing_ = true;
    current_ = std::move(pieces_.front());
    pieces_.pop_front();
    std::string& bytes = current_->bytes;
    Send(chunked_ && !bytes.empty() ? Chunk(bytes) : std::move(bytes), &Connection::OnWritten);
  }

  void OnWritten() {
    writing_ = false;
    if (auto piece = std::exchange(current_, std::nullopt)) piece->done(true);
    WriteNext();
  }

  // A reading operation is under way, so the connection serves nothing more.
  void Finish() {
    writing_ = true;
    on_gone_ = nullptr;
    if (!chunked_) return Close();
    Send(Chunk(""), &Connection::Close);
  }

  const std::shared_ptr<Reception> reception_;
  Stream stream_;
  beast::flat_buffer buffer_;
  std::optional<beast::http::request_parser<beast::http::string_body>> parser_;
  std::string sending_;
  bool closed_ = false;

  // An answer in pieces
  bool begun_ = false;
  bool ended_ = false;
  bool writing_ = false;
  bool chunked_ = false;
  std::deque<Piece> pieces_;
  std::optional<Piece> current_;
  Function<void()> on_gone_;
};

}  // namespace swarm::http_server
