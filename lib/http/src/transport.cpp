#include <curl/curl.h>

#include <algorithm>
#include <atomic>
#include <cctype>
#include <deque>
#include <map>
#include <mutex>
#include <string_view>

#include "http/transport.h"

namespace swarm::http {
namespace {

constexpr std::size_t kLargestBody = 4 << 20;
constexpr std::size_t kLargestHeaders = 64 << 10;
constexpr long kMostRedirects = 5;
// A download that is slower than this for the whole timeout has stalled.
constexpr long kLeastBytesPerSecond = 100;
constexpr long kDownloadBuffer = 256 << 10;
constexpr long kConnectMs = 10'000;
constexpr int kPollMs = 1000;

struct FreeEasy {
  void operator()(CURL* easy) const { curl_easy_cleanup(easy); }
};
struct FreeList {
  void operator()(curl_slist* list) const { curl_slist_free_all(list); }
};

// One request under way.
struct Transfer {
  Request request;
  Function<void(Result<Reply>)> done;
  std::unique_ptr<CURL, FreeEasy> easy;
  std::unique_ptr<curl_slist, FreeList> headers;
  char error[CURL_ERROR_SIZE] = "";
  Reply reply;
  std::size_t header_bytes = 0;
  bool too_long = false;

  bool Take(std::size_t used, std::size_t more, std::size_t limit) {
    too_long = too_long || more > limit - used;
    return !too_long;
  }
};

std::size_t TakeBody(char* data, std::size_t size, std::size_t count, void* opaque) {
  auto& transfer = *static_cast<Transfer*>(opaque);
  const std::size_t bytes = size * count;
  if (transfer.request.receiver) {
    long status = 0;
    curl_easy_getinfo(transfer.easy.get(), CURLINFO_RESPONSE_CODE, &status);
    transfer.reply.status = static_cast<int>(status);
    if (status / 100 == 2) {
      return transfer.request.receiver->Take(transfer.reply, {data, bytes}) ? bytes : 0;
    }
  }
  if (!transfer.Take(transfer.reply.body.size(), bytes, kLargestBody)) return 0;
  transfer.reply.body.append(data, bytes);
  return bytes;
}

int EndIfUnwanted(void* receiver, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<Receiver*>(receiver)->Wanted() ? 0 : 1;
}

std::string_view Trimmed(std::string_view text) {
  const std::size_t first = text.find_first_not_of(" \t\r\n");
  if (first == text.npos) return {};
  return text.substr(first, text.find_last_not_of(" \t\r\n") + 1 - first);
}

std::size_t TakeHeader(char* data, std::size_t size, std::size_t count, void* opaque) {
  auto& transfer = *static_cast<Transfer*>(opaque);
  const std::string_view line(data, size * count);
  if (!transfer.Take(transfer.header_bytes, line.size(), kLargestHeaders)) return 0;
  transfer.header_bytes += line.size();
  // The answer after a redirect begins anew.
  if (line.starts_with("HTTP/")) transfer.reply.headers.clear();
  const std::size_t colon = line.find(':');
  if (colon == line.npos) return line.size();
  std::string name(line.substr(0, colon));
  std::transform(name.begin(), name.end(), name.begin(),
                 [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  std::string& value = transfer.reply.headers[name];
  value += (value.empty() ? "" : ", ") + std::string(Trimmed(line.substr(colon + 1)));
  return line.size();
}

// libcurl's own data, which is counted: without a part in it, the end of another user would take it
// away.
struct CurlData {
  CurlData() { curl_global_init(CURL_GLOBAL_DEFAULT); }
  ~CurlData() { curl_global_cleanup(); }
  CurlData(const CurlData&) = delete;
  CurlData& operator=(const CurlData&) = delete;
};

class CurlTransport final : public Transport {
 public:
  CurlTransport(Runtime& runtime, Options options)
      : options_(std::move(options)),
        multi_(curl_multi_init()),
        loop_(runtime.NewLoop(options_.name, LoopKind::kThread)) {}
  ~CurlTransport() override {
    stopping_ = true;
    curl_multi_wakeup(multi_);
    loop_->Stop();
    for (auto& [easy, transfer] : transfers_) curl_multi_remove_handle(multi_, easy);
    transfers_.clear();
    curl_multi_cleanup(multi_);
  }

  void Send(Request request, Function<void(Result<Reply>)> done) override {
    auto transfer = std::make_unique<Transfer>();
    transfer->request = std::move(request);
    transfer->done = std::move(done);
    const std::lock_guard lock(mutex_);
    waiting_.push_back(std::move(transfer));
    if (std::exchange(running_, true)) {
      curl_multi_wakeup(multi_);
    } else {
      loop_->Post([this] { Run(); });
    }
  }

 private:
  // On the loop's thread, until nothing is left to do.
  void Run() {
    while (!stopping_ && Begin()) {
      int running = 0;
      (void)curl_multi_perform(multi_, &running);
      Finish();
      if (!transfers_.empty()) curl_multi_poll(multi_, nullptr, 0, kPollMs, nullptr);
    }
  }

  // Returns false if there is nothing to wait for.
  bool Begin() {
    const std::lock_guard lock(mutex_);
    while (!waiting_.empty() && transfers_.size() < options_.most_at_once) {
      std::unique_ptr<Transfer> transfer = std::move(waiting_.front());
      waiting_.pop_front();
      SetUp(*transfer);
      CURL* easy = transfer->easy.get();
      curl_multi_add_handle(multi_, easy);
      transfers_.emplace(easy, std::move(transfer));
    }
    running_ = !transfers_.empty();
    return running_;
  }

  void SetUp(Transfer& transfer) const {
    CURL* easy = curl_easy_init();
    transfer.easy.reset(easy);
    const Request& request = transfer.request;
    for (const auto& [name, value] : request.headers) {
      std::string line = name;
      line.append(": ").append(value);
      transfer.headers.reset(curl_slist_append(transfer.headers.release(), line.c_str()));
    }
    const bool tls = request.url.starts_with("https:");
    const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(options_.timeout).count();
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, transfer.error);
    curl_easy_setopt(easy, CURLOPT_PRIVATE, &transfer);
    curl_easy_setopt(easy, CURLOPT_URL, request.url.c_str());
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, tls ? "https" : "http");
    curl_easy_setopt(easy, CURLOPT_REDIR_PROTOCOLS_STR, tls ? "https" : "http,https");
    curl_easy_setopt(easy, CURLOPT_FOLLOWLOCATION, 1L);
    curl_easy_setopt(easy, CURLOPT_MAXREDIRS, kMostRedirects);
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    // A name that nobody resolves does not hold up the end.
    curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L);
    curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, kConnectMs);
    if (request.receiver) {
      curl_easy_setopt(easy, CURLOPT_LOW_SPEED_LIMIT, kLeastBytesPerSecond);
      curl_easy_setopt(easy, CURLOPT_LOW_SPEED_TIME, std::max(1L, static_cast<long>(ms / 1000)));
      curl_easy_setopt(easy, CURLOPT_BUFFERSIZE, kDownloadBuffer);
      curl_easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, EndIfUnwanted);
      curl_easy_setopt(easy, CURLOPT_XFERINFODATA, request.receiver.get());
      curl_easy_setopt(easy, CURLOPT_NOPROGRESS, 0L);
    } else {
      curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, static_cast<long>(ms));
    }
    curl_easy_setopt(easy, CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
    curl_easy_setopt(easy, CURLOPT_USERAGENT, "swarmd");
    curl_easy_setopt(easy, CURLOPT_HTTPHEADER, transfer.headers.get());
    if (!options_.authorities.empty()) {
      curl_easy_setopt(easy, CURLOPT_CAINFO, options_.authorities.c_str());
      curl_easy_setopt(easy, CURLOPT_CAPATH, static_cast<const char*>(nullptr));
    }
    if (!options_.more_authorities.empty()) {
      // This replaces the machine's bundle. libcurl still looks into the machine's folder of
      // authorities, which holds the same certificates.
      curl_blob pem{const_cast<char*>(options_.more_authorities.data()),
                    options_.more_authorities.size(), CURL_BLOB_NOCOPY};
      curl_easy_setopt(easy, CURLOPT_CAINFO_BLOB, &pem);
    }
    if (request.direct) curl_easy_setopt(easy, CURLOPT_PROXY, "");
    if (!request.socket.empty()) {
      curl_easy_setopt(easy, CURLOPT_UNIX_SOCKET_PATH, request.socket.c_str());
      curl_easy_setopt(easy, CURLOPT_PROXY, "");
    }
    if (request.method == "HEAD") curl_easy_setopt(easy, CURLOPT_NOBODY, 1L);
    if (request.method != "GET" && request.method != "HEAD") {
      // Named, it would also be the method after a redirect.
      if (request.method != "POST") {
        curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, request.method.c_str());
      }
      curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE, static_cast<long>(request.body.size()));
      curl_easy_setopt(easy, CURLOPT_POSTFIELDS, request.body.data());
    }
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, TakeBody);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, &transfer);
    curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, TakeHeader);
    curl_easy_setopt(easy, CURLOPT_HEADERDATA, &transfer);
  }

  void Finish() {
    int left = 0;
    while (const CURLMsg* message = curl_multi_info_read(multi_, &left)) {
      if (message->msg != CURLMSG_DONE) continue;
      const CURLcode code = message->data.result;
      CURL* easy = message->easy_handle;
      curl_multi_remove_handle(multi_, easy);
      auto ended = transfers_.extract(easy);
      Transfer& transfer = *ended.mapped();
      long status = 0;
      curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
      transfer.reply.status = static_cast<int>(status);
      long redirects = 0;
      const char* url = nullptr;
      curl_easy_getinfo(easy, CURLINFO_REDIRECT_COUNT, &redirects);
      curl_easy_getinfo(easy, CURLINFO_EFFECTIVE_URL, &url);
      if (redirects > 0 && url != nullptr) transfer.reply.redirected_to = url;
      curl_off_t seconds = 0;
      curl_easy_getinfo(easy, CURLINFO_RETRY_AFTER, &seconds);
      transfer.reply.retry_after = std::chrono::seconds(std::clamp<curl_off_t>(seconds, 0, 86'400));
      auto result = code == CURLE_OK ? Result<Reply>(std::move(transfer.reply))
                                     : Result<Reply>(Explain(code, transfer));
      transfer.done(std::move(result));
    }
  }

  static Status Explain(CURLcode code, const Transfer& transfer) {
    if (transfer.too_long) return {Code::kUnavailable, "its answer is too long"};
    const std::string why = transfer.error[0] != '\0' ? transfer.error : curl_easy_strerror(code);
    return {code == CURLE_OPERATION_TIMEDOUT ? Code::kDeadlineExceeded : Code::kUnavailable, why};
  }

  const CurlData curl_;
  const Options options_;
  CURLM* const multi_;
  std::atomic<bool> stopping_ = false;
  std::map<CURL*, std::unique_ptr<Transfer>> transfers_;  // of the loop
  std::mutex mutex_;
  std::deque<std::unique_ptr<Transfer>> waiting_;  // guarded by mutex_
  bool running_ = false;                           // guarded by mutex_
  const std::unique_ptr<Loop> loop_;
};

}  // namespace

std::string Escape(std::string_view text) {
  static constexpr std::string_view kHex = "0123456789ABCDEF";
  static constexpr std::string_view kPlain = "-._~";
  std::string out;
  out.reserve(text.size());
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                       kPlain.find(c) != kPlain.npos;
    if (plain) {
      out += c;
    } else {
      out += {'%', kHex[byte >> 4], kHex[byte & 15]};
    }
  }
  return out;
}

std::unique_ptr<Transport> MakeTransport(Runtime& runtime, Options options) {
  return std::make_unique<CurlTransport>(runtime, std::move(options));
}

}  // namespace swarm::http
