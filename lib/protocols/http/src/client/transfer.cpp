#include "http/transfer.h"

#include <curl/curl.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include <fcntl.h>
#include "base/bundled.h"
#include "base/fd.h"
#include "base/strings.h"
#include "connection_options.h"

namespace swarm::http {
namespace {

constexpr std::size_t kLargestHeaders = 64 << 10;
constexpr long kMostRedirects = 5;
// A transfer that is slower than this for the whole stall_timeout has stalled.
constexpr long kLeastBytesPerSecond = 100;

long Milliseconds(Duration duration) {
  return std::max<long>(1, std::chrono::ceil<std::chrono::milliseconds>(duration).count());
}

TransferResult::Error Classify(CURLcode code, long system_error, std::string_view detail) {
  const auto says = [detail](std::string_view words) { return detail.find(words) != detail.npos; };
  switch (code) {
    case CURLE_OK:
      return TransferResult::kNone;
    case CURLE_COULDNT_RESOLVE_HOST:
      return TransferResult::kNoSuchHost;
    case CURLE_COULDNT_CONNECT:
      return TransferResult::kNoConnection;
    case CURLE_OPERATION_TIMEDOUT:
      return TransferResult::kTimeout;
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CERTPROBLEM:
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_SSL_ISSUER_ERROR:
      return TransferResult::kUntrusted;
    case CURLE_SSL_CONNECT_ERROR:
      // This is how OpenSSL reports a server that does not speak TLS.
      if (says("wrong version number")) return TransferResult::kNotHttp;
      if (system_error == ECONNRESET || says("SSL_ERROR_SYSCALL")) return TransferResult::kLost;
      return TransferResult::kUntrusted;
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_WEIRD_SERVER_REPLY:
    case CURLE_BAD_CONTENT_ENCODING:
      return TransferResult::kNotHttp;
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR:
      // With TLS 1.3 the other side's refusal comes after the handshake, as an alert in its data.
      if (says("alert") && (says("SSL") || says("TLS"))) return TransferResult::kUntrusted;
      if (says("chunked-encoding") || says("chunk hex-length") || says("invalid chunk size") ||
          says("too large") || says("Too large")) {
        return TransferResult::kNotHttp;
      }
      return TransferResult::kLost;
    case CURLE_ABORTED_BY_CALLBACK:
      return TransferResult::kUploadFailed;
    default:
      return TransferResult::kOther;
  }
}

CURLcode ConfigureTls(CURL* /*easy*/, void* context, void* configure) {
  const auto& fn = *static_cast<std::function<bool(ssl_ctx_st*)>*>(configure);
  return fn(static_cast<ssl_ctx_st*>(context)) ? CURLE_OK : CURLE_SSL_CERTPROBLEM;
}

}  // namespace

curl_slist* SetConnectionOptions(CURL* easy, const TransferOptions& options) {
  curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
  // Otherwise ending a transfer would wait for its name lookup, and block all other transfers.
  curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L);
  curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, Milliseconds(options.connect_timeout));
  curl_easy_setopt(easy, CURLOPT_URL, options.url.c_str());
  // HTTP/1.1 gives each request its own connection, so an endless response holds up no other.
  curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
  if (!options.use_proxies || !options.socket.empty()) curl_easy_setopt(easy, CURLOPT_PROXY, "");
  if (!options.socket.empty()) {
    curl_easy_setopt(easy, CURLOPT_UNIX_SOCKET_PATH, options.socket.c_str());
    return nullptr;
  }
  // Keepalive detects a vanished host after two minutes.
  curl_easy_setopt(easy, CURLOPT_TCP_KEEPALIVE, 1L);
  curl_easy_setopt(easy, CURLOPT_TCP_KEEPIDLE, 30L);
  curl_easy_setopt(easy, CURLOPT_TCP_KEEPINTVL, 10L);
  if (options.connect_to.empty()) return nullptr;
  curl_slist* connect_to = curl_slist_append(nullptr, ("::" + options.connect_to).c_str());
  curl_easy_setopt(easy, CURLOPT_CONNECT_TO, connect_to);
  return connect_to;
}

void SetTlsOptions(CURL* easy, const ClientTls& tls, std::function<bool(ssl_ctx_st*)>* configure) {
  curl_easy_setopt(easy, CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
  if (!tls.cache) {
    curl_easy_setopt(easy, CURLOPT_SSL_SESSIONID_CACHE, 0L);
    curl_easy_setopt(easy, CURLOPT_CA_CACHE_TIMEOUT, 0L);
  }
  if (tls.configure || !tls.authorities.empty()) {
    curl_easy_setopt(easy, CURLOPT_CAINFO, tls.configure ? nullptr : tls.authorities.c_str());
    curl_easy_setopt(easy, CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  } else if (const std::string file = base::CaBundleFile(); file != base::kDefaultAuthorities) {
    curl_easy_setopt(easy, CURLOPT_CAINFO, file.c_str());
  }
  if (!tls.more_authorities.empty()) {
    // CURLOPT_CAINFO_BLOB replaces the machine's CA file. On Debian, libcurl still finds the
    // machine's CAs in a folder. On other systems, append the CA file to the blob.
    std::string all(tls.more_authorities);
    if (tls.authorities.empty() && !tls.configure &&
        ::access("/etc/ca-certificates.conf", F_OK) != 0) {
      const base::Fd file(open(base::CaBundleFile().c_str(), O_RDONLY | O_CLOEXEC));
      all += "\n" + base::ReadAll(file.get());
    }
    curl_blob pem{all.data(), all.size(), CURL_BLOB_COPY};
    curl_easy_setopt(easy, CURLOPT_CAINFO_BLOB, &pem);
  }
  if (!tls.certificate.empty()) {
    curl_easy_setopt(easy, CURLOPT_SSLCERT, tls.certificate.c_str());
    curl_easy_setopt(easy, CURLOPT_SSLKEY, tls.key.c_str());
  }
  if (!tls.configure) return;
  curl_easy_setopt(easy, CURLOPT_SSL_CTX_FUNCTION, ConfigureTls);
  curl_easy_setopt(easy, CURLOPT_SSL_CTX_DATA, configure);
}

Transfer::~Transfer() {
  if (added_) curl_multi_remove_handle(driver_.multi_, easy_);
  curl_easy_cleanup(easy_);
  curl_slist_free_all(headers_);
  curl_slist_free_all(connect_to_);
}

Status Transfer::Begin(const TransferOptions& options) {
  static_assert(sizeof error_ >= CURL_ERROR_SIZE);
  easy_ = curl_easy_init();
  if (easy_ == nullptr) return {Code::kInternal, "no memory for another call"};
  curl_easy_setopt(easy_, CURLOPT_PRIVATE, this);
  curl_easy_setopt(easy_, CURLOPT_ERRORBUFFER, error_.data());
  curl_easy_setopt(easy_, CURLOPT_BUFFERSIZE, options.buffer_bytes);
  curl_easy_setopt(easy_, CURLOPT_HEADERFUNCTION, &Transfer::OnHeader);
  curl_easy_setopt(easy_, CURLOPT_HEADERDATA, this);
  curl_easy_setopt(easy_, CURLOPT_WRITEFUNCTION, &Transfer::OnWrite);
  curl_easy_setopt(easy_, CURLOPT_WRITEDATA, this);
  if (options.timeout) curl_easy_setopt(easy_, CURLOPT_TIMEOUT_MS, Milliseconds(*options.timeout));
  if (options.stall_timeout) {
    curl_easy_setopt(easy_, CURLOPT_LOW_SPEED_LIMIT, kLeastBytesPerSecond);
    curl_easy_setopt(easy_, CURLOPT_LOW_SPEED_TIME,
                     std::max(1L, Milliseconds(*options.stall_timeout) / 1000));
  }
  SetConnection(options);
  SetTls(options.tls);
  SetRequest(options);
  const CURLMcode code = curl_multi_add_handle(driver_.multi_, easy_);
  added_ = code == CURLM_OK;
  return added_ ? Status::Ok() : Status(Code::kInternal, curl_multi_strerror(code));
}

void Transfer::SetConnection(const TransferOptions& options) {
  const bool tls = base::EqualsIgnoreCase(options.url.substr(0, 6), "https:");
  connect_to_ = SetConnectionOptions(easy_, options);
  // The allowed protocols also apply to redirects, so https is never redirected to http.
  curl_easy_setopt(easy_, CURLOPT_PROTOCOLS_STR, tls ? "https" : "http,https");
  curl_easy_setopt(easy_, CURLOPT_FOLLOWLOCATION, static_cast<long>(options.follow_redirects));
  curl_easy_setopt(easy_, CURLOPT_MAXREDIRS, kMostRedirects);
  curl_easy_setopt(easy_, CURLOPT_PATH_AS_IS, static_cast<long>(options.path_as_is));
  curl_easy_setopt(easy_, CURLOPT_CONNECT_ONLY, static_cast<long>(options.connect_only));
  // An upload cannot be replayed, so it must not risk a reused connection that is dead.
  curl_easy_setopt(easy_, CURLOPT_FRESH_CONNECT,
                   static_cast<long>(options.fresh || options.upload));
  curl_easy_setopt(easy_, CURLOPT_FORBID_REUSE, static_cast<long>(options.fresh));
}

void Transfer::SetTls(const ClientTls& tls) {
  configure_tls_ = tls.configure;
  SetTlsOptions(easy_, tls, &configure_tls_);
}

void Transfer::SetRequest(const TransferOptions& options) {
  const std::string& method = options.method;
  const char* implied = "GET";
  if (options.upload) {
    implied = "PUT";
    curl_easy_setopt(easy_, CURLOPT_UPLOAD, 1L);
    curl_easy_setopt(easy_, CURLOPT_READFUNCTION, &Transfer::OnRead);
    curl_easy_setopt(easy_, CURLOPT_READDATA, this);
  } else if (!options.body.empty() || method == "POST" || method == "PUT") {
    implied = "POST";
    curl_easy_setopt(easy_, CURLOPT_POSTFIELDS, options.body.empty() ? "" : options.body.data());
    curl_easy_setopt(easy_, CURLOPT_POSTFIELDSIZE_LARGE,
                     static_cast<curl_off_t>(options.body.size()));
  } else if (method == "HEAD") {
    implied = "HEAD";
    curl_easy_setopt(easy_, CURLOPT_NOBODY, 1L);
  }
  // Set a custom method only if necessary, because libcurl would also use it after a redirect.
  if (method != implied) curl_easy_setopt(easy_, CURLOPT_CUSTOMREQUEST, method.c_str());

  // For libcurl, "Name:" removes a header of its own, and "Name;" sends an empty one.
  const auto add = [this](const std::string& line) {
    headers_ = curl_slist_append(headers_, line.c_str());
  };
  if (!options.expect_continue) add("Expect:");
  if (!options.upload && options.body.empty()) add("Content-Type:");
  for (const auto& [name, value] : options.headers) {
    add(name + (value.empty() ? ";" : ": ") += value);
  }
  curl_easy_setopt(easy_, CURLOPT_USERAGENT, "swarmd");
  curl_easy_setopt(easy_, CURLOPT_HTTPHEADER, headers_);
}

void Transfer::TakeHeader(std::string_view line) {
  // A new response begins after a redirect or a 100 Continue.
  if (line.starts_with("HTTP/")) return reply_.headers.clear();
  if (base::Trim(line).empty()) {
    long status = 0;
    curl_easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &status);
    reply_.status = static_cast<int>(status);
    if (status >= 200) observer_.OnHead(reply_);
    return;
  }
  const std::size_t colon = line.find(':');
  if (colon == line.npos) return;
  std::string& value = reply_.headers[base::ToLower(line.substr(0, colon))];
  value.append(value.empty() ? "" : ", ").append(base::Trim(line.substr(colon + 1)));
}

std::size_t Transfer::OnHeader(char* data, std::size_t size, std::size_t count, void* self) {
  auto& transfer = *static_cast<Transfer*>(self);
  transfer.header_bytes_ += size * count;
  if (transfer.header_bytes_ > kLargestHeaders) return CURL_WRITEFUNC_ERROR;
  transfer.TakeHeader({data, size * count});
  return size * count;
}

std::size_t Transfer::OnWrite(char* data, std::size_t size, std::size_t count, void* self) {
  auto& transfer = *static_cast<Transfer*>(self);
  const auto verdict = transfer.observer_.OnBody({data, size * count});
  if (verdict == TransferObserver::Verdict::kTaken) return size * count;
  if (verdict == TransferObserver::Verdict::kAbort) return CURL_WRITEFUNC_ERROR;
  transfer.body_paused_ = true;
  return CURL_WRITEFUNC_PAUSE;
}

std::size_t Transfer::OnRead(char* out, std::size_t size, std::size_t count, void* self) {
  auto& transfer = *static_cast<Transfer*>(self);
  const auto part =
      transfer.observer_.OnUpload(std::as_writable_bytes(std::span(out, size * count)));
  if (part.verdict == TransferObserver::Verdict::kTaken) return part.count;
  if (part.verdict == TransferObserver::Verdict::kAbort) return CURL_READFUNC_ABORT;
  transfer.upload_paused_ = true;
  return CURL_READFUNC_PAUSE;
}

void Transfer::ApplyPauses() {
  int mask = CURLPAUSE_CONT;
  if (body_paused_) mask |= CURLPAUSE_RECV;
  if (upload_paused_) mask |= CURLPAUSE_SEND;
  curl_easy_pause(easy_, mask);
}

void Transfer::ResumeBody() {
  if (std::exchange(body_paused_, false) && added_) ApplyPauses();
}

void Transfer::ResumeUpload() {
  if (std::exchange(upload_paused_, false) && added_) ApplyPauses();
}

void Transfer::OnEnd(int code) {
  curl_multi_remove_handle(driver_.multi_, easy_);
  added_ = false;
  long system_error = 0;
  const char* url = nullptr;
  curl_off_t seconds = 0;
  curl_easy_getinfo(easy_, CURLINFO_OS_ERRNO, &system_error);
  curl_easy_getinfo(easy_, CURLINFO_REDIRECT_URL, &url);
  curl_easy_getinfo(easy_, CURLINFO_RETRY_AFTER, &seconds);
  if (url != nullptr) reply_.redirected_to = url;
  reply_.retry_after = std::chrono::seconds(std::clamp<curl_off_t>(seconds, 0, 86'400));
  if (header_bytes_ > kLargestHeaders) {
    return observer_.OnTransferEnd({TransferResult::kNotHttp, 0, "its answer is too long"});
  }
  const auto result = static_cast<CURLcode>(code);
  const char* detail = error_[0] != '\0' ? error_.data() : curl_easy_strerror(result);
  observer_.OnTransferEnd(
      {Classify(result, system_error, detail), static_cast<int>(system_error), detail});
}

}  // namespace swarm::http
