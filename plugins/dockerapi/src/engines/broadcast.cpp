#include "engines/broadcast.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/json.h"
#include "engines/dial.h"
#include "engines/progress.h"
#include "json_message.h"

namespace swarm::dockerapi {
namespace {

// An engine that accepts no data for this long is dropped, because it would stall all others.
constexpr Duration kUploadStall = std::chrono::seconds(60);
constexpr std::size_t kLongestProgressLine = 1 << 20;

// Sends one request to several engines. The callbacks of its pending reads and writes own this
// object, so it lives until all of them have run.
class Broadcast : public std::enable_shared_from_this<Broadcast> {
 public:
  explicit Broadcast(http::HandOver request) : request_(std::move(request)) {
    // Each engine would answer the Expect header, but the client expects only one answer.
    request_.head.Erase("Expect");
  }

  void Begin(const RouteTarget& target) {
    writing_ = unfinished_ = target.engines.size();
    if (!target.note.empty()) SendToClient(Line({{"status", target.note}}));
    for (const RouteTarget::Engine& engine : target.engines) {
      EngineConnection& to = connections_.emplace_back();
      to.name = engine.name;
      to.stream = DialEngine(request_.io, engine.endpoint, request_.head,
                             [this, self = shared_from_this(), &to](const Result<int>& version) {
                               if (!version.ok()) {
                                 End(to, version.status().message(), 0);
                                 return OnUploaded();
                               }
                               Upload(to, FormatForEngine(request_.head, *version) + request_.rest);
                               ReadProgress(to);
                             });
    }
  }

 private:
  struct EngineConnection {
    std::string name;
    std::shared_ptr<http::Stream> stream;
    std::unique_ptr<Timer> stall_timer;
    std::string input;
    std::unique_ptr<http::Parser> answer =
        http::Parser::Make(http::Parser::Kind::kResponse, kLargestEngineHead);
    std::string error;  // the error in the engine's progress lines, if any
    bool ended = false;
  };
  struct Piece {
    std::string bytes;
    Function<void()> next;  // runs once the bytes are written to the client
  };

  static std::string Line(const Json& object) { return base::WriteJson(object) + "\r\n"; }

  void Upload(EngineConnection& to, std::string bytes) {
    to.stall_timer =
        request_.io.After(kUploadStall, [this, &to] { End(to, "it accepts no more data", 0); });
    // Ignore a write error: the engine's response will give the reason.
    to.stream->Write(std::move(bytes), [this, self = shared_from_this(), &to](const Status&) {
      to.stall_timer.reset();
      OnUploaded();
    });
  }

  // The client's body is read as fast as the slowest engine takes it.
  void OnUploaded() {
    if (--writing_ > 0 || unfinished_ == 0) return;
    request_.client->Read([this, self = shared_from_this()](const Result<std::string_view>& bytes) {
      // Clients keep the connection open until they have the response, so EOF means an abort.
      if (!bytes.ok() || bytes->empty()) return Close();
      for (EngineConnection& to : connections_) {
        if (to.ended) continue;
        ++writing_;
        Upload(to, std::string(*bytes));
      }
    });
  }

  void ReadProgress(EngineConnection& from) {
    from.stream->Read([this, self = shared_from_this(),
                       &from](const Result<std::string_view>& bytes) {
      if (from.ended) return;
      if (!bytes.ok()) return OnProgress(from, http::Parser::State::kMalformed);
      from.input += *bytes;
      OnProgress(from, bytes->empty() ? from.answer->ReadEnd() : from.answer->Read(&from.input));
    });
  }

  void OnProgress(EngineConnection& from, http::Parser::State state) {
    using State = http::Parser::State;
    const bool over = state != State::kInHead && state != State::kInBody;
    const int status = from.answer->head.status;
    std::string& body = from.answer->body;
    if (body.size() > kLongestProgressLine) {
      return End(from, "a line of its answer is longer than 1 MiB", 500);
    }
    if (status != 200) {
      if (!over) return ReadProgress(from);
      if (status == 0) return End(from, "it does not answer", 0);
      const std::string message = TextIn(base::ParseJson(body), "message");
      return End(from, message.empty() ? body : message, status);
    }
    if (over) body += '\n';
    std::string lines;
    std::size_t begin = 0;
    for (std::size_t end = 0; (end = body.find('\n', begin)) != body.npos; begin = end + 1) {
      lines += PrefixWithEngineName(std::string_view(body).substr(begin, end - begin), from.name,
                                    &from.error);
    }
    body.erase(0, begin);
    if (over && state != State::kDone && from.error.empty()) from.error = "the connection broke";
    const auto next = [this, &from, over] {
      over ? End(from, from.error, 200) : ReadProgress(from);
    };
    lines.empty() ? next() : SendToClient(lines, next);
  }

  // Finishes with one engine. `why` is empty on success. `status` is the engine's HTTP status, or 0
  // if it has not responded.
  void End(EngineConnection& engine, const std::string& why, int status) {
    engine.stream->Close();
    if (std::exchange(engine.ended, true)) return;
    if (!why.empty()) refusals_.push_back({engine.name, status, why});
    if (--unfinished_ == 0) Finish();
  }

  void Finish() {
    std::vector<Refusal> answered;
    std::copy_if(refusals_.begin(), refusals_.end(), std::back_inserter(answered),
                 [](const Refusal& refusal) { return refusal.status != 0; });
    const bool all_failed = refusals_.size() == connections_.size();
    const std::vector<Refusal>& errors = all_failed && answered.empty() ? refusals_ : answered;
    if (all_failed && !response_started_) {
      const int status = answered.empty() ? 503 : answered.front().status;
      return http::ReplyAndClose(
          request_.client,
          request_.error_response(status == 200 ? 500 : status, FormatRefusals(errors)));
    }
    // Unreachable engines are reported, but are not an error if the others have succeeded.
    for (const Refusal& refusal : refusals_) {
      if (refusal.status != 0 || all_failed) continue;
      SendToClient(Line({{"status", refusal.engine + ": left out: " + refusal.why}}));
    }
    if (!errors.empty()) {
      const std::string words = FormatRefusals(errors);
      SendToClient(Line({{"errorDetail", {{"message", words}}}, {"error", words}}));
    }
    SendToClient("", [this] { request_.client->Finish(); });
  }

  void SendToClient(const std::string& lines, Function<void()> next = nullptr) {
    std::string bytes;
    if (!std::exchange(response_started_, true)) {
      bytes = http::FormatResponseHead({200, "", "application/json"}, {}, {});
    }
    pieces_.push_back({bytes + http::FormatChunk(lines), std::move(next)});
    if (pieces_.size() == 1) WriteNext();
  }

  void WriteNext() {
    request_.client->Write(std::move(pieces_.front().bytes),
                           [this, self = shared_from_this()](const Status& status) {
                             if (!status.ok()) return Close();
                             auto next = std::move(pieces_.front().next);
                             pieces_.pop_front();
                             if (!pieces_.empty()) WriteNext();
                             if (next) next();
                           });
  }

  void Close() {
    for (const EngineConnection& engine : connections_) engine.stream->Close();
    // If all engines have finished, ending the response closes the connection gracefully.
    if (unfinished_ > 0) request_.client->Close();
  }

  http::HandOver request_;
  std::deque<EngineConnection> connections_;
  std::size_t unfinished_ = 0;  // number of engines that are still responding
  std::size_t writing_ = 0;     // number of engines with an upload in progress
  std::vector<Refusal> refusals_;
  std::deque<Piece> pieces_;       // queued for the client; the first is being written
  bool response_started_ = false;  // whether the response has begun
};

}  // namespace

void BroadcastToEngines(http::HandOver request, const RouteTarget& target) {
  std::make_shared<Broadcast>(std::move(request))->Begin(target);
}

}  // namespace swarm::dockerapi
