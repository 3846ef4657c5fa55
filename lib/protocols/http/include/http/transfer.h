// One HTTP request and its answer, run by a Driver, the event loop of HTTP clients (http/driver.h).
// Most users want the simpler kit/http.h.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "http/driver.h"
#include "http/message.h"
#include "kit/http.h"

struct curl_slist;
struct ssl_ctx_st;

namespace swarm::http {

struct ClientTls {
  std::string authorities;  // a PEM file with the trusted CAs; if empty, the machine's
  // PEM text with CAs that are trusted in addition to the machine's. It must outlive the transfer.
  std::string_view more_authorities;
  std::string certificate;  // a PEM file; if empty, no client certificate is sent
  std::string key;
  // Whether new connections may reuse TLS sessions and the CAs that were loaded before.
  bool cache = true;
  // If this is set, no CA is loaded, and the function prepares OpenSSL's context instead.
  std::function<bool(ssl_ctx_st*)> configure;
};

struct TransferOptions {
  std::string method = "GET";
  std::string url;
  HeaderList headers;
  std::string_view body;  // must outlive the transfer
  bool upload = false;    // the body comes from TransferObserver::OnUpload
  // Whether to send "Expect: 100-continue" before a large body, which costs a round trip.
  bool expect_continue = false;
  bool path_as_is = false;  // "." and ".." in the path are left to the server
  // Follows a few redirects, never from https to http, and sends Authorization to no other host or
  // port.
  bool follow_redirects = false;

  std::string socket;         // a unix socket to connect to instead of the URL's host
  std::string connect_to;     // a "host:port" to connect to instead of the URL's host
  bool use_proxies = false;   // use the proxies that the environment names
  bool fresh = false;         // the request gets a connection of its own
  bool connect_only = false;  // no request is sent
  ClientTls tls;

  Duration connect_timeout = std::chrono::seconds(10);
  std::optional<Duration> timeout;        // for the whole transfer
  std::optional<Duration> stall_timeout;  // the longest time in which almost nothing arrives
  long buffer_bytes = 16 << 10;
};

struct TransferResult {
  enum Error : unsigned char {
    kNone,
    kNoSuchHost,
    kNoConnection,  // `system_error` says why, if it is not 0
    kTimeout,
    kUntrusted,  // either side refuses the other's certificate
    kNotHttp,
    kLost,          // the connection ended before the whole answer
    kUploadFailed,  // OnUpload returned kAbort
    kOther,
  };
  Error error = kNone;
  int system_error = 0;
  std::string detail = {};  // libcurl's error message
};

// Threading: [io]. Among these callbacks, only OnTransferEnd may begin or destroy transfers.
class TransferObserver {
 public:
  enum class Verdict : unsigned char { kTaken, kLater, kAbort };
  struct Upload {
    Verdict verdict = Verdict::kTaken;
    // The number of bytes provided. kTaken with a count of 0 ends the body.
    std::size_t count = 0;
  };

  virtual ~TransferObserver() = default;
  // `head` has the status and the headers.
  virtual void OnHead(const Reply& /*head*/) noexcept {}
  // After kLater, the same bytes come again once ResumeBody is called.
  virtual Verdict OnBody(std::string_view bytes) noexcept = 0;
  // Fills `out` with more of the request's body. After kLater, ResumeUpload asks again.
  virtual Upload OnUpload(std::span<std::byte> /*out*/) noexcept { return {}; }
  virtual void OnTransferEnd(const TransferResult& result) noexcept = 0;
};

// Threading: [io]. Destroying an unfinished transfer closes its connection.
class Transfer {
 public:
  // `observer` must outlive the transfer.
  Transfer(Driver& driver, TransferObserver& observer) : driver_(driver), observer_(observer) {}
  ~Transfer();
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  // Call it once. If it succeeds, OnTransferEnd follows.
  Status Begin(const TransferOptions& options);
  void ResumeBody();
  void ResumeUpload();
  // Returns the status and headers received so far. The body goes to the observer.
  Reply& reply() { return reply_; }

 private:
  friend class Driver;

  static std::size_t OnHeader(char* data, std::size_t size, std::size_t count, void* self);
  static std::size_t OnWrite(char* data, std::size_t size, std::size_t count, void* self);
  static std::size_t OnRead(char* out, std::size_t size, std::size_t count, void* self);
  // `code` is a CURLcode.
  void OnEnd(int code);

  void SetConnection(const TransferOptions& options);
  void SetTls(const ClientTls& tls);
  void SetRequest(const TransferOptions& options);
  void TakeHeader(std::string_view line);
  void ApplyPauses();

  Driver& driver_;
  TransferObserver& observer_;
  void* easy_ = nullptr;  // libcurl's easy handle (CURL)
  curl_slist* headers_ = nullptr;
  curl_slist* connect_to_ = nullptr;
  std::function<bool(ssl_ctx_st*)> configure_tls_;
  bool added_ = false;
  bool body_paused_ = false;
  bool upload_paused_ = false;
  Reply reply_;
  std::size_t header_bytes_ = 0;
  std::array<char, 256> error_ = {};
};

}  // namespace swarm::http
