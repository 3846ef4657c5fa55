#include "server.h"

#include <atomic>
#include <boost/asio/dispatch.hpp>
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core.hpp>
#include <boost/beast/http.hpp>
#include <cctype>
#include <deque>
#include <exception>
#include <limits>
#include <mutex>
#include <optional>
#include <unordered_set>
#include <utility>

#include "base/connection_limit.h"
#include "broadcast.h"
#include "filters.h"
#include "tls_door.h"
#include "tunnel.h"

namespace swarm::dockerapi {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = boost::beast::http;
using boost::system::error_code;
using Acceptor = asio::basic_socket_acceptor<asio::local::stream_protocol>;
using LocalStream = beast::basic_stream<asio::local::stream_protocol>;

constexpr std::uint32_t kLargestHeader = 64 << 10;
// A config of 1000 KiB in base64, with room for the rest.
constexpr std::uint64_t kLargestBody = 4 << 20;
// Read at once when a request begins.
constexpr std::size_t kFirstBytes = 4096;
constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";
constexpr auto kAcceptAgain = std::chrono::milliseconds(100);
// Connections on which no request is under way.
constexpr std::size_t kMostIdle = 4096;

std::string InLowerCase(std::string_view text) {
  std::string out;
  for (const char c : text) out += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return out;
}

std::string_view ToView(beast::string_view text) { return {text.data(), text.size()}; }

}  // namespace

// Lives on the thread that runs `io`; others post to it.
class Server::Core : public std::enable_shared_from_this<Core> {
 public:
  Core(const Clock& time, Handler handler, Guide guide, Patience patience, Logger log)
      : clock(time),
        logger(std::move(log)),
        handler_(std::move(handler)),
        guide_(std::move(guide)),
        patience_(patience),
        idle_("Docker's API", kMostIdle, clock, logger) {}

  void Run();
  void Listen(int fd);
  void Listen(const std::shared_ptr<TlsDoor>& door);
  void Close();

  const Clock& clock;
  const Logger logger;
  asio::io_context io{1};

 private:
  class Connection;
  class ExchangeOf;

  void Accept(const std::shared_ptr<Acceptor>& acceptor);
  void Serve(asio::local::stream_protocol::socket client, const std::string& host);
  // Closes it with the others.
  void Keep(const std::shared_ptr<Closable>& open);

  const Handler handler_;
  const Guide guide_;
  const Patience patience_;
  base::ConnectionLimit idle_;
  asio::executor_work_guard<asio::io_context::executor_type> work_{io.get_executor()};
  std::vector<std::shared_ptr<Acceptor>> acceptors_;
  std::unordered_set<Connection*> connections_;
  std::vector<std::weak_ptr<Closable>> others_;
  std::size_t others_to_look_at_ = 64;
  bool closed_ = false;
};

// One client. Reads a request, has it answered, reads the next.
class Server::Core::Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(std::shared_ptr<Core> core, asio::local::stream_protocol::socket socket,
             std::string host)
      : core_(std::move(core)), host_(std::move(host)), stream_(std::move(socket)) {
    core_->connections_.insert(this);
  }
  ~Connection() { core_->connections_.erase(this); }

  void ReadNext() {
    idle_ticket_ = core_->idle_.Add(host_, [this] { Close(); });
    parser_.emplace();
    parser_->header_limit(kLargestHeader);
    // What goes to an engine may be of any size.
    parser_->body_limit(std::numeric_limits<std::uint64_t>::max());
    if (buffer_.size() > 0) return ReadHeader();
    stream_.expires_after(core_->patience_.idle);
    stream_.async_read_some(buffer_.prepare(kFirstBytes),
                            [self = shared_from_this()](error_code error, std::size_t size) {
                              if (error) return self->Close();
                              self->buffer_.commit(size);
                              self->ReadHeader();
                            });
  }

  void ReadHeader() {
    stream_.expires_after(core_->patience_.request);
    http::async_read_header(
        stream_, buffer_, *parser_,
        [self = shared_from_this()](error_code error, std::size_t) { self->OnHeader(error); });
  }

  void Reply(Answer answer) {
    if (begun_) return Close();
    auto response = std::make_shared<http::response<http::string_body>>();
    Fill(answer, response.get());
    const bool head = parser_->get().method() == http::verb::head;
    // What HEAD asks for has the length that GET would give it, and no body.
    response->content_length(answer.body.size());
    if (!head) response->body() = std::move(answer.body);
    stream_.expires_after(core_->patience_.answer);
    http::async_write(stream_, *response,
                      [self = shared_from_this(), response](error_code error, std::size_t) {
                        self->OnAnswered(error, response->keep_alive());
                      });
  }

  void Begin(const Answer& answer) {
    begun_ = true;
    header_ = std::make_unique<http::response<http::empty_body>>();
    Fill(answer, header_.get());
    header_->chunked(parser_->get().version() >= 11);
    serializer_ = std::make_unique<http::response_serializer<http::empty_body>>(*header_);
    // For as long as the client listens.
    stream_.expires_never();
    writing_ = true;
    http::async_write_header(
        stream_, *serializer_,
        [self = shared_from_this()](error_code error, std::size_t) { self->OnWritten(error); });
    WatchForEnd();
  }

  void Write(std::string piece, Function<void(bool)> done) {
    if (closed_ || ended_) return done(false);
    pieces_.push_back({std::move(piece), std::move(done)});
    if (!writing_) WriteNext();
  }

  void End() {
    ended_ = true;
    if (!writing_) WriteNext();
  }

  void Abort() {
    aborted_ = true;
    End();
  }

  void OnGone(Function<void()> fn) {
    if (closed_) return fn();
    on_gone_ = std::move(fn);
  }

  void Close() {
    if (std::exchange(closed_, true)) return;
    error_code ignored;
    stream_.socket().close(ignored);
    for (auto& piece : std::exchange(pieces_, {})) piece.done(false);
    if (auto gone = std::exchange(on_gone_, nullptr)) gone();
    const auto self = std::exchange(undecided_, nullptr);  // destroyed last
  }

 private:
  struct Piece {
    std::string bytes;
    Function<void(bool)> done;
  };

  template <class Response>
  void Fill(const Answer& answer, Response* out) {
    out->version(parser_->get().version());
    out->result(static_cast<unsigned>(answer.status));
    out->keep_alive(parser_->get().keep_alive());
    if (!answer.type.empty()) out->set(http::field::content_type, answer.type);
    for (const auto& [name, value] : answer.headers) out->set(name, value);
  }

  void OnHeader(error_code error);
  void AskWhereTo();
  void Go(Destination to);
  void Receive();
  void ReadBody();
  void OnRequest(error_code error);
  void PassOn(const Destination& to);
  void Refuse(int status, const std::string& why);

  void OnAnswered(error_code error, bool keep) {
    if (error || !keep || closed_) return Close();
    ReadNext();
  }

  // Clients say nothing while they listen, so that what comes is the end.
  void WatchForEnd() {
    stream_.async_read_some(buffer_.prepare(512),
                            [self = shared_from_this()](error_code error, std::size_t size) {
                              if (error) return self->Close();
                              self->buffer_.commit(size);
                            });
  }

  void WriteNext() {
    if (closed_) return;
    if (pieces_.empty()) {
      if (ended_) Finish();
      return;
    }
    writing_ = true;
    current_ = std::move(pieces_.front());
    pieces_.pop_front();
    auto written = [self = shared_from_this()](error_code error, std::size_t) {
      self->OnWritten(error);
    };
    const asio::const_buffer bytes(current_->bytes.data(), current_->bytes.size());
    if (header_->chunked() && bytes.size() > 0) {
      asio::async_write(stream_, http::make_chunk(bytes), std::move(written));
    } else {
      asio::async_write(stream_, bytes, std::move(written));
    }
  }

  void OnWritten(error_code error) {
    writing_ = false;
    if (auto piece = std::exchange(current_, std::nullopt)) piece->done(!error);
    if (error) return Close();
    WriteNext();
  }

  // A reading operation is under way, so that the connection serves nothing more.
  void Finish() {
    if (aborted_) return Close();
    writing_ = true;
    on_gone_ = nullptr;
    if (!header_->chunked()) return Close();
    asio::async_write(stream_, http::make_chunk_last(),
                      [self = shared_from_this()](error_code, std::size_t) { self->Close(); });
  }

  const std::shared_ptr<Core> core_;
  const std::string host_;
  base::ConnectionLimit::Ticket idle_ticket_;  // until the header of a request has come
  LocalStream stream_;
  beast::flat_buffer buffer_;
  std::optional<http::request_parser<http::string_body>> parser_;
  Request request_;                        // that is being read
  std::shared_ptr<Connection> undecided_;  // itself, while it is open where the request goes

  // An answer in pieces
  bool begun_ = false;
  bool ended_ = false;
  bool aborted_ = false;
  bool writing_ = false;
  bool closed_ = false;
  std::unique_ptr<http::response<http::empty_body>> header_;
  std::unique_ptr<http::response_serializer<http::empty_body>> serializer_;
  std::deque<Piece> pieces_;
  std::optional<Piece> current_;
  Function<void()> on_gone_;
};

// What handlers hold; carries everything to the connection's thread.
class Server::Core::ExchangeOf final : public Exchange {
 public:
  ExchangeOf(std::shared_ptr<Core> core, std::shared_ptr<Connection> connection, Request request)
      : core_(std::move(core)), connection_(std::move(connection)), request_(std::move(request)) {}
  // The connection is destroyed on its own thread.
  ~ExchangeOf() override {
    asio::post(core_->io, [connection = std::move(connection_), answered = answered_.load()] {
      if (!answered) connection->Close();
    });
  }

  const Request& request() const override { return request_; }
  void Reply(Answer answer) override {
    answered_ = true;
    Post([answer = std::move(answer)](Connection& c) mutable { c.Reply(std::move(answer)); });
  }
  void Begin(Answer answer) override {
    answered_ = true;
    Post([answer = std::move(answer)](Connection& c) { c.Begin(answer); });
  }
  void Write(std::string piece, Function<void(bool)> done) override {
    Post([piece = std::move(piece), done = std::move(done)](Connection& c) mutable {
      c.Write(std::move(piece), std::move(done));
    });
  }
  void End() override {
    Post([](Connection& c) { c.End(); });
  }
  void Abort() override {
    Post([](Connection& c) { c.Abort(); });
  }
  void OnGone(Function<void()> fn) override {
    Post([fn = std::move(fn)](Connection& c) mutable { c.OnGone(std::move(fn)); });
  }

 private:
  void Post(Function<void(Connection&)> fn) {
    // Asio copies handlers.
    auto shared = std::make_shared<Function<void(Connection&)>>(std::move(fn));
    asio::post(core_->io, [connection = connection_, shared] { (*shared)(*connection); });
  }

  const std::shared_ptr<Core> core_;
  // The thread goes on until the last exchange is gone.
  const asio::executor_work_guard<asio::io_context::executor_type> work_{core_->io.get_executor()};
  std::shared_ptr<Connection> connection_;
  const Request request_;
  std::atomic<bool> answered_ = false;
};

void Server::Core::Connection::Refuse(int status, const std::string& why) {
  Answer answer = ErrorAnswer({Code::kInvalidArgument, why});
  answer.status = status;
  parser_->get().keep_alive(false);
  Reply(std::move(answer));
}

void Server::Core::Connection::OnHeader(error_code error) {
  idle_ticket_.reset();
  if (error == http::error::header_limit) return Refuse(431, "the request's header is too large");
  if (error) return Close();
  const auto& message = parser_->get();
  request_ = Request();
  request_.method = ToView(message.method_string());
  for (const auto& field : message) {
    request_.headers[InLowerCase(ToView(field.name_string()))] = ToView(field.value());
  }
  if (!ReadTarget(ToView(message.target()), &request_)) return Refuse(400, "the URL is wrong");
  // Here, because the request may go straight to an engine.
  const Status filters = Filters::CheckNotBlank(request_.Query("filters"));
  if (!filters.ok()) return Refuse(400, filters.message());
  core_->guide_ ? AskWhereTo() : Receive();
}

void Server::Core::Connection::AskWhereTo() {
  undecided_ = shared_from_this();
  core_->guide_(request_,
                [core = core_->weak_from_this(), self = weak_from_this()](const Destination& to) {
                  const auto alive = core.lock();
                  if (!alive) return;
                  // At once, if this is the thread already.
                  asio::dispatch(alive->io, [self, to] {
                    if (const auto connection = self.lock()) connection->Go(to);
                  });
                });
}

void Server::Core::Connection::Go(Destination to) {
  const auto self = std::exchange(undecided_, nullptr);
  if (!self) return;
  if (to.refusal) {
    parser_->get().keep_alive(false);  // its body may follow
    return Reply(*std::move(to.refusal));
  }
  to.engines.empty() ? Receive() : PassOn(to);
}

void Server::Core::Connection::Receive() {
  if (parser_->content_length().value_or(0) > kLargestBody) {
    return Refuse(413, "the request is larger than 4 MiB");
  }
  parser_->body_limit(kLargestBody);
  if (request_.Header("expect") != "100-continue") return ReadBody();
  asio::async_write(stream_, asio::buffer(kContinue),
                    [self = shared_from_this()](error_code, std::size_t) { self->ReadBody(); });
}

void Server::Core::Connection::ReadBody() {
  http::async_read(
      stream_, buffer_, *parser_,
      [self = shared_from_this()](error_code error, std::size_t) { self->OnRequest(error); });
}

void Server::Core::Connection::OnRequest(error_code error) {
  if (error == http::error::body_limit) return Refuse(413, "the request is larger than 4 MiB");
  if (error) return Close();
  request_.body = std::move(parser_->get().body());
  stream_.expires_never();
  core_->handler_(std::make_shared<ExchangeOf>(core_, shared_from_this(), std::move(request_)));
}

void Server::Core::Connection::PassOn(const Destination& to) {
  RequestHeader header = parser_->get().base();
  const int version = request_.version;
  if (!to.target.empty()) {
    header.target((version > 0 ? "/v1." + std::to_string(version) : "") + to.target);
  }
  std::string rest = beast::buffers_to_string(buffer_.data());
  if (to.engines.size() == 1) {
    const auto tunnel = std::make_shared<Tunnel>(stream_.release_socket(), std::move(header),
                                                 std::move(rest), version);
    core_->Keep(tunnel);
    return tunnel->Begin(to.engines.front().way);
  }
  const auto broadcast = std::make_shared<Broadcast>(stream_.release_socket(), std::move(header),
                                                     std::move(rest), version);
  core_->Keep(broadcast);
  broadcast->Begin(to.engines, to.note);
}

void Server::Core::Run() {
  // An exception ends the connection whose callback threw it, and no other.
  while (!io.stopped()) {
    try {
      io.run();
    } catch (const std::exception& exception) {
      logger.Error("a request to Docker's API failed", {{"error", exception.what()}});
    }
  }
}

void Server::Core::Serve(asio::local::stream_protocol::socket client, const std::string& host) {
  std::make_shared<Connection>(shared_from_this(), std::move(client), host)->ReadNext();
}

void Server::Core::Keep(const std::shared_ptr<Closable>& open) {
  // Now and then, those that have ended are forgotten.
  if (others_.size() >= others_to_look_at_) {
    std::erase_if(others_, [](const auto& other) { return other.expired(); });
    others_to_look_at_ = 64 + 2 * others_.size();
  }
  others_.push_back(open);
}

void Server::Core::Listen(const std::shared_ptr<TlsDoor>& door) {
  if (closed_) return door->Close();
  Keep(door);
  // The door ends before this object, which closes it.
  door->Accept({[this](asio::local::stream_protocol::socket client, const std::string& host) {
                  Serve(std::move(client), host);
                },
                [this](const std::shared_ptr<Closable>& open) { Keep(open); }});
}

void Server::Core::Listen(int fd) {
  auto acceptor = std::make_shared<Acceptor>(io, asio::local::stream_protocol(), fd);
  if (closed_) return;
  acceptors_.push_back(acceptor);
  Accept(acceptor);
}

void Server::Core::Accept(const std::shared_ptr<Acceptor>& acceptor) {
  acceptor->async_accept([self = shared_from_this(), acceptor](
                             error_code error, asio::local::stream_protocol::socket socket) {
    if (self->closed_ || error == asio::error::operation_aborted) return;
    if (!error) {
      self->Serve(std::move(socket), "local");
      return self->Accept(acceptor);
    }
    // Too many open files, for example: it passes.
    self->idle_.LogAcceptFailure(error.message());
    auto timer = std::make_shared<asio::steady_timer>(self->io, kAcceptAgain);
    timer->async_wait([self, acceptor, timer](error_code) {
      if (!self->closed_) self->Accept(acceptor);
    });
  });
}

void Server::Core::Close() {
  closed_ = true;
  for (const auto& acceptor : std::exchange(acceptors_, {})) {
    error_code ignored;
    acceptor->close(ignored);
  }
  std::vector<std::shared_ptr<Connection>> open;
  open.reserve(connections_.size());
  for (Connection* connection : connections_) open.push_back(connection->shared_from_this());
  for (const auto& connection : open) connection->Close();
  for (const auto& other : std::exchange(others_, {})) {
    if (const auto alive = other.lock()) alive->Close();
  }
  work_.reset();
}

Server::Server(Runtime& runtime, Handler handler, Guide guide, Patience patience, Logger logger)
    : core_(std::make_shared<Core>(runtime.clock(), std::move(handler), std::move(guide), patience,
                                   std::move(logger))),
      loop_(runtime.NewLoop("dockerapi", LoopKind::kThread)) {
  loop_->Post([core = core_] { core->Run(); });
}

Server::~Server() { Stop(); }

void Server::Listen(int fd) {
  asio::post(core_->io, [core = core_, fd] { core->Listen(fd); });
}

Status Server::ListenOnTcp(const std::string& address, const TlsFiles& files) {
  SWARM_ASSIGN_OR_RETURN(auto door,
                         TlsDoor::Open(core_->io, address, files, core_->clock, core_->logger));
  asio::post(core_->io, [core = core_, door] { core->Listen(door); });
  return Status::Ok();
}

void Server::Stop() {
  // What is posted once the thread has ended would keep the core alive for ever.
  if (std::exchange(stopped_, true)) return;
  asio::post(core_->io, [core = core_] { core->Close(); });
  loop_->Stop();
}

}  // namespace swarm::dockerapi
