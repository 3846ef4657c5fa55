#include "engines/dial.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <utility>

#include "request.h"

namespace swarm::dockerapi {
namespace {

constexpr Duration kDialTimeout = std::chrono::seconds(30);

// Returns the number after `prefix`, or 0 if the text does not begin with `prefix`.
int NumberAfter(std::string_view prefix, std::string_view text) {
  int number = 0;
  if (text.starts_with(prefix)) {
    std::from_chars(text.data() + prefix.size(), text.data() + text.size(), number);
  }
  return number;
}

class EngineDial : public std::enable_shared_from_this<EngineDial> {
 public:
  EngineDial(int version, Function<void(const Result<int>&)> done)
      : version_(version), done_(std::move(done)) {}

  std::shared_ptr<http::Stream> Begin(http::IoThread& io, const EngineEndpoint& engine) {
    const engine::Address& address = engine.address;
    name_ = address.local() ? address.path : address.text;
    http::DialTarget target{address.path, address.host, address.port, {}};
    if (const auto& tls = engine.tls) target.tls = {tls->ca, tls->cert, tls->key, tls->server_name};
    timeout_ = io.After(kDialTimeout, [this] { Fail("no answer in time"); });
    stream_ = io.Dial(target, [self = shared_from_this()](const Status& status) {
      status.ok() ? self->Ping("") : self->Fail(status.message());
    });
    return stream_;
  }

 private:
  void Ping(const std::string& prefix) {
    answer_ = http::Parser::Make(http::Parser::Kind::kResponseToHead, kLargestEngineHead);
    stream_->Write("HEAD " + prefix + "/_ping HTTP/1.1\r\nHost: docker\r\n\r\n",
                   [self = shared_from_this()](const Status& status) {
                     status.ok() ? self->ReadAnswer() : self->Fail(status.message());
                   });
  }

  void ReadAnswer() {
    stream_->Read([this, self = shared_from_this()](const Result<std::string_view>& bytes) {
      if (!bytes.ok()) return Fail(bytes.status().message());
      if (bytes->empty()) return Fail("it has closed the connection");
      input_ += *bytes;
      const http::Parser::State state = answer_->Read(&input_);
      if (state == http::Parser::State::kInHead) return ReadAnswer();
      if (state != http::Parser::State::kDone) return Fail("its answer is not HTTP");
      OnAnswer();
    });
  }

  // The client has chosen its API version for this node, but the engine may not support it. The
  // first ping returns the engine's newest version. If the client's version is older, a second ping
  // tries that version, and the status 400 means that the engine has dropped it.
  void OnAnswer() {
    if (newest_ > 0)
      return End(answer_->head.status == 400 ? std::min(newest_, kApiVersion) : version_);
    newest_ = NumberAfter("1.", answer_->head.Find("Api-Version"));
    if (newest_ <= 0 || version_ <= 0) return End(0);
    if (version_ >= std::min(newest_, kApiVersion)) return End(std::min(version_, newest_));
    Ping("/v1." + std::to_string(version_));
  }

  void Fail(const std::string& why) {
    stream_->Close();
    End(Status(Code::kUnavailable, "the engine at " + name_ + " does not answer: " + why));
  }

  void End(const Result<int>& version) {
    timeout_.reset();
    if (auto done = std::exchange(done_, nullptr)) done(version);
  }

  const int version_;  // the client's API version
  int newest_ = 0;     // the engine's newest API version
  Function<void(const Result<int>&)> done_;
  std::string name_;
  std::unique_ptr<Timer> timeout_;
  std::shared_ptr<http::Stream> stream_;
  std::string input_;
  std::unique_ptr<http::Parser> answer_;
};

}  // namespace

std::shared_ptr<http::Stream> DialEngine(http::IoThread& io, const EngineEndpoint& engine,
                                         const http::MessageHead& request,
                                         Function<void(const Result<int>&)> done) {
  return std::make_shared<EngineDial>(NumberAfter("/v1.", request.target), std::move(done))
      ->Begin(io, engine);
}

void ReplaceTarget(const std::string& target, http::MessageHead* head) {
  const int version = NumberAfter("/v1.", head->target);
  head->target = (version > 0 ? "/v1." + std::to_string(version) : "") + target;
}

std::string FormatForEngine(http::MessageHead head, int version) {
  if (version > 0) {
    head.target.replace(0, head.target.find('/', 1), "/v1." + std::to_string(version));
  }
  // Close the connection afterwards, or the client's next request would go to this engine too.
  head.Erase("Connection");
  head.headers.emplace_back("Connection",
                            head.Find("Upgrade").empty() ? "close" : "Upgrade, close");
  return http::FormatRequestHead(head);
}

}  // namespace swarm::dockerapi
