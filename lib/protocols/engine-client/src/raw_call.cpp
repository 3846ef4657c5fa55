#include "engine_client/raw_call.h"

#include <sys/socket.h>

#include <cstdlib>
#include <utility>

#include "base/strings.h"
#include "decoders.h"
#include "failures.h"
#include "http/raw_connection.h"
#include "transfer_options.h"

namespace swarm::engine {
namespace {

constexpr std::size_t kLargestRawHead = std::size_t{64} * 1024;
// This limit is ample, because an engine's frames have at most 32 KiB.
constexpr std::size_t kLargestRawFrame = std::size_t{256} * 1024;

std::string RequestText(const http::TransferOptions& options) {
  const std::size_t host = options.url.find("//") + 2;
  const std::size_t target = options.url.find('/', host);
  std::string out = options.method + " " + options.url.substr(target) +
                    " HTTP/1.1\r\nHost: " + options.url.substr(host, target - host) +
                    "\r\nUser-Agent: swarmd\r\n";
  for (const auto& [name, value] : options.headers) {
    out.append(name).append(": ").append(value).append("\r\n");
  }
  out += "Content-Length: " + std::to_string(options.body.size()) + "\r\n\r\n";
  return out.append(options.body);
}

class ConnectedCall final : public RawCall {
 public:
  ConnectedCall(std::string context, const http::TransferOptions& options)
      : context_(std::move(context)), connection_(options), unsent_(RequestText(options)) {}

  std::optional<Reply> Begin() override {
    const std::optional<Status> connected = connection_.Connect();
    if (!connected) return std::nullopt;
    if (!connected->ok()) return Failed(context_, Failure::kUnreachable, connected->message());
    while (!unsent_.empty()) {
      const Result<std::size_t> taken = Write(unsent_);
      if (!taken.ok()) return Lost();
      if (*taken == 0) return std::nullopt;
      unsent_.erase(0, *taken);
    }
    std::size_t end = 0;
    for (end = head_.find("\r\n\r\n"); end == std::string::npos; end = head_.find("\r\n\r\n")) {
      if (head_.size() > kLargestRawHead) return NotHttp();
      const std::optional<std::string_view> bytes = Receive();
      if (!bytes) return std::nullopt;
      if (bytes->empty()) return Lost();
      head_ += *bytes;
    }
    after_head_ = head_.substr(end + 4);
    head_.resize(end);
    if (!head_.starts_with("HTTP/1.") || head_.size() < 12) return NotHttp();
    Reply reply;
    reply.context = context_;
    reply.http_status = static_cast<int>(std::strtol(head_.c_str() + 9, nullptr, 10));
    // An engine sends its short error message together with the head, so no further read is needed.
    if (reply.http_status >= 400) return RefusedByEngine(context_, reply.http_status, after_head_);
    if (reply.http_status != 101 && reply.http_status / 100 != 2) return NotHttp();
    return reply;
  }

  int socket() const override { return unsent_.empty() ? connection_.socket() : -1; }

  std::string Header(std::string_view name) const override {
    for (const std::string& line : base::SplitNonEmpty(head_, "\r\n")) {
      const std::string_view text = line;
      const std::size_t colon = text.find(':');
      if (colon != text.npos && base::EqualsIgnoreCase(text.substr(0, colon), name)) {
        return std::string(base::Trim(text.substr(colon + 1)));
      }
    }
    return {};
  }

  std::optional<Result<Frame>> Read(FrameFormat format) override {
    for (;;) {
      Frame frame;
      const Step step = frames_.Next(frame);
      if (step == Step::kItem && frame.data.empty()) continue;
      if (step == Step::kItem) return frame;
      if (step != Step::kMore) {
        return Failed(context_, Failure::kGarbage, "the answer is not made of frames").status;
      }
      const std::optional<std::string_view> bytes = Receive();
      if (!bytes) return std::nullopt;
      if (bytes->empty() && !frames_.AtEnd()) return Lost().status;
      if (bytes->empty() || format == FrameFormat::kRaw) return Frame{Frame::kStdout, *bytes};
      frames_.Push(*bytes);
    }
  }

  Result<std::size_t> Write(std::string_view bytes) override {
    const std::optional<std::size_t> taken = connection_.Send(bytes);
    if (!taken) return Lost().status;
    return *taken;
  }

  // This also works under TLS: an engine treats a TCP FIN between two records as the end of input.
  void EndWriting() override { shutdown(connection_.socket(), SHUT_WR); }

 private:
  Reply Lost() const { return Failed(context_, Failure::kConnectionLost, "the connection ended"); }
  Reply NotHttp() const {
    return Broken(context_, {http::TransferResult::kNotHttp, 0, "its head"});
  }

  // Returns the next bytes, which are valid until the next call. Returns nothing if it has to wait,
  // and an empty text at the end of the connection.
  std::optional<std::string_view> Receive() {
    if (!after_head_.empty()) return received_ = std::exchange(after_head_, {});
    received_.resize(kLargestRawHead);
    const std::optional<std::size_t> size = connection_.Receive(received_);
    if (!size) return std::nullopt;
    return std::string_view(received_).substr(0, *size);
  }

  const std::string context_;
  http::RawConnection connection_;
  std::string unsent_;
  std::string head_;
  std::string after_head_;
  std::string received_;
  FrameDecoder frames_{kLargestRawFrame};
};

}  // namespace

std::unique_ptr<RawCall> RawCall::Make(const ClientOptions& options, ApiVersion version,
                                       const Request& request) {
  return std::make_unique<ConnectedCall>(
      "engine " + options.address.text + ": " + request.method + " " + request.path,
      TransferOptionsFor(options, request, "/v" + version.ToString()));
}

}  // namespace swarm::engine
