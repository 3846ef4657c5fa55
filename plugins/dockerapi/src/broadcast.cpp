#include "broadcast.h"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <chrono>
#include <limits>
#include <utility>

#include "base/json.h"
#include "json_message.h"
#include "text/json.h"

namespace swarm::dockerapi {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using Trouble = boost::system::error_code;

constexpr auto kToTakeBytes = std::chrono::seconds(60);
constexpr std::size_t kLongestLine = 1 << 20;
constexpr std::string_view kBegin =
    "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n"
    "Connection: close\r\n\r\n";

std::string InChunk(const std::string& bytes) {
  std::array<char, 24> size{};
  std::snprintf(size.data(), size.size(), "%zx\r\n", bytes.size());
  return size.data() + bytes + "\r\n";
}

std::string LineOf(const char* key, const std::string& text) {
  std::string out = std::string("{\"") + key + "\":";
  text::AppendString(text, out);
  return out + "}\r\n";
}

}  // namespace

// One engine: takes the request, and says how it gets on.
class Broadcast::Listener : public std::enable_shared_from_this<Listener> {
 public:
  Listener(std::weak_ptr<Broadcast> all, std::string engine, const asio::any_io_executor& executor)
      : name(std::move(engine)), all_(std::move(all)), socket_(executor), late_(executor) {
    answer_.body_limit(std::numeric_limits<std::uint64_t>::max());
  }

  const std::string name;
  std::weak_ptr<Closable> attempt;

  bool listens() const { return socket_.is_open(); }

  void Take(Contact contact) {
    socket_ = std::move(contact.socket);
    carrier_ = contact.carrier;
    ReadAnswer();
  }

  void Write(const std::shared_ptr<const std::string>& bytes, std::function<void()> done) {
    late_.expires_after(kToTakeBytes);
    late_.async_wait([weak = weak_from_this()](Trouble cancelled) {
      const auto self = weak.lock();
      if (!cancelled && self) self->End("it takes no more", 0);
    });
    asio::async_write(
        socket_, asio::buffer(*bytes),
        [self = shared_from_this(), bytes, done = std::move(done)](Trouble, std::size_t) {
          self->late_.cancel();
          done();  // if it failed, the answer says why
        });
  }

  void Close() {
    Trouble ignored;
    late_.cancel();
    socket_.close(ignored);
    for (const auto* part : {&attempt, &carrier_}) {
      if (const auto open = part->lock()) open->Close();
    }
  }

  // `status`: of its answer, if it refused.
  void End(const std::string& why, int status) {
    Close();
    const auto all = all_.lock();
    if (!all || std::exchange(ended_, true)) return;
    if (!why.empty()) all->refusals_.push_back({name, status, why});
    all->OnEnded(*this);
  }

 private:
  void ReadAnswer() {
    http::async_read_some(
        socket_, buffer_, answer_,
        [self = shared_from_this()](Trouble trouble, std::size_t) { self->OnRead(trouble); });
  }

  void OnRead(Trouble trouble) {
    const bool over = trouble || answer_.is_done();
    const int status = answer_.is_header_done() ? answer_.get().result_int() : 0;
    if (text_.size() + answer_.get().body().size() > kLongestLine) {
      return End("a line of its answer is longer than 1 MiB", 500);
    }
    if (status != 200) {
      if (!over) return ReadAnswer();
      return status == 0 ? End("it does not answer", 0)
                         : End(MessageOf(answer_.get().body()), status);
    }
    text_ += std::exchange(answer_.get().body(), {});
    std::string lines = TakeLines(over);
    const auto next = [self = shared_from_this(), over, trouble] {
      if (!over) return self->ReadAnswer();
      const bool broken = trouble && trouble != http::error::end_of_stream;
      if (self->error_.empty() && broken) self->error_ = "the connection broke";
      self->End(self->error_, 200);
    };
    const auto all = all_.lock();
    if (lines.empty() || !all) return next();
    all->Tell(lines, next);
  }

  std::string TakeLines(bool all) {
    std::string out;
    std::size_t begin = 0;
    for (std::size_t end = 0; (end = text_.find('\n', begin)) != text_.npos; begin = end + 1) {
      out += NamedLine(std::string_view(text_).substr(begin, end - begin), name, &error_);
    }
    if (all) out += NamedLine(std::string_view(text_).substr(begin), name, &error_);
    text_.erase(0, begin);
    return out;
  }

  static std::string MessageOf(const std::string& body) {
    const std::string message = TextIn(base::ParseJson(body), "message");
    return message.empty() ? body : message;
  }

  const std::weak_ptr<Broadcast> all_;
  Socket socket_;
  asio::steady_timer late_;
  std::weak_ptr<Closable> carrier_;
  boost::beast::flat_buffer buffer_;
  http::response_parser<http::string_body> answer_;
  std::string text_;   // that has come, without its lines so far
  std::string error_;  // the engine's last words
  bool ended_ = false;
};

Broadcast::Broadcast(Socket client, RequestHeader header, std::string rest, int version)
    : client_(std::move(client)),
      header_(std::move(header)),
      rest_(std::move(rest)),
      version_(version) {}

Broadcast::~Broadcast() = default;

void Broadcast::Begin(const std::vector<Destination::Engine>& engines, const std::string& note) {
  unreached_ = unfinished_ = engines.size();
  for (const Destination::Engine& engine : engines) {
    engines_.push_back(
        std::make_shared<Listener>(weak_from_this(), engine.name, client_.get_executor()));
  }
  if (!note.empty()) Tell(LineOf("status", note), nullptr);
  for (std::size_t i = 0; i < engines.size(); ++i) {
    const auto& listener = engines_[i];
    listener->attempt = Reach(client_.get_executor(), engines[i].way,
                              [self = shared_from_this(), listener](Result<Contact> contact) {
                                self->OnReached(*listener, std::move(contact));
                              });
  }
}

void Broadcast::OnReached(Listener& engine, Result<Contact> contact) {
  --unreached_;
  if (!contact.ok()) {
    engine.End(contact.status().message(), 0);
  } else {
    const int newest = contact->newest;
    engine.Take(*std::move(contact));
    const auto header = std::make_shared<const std::string>(HeaderFor(header_, version_, newest));
    ++writing_;
    engine.Write(header, [self = shared_from_this()] {
      if (--self->writing_ == 0 && self->unreached_ == 0) self->PassOn(std::move(self->rest_));
    });
    return;
  }
  if (unreached_ == 0 && writing_ == 0) PassOn(std::move(rest_));
}

void Broadcast::PassOn(std::string bytes) {
  if (closed_) return;
  if (bytes.empty()) return ReadFromClient();
  const auto kept = std::make_shared<const std::string>(std::move(bytes));
  std::vector<std::shared_ptr<Listener>> listening;
  for (const auto& engine : engines_) {
    if (engine->listens()) listening.push_back(engine);
  }
  writing_ = listening.size();
  for (const auto& engine : listening) {
    engine->Write(kept, [self = shared_from_this()] {
      if (--self->writing_ == 0) self->ReadFromClient();
    });
  }
}

void Broadcast::ReadFromClient() {
  if (closed_ || unfinished_ == 0) return;
  client_.async_read_some(asio::buffer(from_client_),
                          [self = shared_from_this()](Trouble trouble, std::size_t size) {
                            // Clients stay until they have the answer.
                            if (trouble) return self->Close();
                            self->PassOn({self->from_client_.data(), size});
                          });
}

void Broadcast::Tell(const std::string& line, std::function<void()> next) {
  if (closed_) return;
  std::string bytes = InChunk(line);
  if (!std::exchange(begun_, true)) bytes.insert(0, kBegin);
  pieces_.push_back({std::move(bytes), std::move(next)});
  if (pieces_.size() == 1) WriteNext();
}

void Broadcast::WriteNext() {
  asio::async_write(client_, asio::buffer(pieces_.front().bytes),
                    [self = shared_from_this()](Trouble trouble, std::size_t) {
                      if (trouble || self->closed_) return self->Close();
                      const Piece written = std::move(self->pieces_.front());
                      self->pieces_.pop_front();
                      if (!self->pieces_.empty()) self->WriteNext();
                      if (written.next) written.next();
                    });
}

void Broadcast::OnEnded(Listener&) {
  if (--unfinished_ == 0) Finish();
}

void Broadcast::Finish() {
  std::vector<Refusal> answered;
  for (const Refusal& refusal : refusals_) {
    if (refusal.status != 0) answered.push_back(refusal);
  }
  const bool nobody_did_it = refusals_.size() == engines_.size();
  if (!begun_ && nobody_did_it) {
    const std::vector<Refusal>& why = answered.empty() ? refusals_ : answered;
    const int status = answered.empty() ? 503 : answered.front().status;
    std::string body = "{\"message\":";
    text::AppendString(WordsOf(why), body);
    body += "}\n";
    begun_ = true;
    pieces_.push_back(
        {"HTTP/1.1 " + std::to_string(status == 200 ? 500 : status) +
             " Refused\r\nContent-Type: application/json\r\nConnection: close\r\nContent-Length: " +
             std::to_string(body.size()) + "\r\n\r\n" + body,
         [this] { Close(); }});
    if (pieces_.size() == 1) WriteNext();
    return;
  }
  // Engines that could not be reached are only named: the others did what they were asked for.
  for (const Refusal& refusal : refusals_) {
    if (refusal.status == 0 && !nobody_did_it) {
      Tell(LineOf("status", refusal.engine + ": left out: " + refusal.why), nullptr);
    }
  }
  const std::vector<Refusal>& why = nobody_did_it && answered.empty() ? refusals_ : answered;
  if (!why.empty()) {
    const std::string words = WordsOf(why);
    std::string detail = "{\"errorDetail\":{\"message\":";
    text::AppendString(words, detail);
    detail += "},\"error\":";
    text::AppendString(words, detail);
    Tell(detail + "}\r\n", nullptr);
  }
  // An empty chunk ends the answer.
  Tell("", [this] { Close(); });
}

void Broadcast::Close() {
  if (std::exchange(closed_, true)) return;
  for (const auto& engine : engines_) engine->Close();
  Trouble ignored;
  client_.close(ignored);
}

}  // namespace swarm::dockerapi
