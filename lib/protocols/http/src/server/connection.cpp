#include "connection.h"

#include <atomic>
#include <chrono>
#include <utility>

#include "base/strings.h"

namespace swarm::http {
namespace {

constexpr std::size_t kMostHandshakes = 512;
constexpr Duration kHandshakeTime = std::chrono::seconds(10);
constexpr std::uint64_t kMebibyte = 1 << 20;

Status ClientGone() { return {Code::kCancelled, "the client has disconnected"}; }

ServerOptions WithDefaults(ServerOptions options) {
  if (options.log_name.empty()) options.log_name = options.name;
  if (!options.error_response) {
    options.error_response = [](int status, const std::string& message) {
      return Response{status, message + "\n"};
    };
  }
  return options;
}

}  // namespace

ServerState::ServerState(ServerOptions given, const Clock& given_clock)
    : clock(given_clock),
      options(WithDefaults(std::move(given))),
      clients(options.log_name, options.limits.clients, clock, options.logger),
      handshakes(options.log_name + " over TLS", kMostHandshakes, clock, options.logger) {}

// Lets other threads act on one request. If the handle is destroyed before MarkAnswered, the
// connection is closed.
class Connection::Handle {
 public:
  explicit Handle(Connection& connection)
      : sockets_(connection.server_.sockets),
        connection_(connection.weak_from_this()),
        request_(connection.request_) {}
  Handle(const Handle&) = delete;
  Handle& operator=(const Handle&) = delete;
  ~Handle() {
    if (!is_answered_) Post([](Connection& connection) { connection.Close(); });
  }

  ServerRequest& request() const { return *request_; }
  void MarkAnswered() { is_answered_ = true; }

  // Runs `fn` on the server's thread. `fn` gets null if the request is over by then.
  void PostOrNull(Function<void(Connection*)> fn) {
    sockets_->Post([weak = connection_, request = request_, fn = std::move(fn)]() mutable {
      const auto connection = weak.lock();
      fn(connection && connection->request_ == request ? connection.get() : nullptr);
    });
  }
  void Post(Function<void(Connection&)> fn) {
    PostOrNull([fn = std::move(fn)](Connection* connection) mutable {
      if (connection != nullptr) fn(*connection);
    });
  }

 private:
  const std::shared_ptr<Sockets> sockets_;
  const std::weak_ptr<Connection> connection_;
  const std::shared_ptr<ServerRequest> request_;
  std::atomic<bool> is_answered_ = false;
};

class Connection::ExchangeImpl final : public Exchange {
 public:
  explicit ExchangeImpl(Connection& connection)
      : sockets_(connection.server_.sockets),
        running_(sockets_->KeepRunning()),
        handle_(connection) {}

  const ServerRequest& request() const override { return handle_.request(); }
  void Reply(Response response) override {
    handle_.MarkAnswered();
    handle_.Post([response = std::move(response)](Connection& c) { c.Reply(response); });
  }
  void Begin(Response head) override { BeginAs(std::move(head), false); }
  void BeginDuplex(Response head) override { BeginAs(std::move(head), true); }
  void Read(Function<void(Result<std::string>)> done) override {
    handle_.PostOrNull([done = std::move(done)](Connection* c) mutable {
      if (c == nullptr) return done(ClientGone());
      c->ReadPiece(std::move(done));
    });
  }
  void Write(std::string piece, Function<void(bool)> done) override {
    handle_.PostOrNull([piece = std::move(piece), done = std::move(done)](Connection* c) mutable {
      if (c == nullptr || !c->streaming_ || c->end_ != Connection::End::kNotYet) return done(false);
      const bool chunked = !c->duplex_ && c->parser_->head.version >= 11 && !piece.empty();
      c->pieces_.push_back({chunked ? FormatChunk(piece) : std::move(piece), std::move(done)});
      if (c->pieces_.size() == 1) c->WriteNextPiece();
    });
  }
  void End() override { EndAs(Connection::End::kWhole); }
  void Abort() override { EndAs(Connection::End::kAborted); }
  void OnGone(Function<void()> fn) override {
    handle_.PostOrNull([fn = std::move(fn)](Connection* c) mutable {
      if (c == nullptr) return fn();
      c->on_gone_ = std::move(fn);
    });
  }

 private:
  void BeginAs(Response head, bool duplex) {
    handle_.MarkAnswered();
    handle_.Post([head = std::move(head), duplex](Connection& c) { c.BeginStream(head, duplex); });
  }
  void EndAs(Connection::End end) {
    handle_.Post([end](Connection& c) {
      if (!c.streaming_) return c.Close();
      if (c.end_ != Connection::End::kNotYet) return;
      c.end_ = end;
      if (c.pieces_.empty()) c.WriteNextPiece();
    });
  }

  const std::shared_ptr<Sockets> sockets_;  // outlives running_
  // Keeps the server's thread running, so that every callback runs even after Stop.
  const std::shared_ptr<void> running_;
  Handle handle_;
};

Connection::Connection(ServerState& server, std::shared_ptr<AcceptedStream> stream,
                       std::string host)
    : server_(server),
      limits_(server.options.limits),
      host_(std::move(host)),
      stream_(std::move(stream)) {}

void Connection::Start(const ServerTls& tls) {
  server_.connections.insert(shared_from_this());
  if (!UsesTls(tls)) return ReadRequest();
  // Unauthenticated handshakes have their own limit, so that they cannot push known clients out.
  const bool strict = tls.require_client_certificate;
  base::ConnectionLimit& limit = strict ? server_.handshakes : server_.clients;
  ticket_ = limit.Add(host_, [this] { Close(); });
  SetDeadline(strict ? kHandshakeTime : limits_.response);
  stream_->Handshake([this, self = shared_from_this(), tls, strict, &limit](const Status& status) {
    if (status.ok()) {
      if (strict) ticket_.reset();
      Identify(tls);
      return ReadRequest();
    }
    // Do not log a client that only checks whether the port is open.
    if (status.code() == Code::kUnauthenticated || (strict && status.code() == Code::kCancelled)) {
      limit.LogRefusal(host_, status.message());
    }
    Close();
  });
}

void Connection::Identify(const ServerTls& tls) {
  if (!tls.identify) return;
  const auto disconnect = [sockets = std::weak_ptr(server_.sockets),
                           stream = std::weak_ptr(stream_)] {
    const auto thread = sockets.lock();
    if (!thread) return;
    thread->Post([stream] {
      if (const auto open = stream.lock()) open->Close();
    });
  };
  stream_->identity =
      tls.identify({stream_->address, stream_->Certificate(), stream_->certified(), disconnect});
}

// The deadline changes five times in each request. To save work, the timer is reset only if it
// would fire too late.
void Connection::SetDeadline(std::optional<Duration> limit) {
  deadline_.reset();
  if (!limit) return;
  deadline_ = server_.clock.SteadyNow() + *limit;
  if (timer_ == nullptr || *deadline_ < timer_due_) SetTimer(*limit);
}

void Connection::SetTimer(Duration delay) {
  timer_due_ = *deadline_;
  timer_ = server_.sockets->After(delay, [this] { CloseIfLate(); });
}

void Connection::CloseIfLate() {
  timer_.reset();
  if (!deadline_) return;
  const Duration left = *deadline_ - server_.clock.SteadyNow();
  left > Duration::zero() ? SetTimer(left) : Close();
}

void Connection::Receive(Step next) {
  stream_->Read([this, self = shared_from_this(), next](const Result<std::string_view>& bytes) {
    if (!bytes.ok() || bytes->empty()) return Close();
    input_ += *bytes;
    (this->*next)();
  });
}

void Connection::Send(std::string bytes, Step next) {
  stream_->Write(std::move(bytes), [this, self = shared_from_this(), next](const Status& status) {
    status.ok() ? (this->*next)() : Close();
  });
}

void Connection::Close() {
  if (!stream_) return;
  stream_->Close();
  Detach();
}

void Connection::CloseIfIdle() {
  if (answered_ && idle_) Close();
}

void Connection::Finish() {
  // Linger for a duplex or uploading client, because it may still be sending.
  duplex_ || stream_body_ ? stream_->Linger() : stream_->Finish();
  Detach();
}

void Connection::Detach() {
  const auto self = shared_from_this();
  server_.connections.erase(self);
  if (streaming_) --server_.streams;
  stream_.reset();
  request_.reset();
  ticket_.reset();
  timer_.reset();
  for (Piece& piece : std::exchange(pieces_, {})) piece.done(false);
  if (auto gone = std::exchange(on_gone_, nullptr)) gone();
}

void Connection::ReadRequest() {
  if (!ticket_) ticket_ = server_.clients.Add(host_, [this] { Close(); });
  on_gone_ = nullptr;
  parser_ = Parser::Make(Parser::Kind::kRequest, limits_.header);
  idle_ = true;
  SetDeadline(limits_.idle.value_or(limits_.request));
  ReadHead();
}

void Connection::ReadHead() {
  const bool begins = !input_.empty() && std::exchange(idle_, false);
  const Parser::State state = parser_->ReadHead(&input_);
  if (begins && limits_.idle) SetDeadline(limits_.request);
  if (state == Parser::State::kInHead) return Receive(&Connection::ReadHead);
  if (state == Parser::State::kMalformed) return Close();
  if (limits_.count_only_idle_clients) ticket_.reset();
  if (state == Parser::State::kHeadTooLarge)
    return Refuse(431, "the request's header is too large");
  request_ = std::make_shared<ServerRequest>();
  request_->method = parser_->head.method;
  request_->certified = stream_->certified();
  request_->address = stream_->address;
  request_->identity = stream_->identity;
  for (const auto& [name, value] : parser_->head.headers) {
    request_->headers[base::ToLower(name)] = value;
  }
  if (!ReadTarget(parser_->head.target, request_.get())) return Refuse(400, "the URL is wrong");
  if (!server_.options.router) return BeginBody();
  SetDeadline({});
  const auto handle = std::make_shared<Handle>(*this);
  server_.options.router(handle->request(), [handle](Route route) {
    handle->MarkAnswered();
    handle->Post([route = std::move(route)](Connection& self) { self.ApplyRoute(route); });
  });
}

void Connection::ApplyRoute(const Route& route) {
  if (route.refusal) {
    parser_->head.keep_alive = false;
    return Reply(*route.refusal);
  }
  if (!route.take_over) {
    stream_body_ = route.stream_body;
    SetDeadline(limits_.request);
    return BeginBody();
  }
  HandOver connection{*server_.sockets, stream_, std::move(parser_->head), std::move(input_),
                      server_.options.error_response};
  Detach();
  route.take_over(std::move(connection));
}

void Connection::BeginBody() {
  if (!stream_body_ && parser_->head.content_length.value_or(0) > limits_.body) {
    return RefuseLargeBody();
  }
  if (!base::EqualsIgnoreCase(request_->Header("expect"), "100-continue")) return ReadBody();
  Send("HTTP/1.1 100 Continue\r\n\r\n", &Connection::ReadBody);
}

void Connection::ReadBody() {
  if (stream_body_) {
    parser_->head.keep_alive = false;
    return CallHandler();
  }
  const Parser::State state = parser_->Read(&input_);
  if (parser_->body.size() > limits_.body) return RefuseLargeBody();
  if (state == Parser::State::kInBody) return Receive(&Connection::ReadBody);
  if (state != Parser::State::kDone) return Close();
  request_->body = std::move(parser_->body);
  CallHandler();
}

void Connection::CallHandler() {
  SetDeadline({});
  server_.options.handler(std::make_shared<ExchangeImpl>(*this));
}

void Connection::ReadPiece(Function<void(Result<std::string>)> done) {
  if (duplex_) {
    if (!input_.empty()) return done(std::exchange(input_, {}));
  } else {
    const Parser::State state = parser_->Read(&input_);
    if (!parser_->body.empty() || state == Parser::State::kDone) {
      return done(std::exchange(parser_->body, {}));
    }
    if (state != Parser::State::kInBody) {
      return done(Status(Code::kInvalidArgument, "the chunks of the request's body are malformed"));
    }
  }
  stream_->Read([this, self = shared_from_this(),
                 done = std::move(done)](const Result<std::string_view>& bytes) mutable {
    if (!request_) return done(ClientGone());
    if (!bytes.ok() || (bytes->empty() && !duplex_)) {
      Close();
      return done(ClientGone());
    }
    if (duplex_) return done(std::string(*bytes));
    input_ += *bytes;
    ReadPiece(std::move(done));
  });
}

void Connection::Refuse(int status, const std::string& why) {
  parser_->head.keep_alive = false;
  Reply(server_.options.error_response(status, why));
}

void Connection::RefuseLargeBody() {
  const std::uint64_t most = limits_.body;
  Refuse(413, "the request is larger than " + (most % kMebibyte == 0
                                                   ? std::to_string(most / kMebibyte) + " MiB"
                                                   : std::to_string(most) + " bytes"));
}

void Connection::Reply(const Response& response) {
  if (streaming_) return Close();
  request_.reset();
  answered_ = true;
  MessageHead& head = parser_->head;
  head.keep_alive = head.keep_alive && server_.accepting;
  // The response to HEAD has the length that GET would give it, and no body.
  std::string bytes = FormatResponseHead(response, head, response.body.size());
  if (head.method != "HEAD") bytes += response.body;
  SetDeadline(limits_.response);
  Send(std::move(bytes), head.keep_alive ? &Connection::ReadRequest : &Connection::Finish);
}

void Connection::BeginStream(const Response& head, bool duplex) {
  if (streaming_) return Close();
  if (server_.streams >= limits_.streams) {
    server_.clients.LogRefusal(
        host_, "the limit of " + std::to_string(limits_.streams) + " streams is reached");
    return Refuse(503, "too many streams are open");
  }
  ++server_.streams;
  streaming_ = true;
  ticket_.reset();
  // Turn off keep-alive. The client's further bytes are dropped, so a second request would be lost.
  parser_->head.keep_alive = false;
  duplex_ = duplex;
  // Format a duplex head as HTTP/1.0, which has no chunks. Then restore HTTP/1.1, since an upgrade
  // exists only there.
  MessageHead unchunked;
  unchunked.version = 10;
  std::string bytes = FormatResponseHead(head, duplex ? unchunked : parser_->head, {});
  if (duplex && parser_->head.version >= 11) bytes.replace(0, bytes.find(' '), "HTTP/1.1");
  pieces_.push_back({std::move(bytes), [](bool) {}});
  WriteNextPiece();
  if (!duplex) WatchForEnd();
}

void Connection::WatchForEnd() {
  input_.clear();
  Receive(&Connection::WatchForEnd);
}

void Connection::WriteNextPiece() {
  if (!pieces_.empty()) {
    SetDeadline(limits_.piece);
    return Send(std::move(pieces_.front().bytes), &Connection::OnPieceWritten);
  }
  if (end_ == End::kNotYet) return SetDeadline({});
  if (end_ == End::kAborted) return Finish();
  on_gone_ = nullptr;
  if (duplex_ || parser_->head.version < 11) return Finish();
  SetDeadline(limits_.piece);
  Send(FormatChunk(""), &Connection::Finish);
}

void Connection::OnPieceWritten() {
  auto done = std::move(pieces_.front().done);
  pieces_.pop_front();
  done(true);
  WriteNextPiece();
}

}  // namespace swarm::http
