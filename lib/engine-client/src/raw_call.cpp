// libcurl only connects here, with TLS if need be: it cannot hand over a connection after a
// request.
#include "engine_client/raw_call.h"

#include <curl/curl.h>
#include <sys/socket.h>

#include <cstdlib>
#include <utility>

#include "base/strings.h"
#include "decoders.h"
#include "failures.h"
#include "transfer_options.h"

namespace swarm::engine {
namespace {

constexpr std::size_t kLargestRawHead = std::size_t{64} * 1024;
// An engine's frames have 32 KiB at most.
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

class CurlRawCall final : public RawCall {
 public:
  CurlRawCall(std::string context, const http::TransferOptions& options)
      : context_(std::move(context)), unsent_(RequestText(options)) {
    if (multi_ == nullptr || easy_ == nullptr) return;
    const auto set = [this](CURLoption option, const std::string& value) {
      if (!value.empty()) curl_easy_setopt(easy_, option, value.c_str());
    };
    set(CURLOPT_URL, options.url);
    set(CURLOPT_UNIX_SOCKET_PATH, options.socket);
    set(CURLOPT_CAINFO, options.tls.authorities);
    set(CURLOPT_SSLCERT, options.tls.certificate);
    set(CURLOPT_SSLKEY, options.tls.key);
    if (!options.tls.authorities.empty()) {
      curl_easy_setopt(easy_, CURLOPT_CAPATH, static_cast<const char*>(nullptr));
    }
    if (!options.connect_to.empty()) {
      connect_to_ = curl_slist_append(nullptr, ("::" + options.connect_to).c_str());
      curl_easy_setopt(easy_, CURLOPT_CONNECT_TO, connect_to_);
    }
    for (const CURLoption flag : {CURLOPT_CONNECT_ONLY, CURLOPT_NOSIGNAL, CURLOPT_QUICK_EXIT}) {
      curl_easy_setopt(easy_, flag, 1L);
    }
    curl_easy_setopt(easy_, CURLOPT_TCP_KEEPALIVE, static_cast<long>(options.socket.empty()));
    curl_easy_setopt(easy_, CURLOPT_PROXY, "");
    curl_easy_setopt(easy_, CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
    curl_easy_setopt(easy_, CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
    const auto limit = std::chrono::ceil<std::chrono::milliseconds>(options.connect_timeout);
    curl_easy_setopt(easy_, CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(limit.count()));
    added_ = curl_multi_add_handle(multi_, easy_) == CURLM_OK;
  }

  ~CurlRawCall() override {
    if (added_) curl_multi_remove_handle(multi_, easy_);
    curl_easy_cleanup(easy_);
    curl_multi_cleanup(multi_);
    curl_slist_free_all(connect_to_);
  }

  std::optional<Reply> Begin() override {
    if (!added_) return Failed(context_, Failure::kInternal, "no memory for another call");
    if (socket_ < 0) {
      if (auto failure = Connect(); failure || socket_ < 0) return failure;
    }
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
    // An engine sends its short message together with the head.
    if (reply.http_status >= 400) return RefusedByEngine(context_, reply.http_status, after_head_);
    return reply;
  }

  int socket() const override { return unsent_.empty() ? socket_ : -1; }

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
    std::size_t taken = 0;
    const CURLcode code = curl_easy_send(easy_, bytes.data(), bytes.size(), &taken);
    if (code != CURLE_OK && code != CURLE_AGAIN) return Lost().status;
    return taken;
  }

  // Below TLS too: an engine takes the end of TCP between two records for the end of the input.
  void EndWriting() override { shutdown(socket_, SHUT_WR); }

 private:
  Reply Lost() const { return Failed(context_, Failure::kConnectionLost, "the connection ended"); }
  Reply NotHttp() const {
    return Broken(context_, {http::TransferResult::kNotHttp, 0, "its head"});
  }

  // Returns a failure. A success sets socket_.
  std::optional<Reply> Connect() {
    int count = 0;
    curl_multi_perform(multi_, &count);
    const CURLMsg* end = curl_multi_info_read(multi_, &count);
    if (end == nullptr) return std::nullopt;
    const CURLcode code = end->data.result;
    if (code == CURLE_OK) curl_easy_getinfo(easy_, CURLINFO_ACTIVESOCKET, &socket_);
    if (socket_ >= 0) return std::nullopt;
    return Failed(context_, Failure::kUnreachable, curl_easy_strerror(code));
  }

  // Returns nothing if it has to wait, and no bytes at the end. They are valid until the next call.
  std::optional<std::string_view> Receive() {
    if (!after_head_.empty()) return received_ = std::exchange(after_head_, {});
    received_.resize(kLargestRawHead);
    std::size_t size = 0;
    const CURLcode code = curl_easy_recv(easy_, received_.data(), received_.size(), &size);
    if (code == CURLE_AGAIN) return std::nullopt;
    return std::string_view(received_).substr(0, code == CURLE_OK ? size : 0);
  }

  const std::string context_;
  CURLM* const multi_ = curl_multi_init();
  CURL* const easy_ = curl_easy_init();
  curl_slist* connect_to_ = nullptr;
  bool added_ = false;
  curl_socket_t socket_ = -1;
  std::string unsent_;
  std::string head_;
  std::string after_head_;
  std::string received_;
  FrameDecoder frames_{kLargestRawFrame};
};

}  // namespace

std::unique_ptr<RawCall> RawCall::Make(const ClientOptions& options, ApiVersion version,
                                       const Request& request) {
  return std::make_unique<CurlRawCall>(
      "engine " + options.address.text + ": " + request.method + " " + request.path,
      TransferOptionsFor(options, request, "/v" + version.ToString()));
}

}  // namespace swarm::engine
