#include "http/raw_connection.h"

#include <curl/curl.h>

#include "connection_options.h"

namespace swarm::http {

struct RawConnection::Handles {
  explicit Handles(const TransferOptions& options) : configure_tls(options.tls.configure) {
    if (multi == nullptr || easy == nullptr) return;
    connect_to = SetConnectionOptions(easy, options);
    SetTlsOptions(easy, options.tls, &configure_tls);
    curl_easy_setopt(easy, CURLOPT_CONNECT_ONLY, 1L);
    added = curl_multi_add_handle(multi, easy) == CURLM_OK;
  }
  ~Handles() {
    if (added) curl_multi_remove_handle(multi, easy);
    curl_easy_cleanup(easy);
    curl_multi_cleanup(multi);
    curl_slist_free_all(connect_to);
  }

  CURLM* const multi = curl_multi_init();
  CURL* const easy = curl_easy_init();
  curl_slist* connect_to = nullptr;
  std::function<bool(ssl_ctx_st*)> configure_tls;
  bool added = false;
};

RawConnection::RawConnection(const TransferOptions& options)
    : curl_(std::make_unique<Handles>(options)) {}

RawConnection::~RawConnection() = default;

std::optional<Status> RawConnection::Connect() {
  if (socket_ >= 0) return Status::Ok();
  if (!curl_->added) return Status(Code::kResourceExhausted, "no memory for another call");
  int count = 0;
  curl_multi_perform(curl_->multi, &count);
  const CURLMsg* end = curl_multi_info_read(curl_->multi, &count);
  if (end == nullptr) return std::nullopt;
  const CURLcode code = end->data.result;
  if (code == CURLE_OK) curl_easy_getinfo(curl_->easy, CURLINFO_ACTIVESOCKET, &socket_);
  return socket_ >= 0 ? Status::Ok() : Status(Code::kUnavailable, curl_easy_strerror(code));
}

std::optional<std::size_t> RawConnection::Send(std::string_view bytes) {
  std::size_t taken = 0;
  const CURLcode code = curl_easy_send(curl_->easy, bytes.data(), bytes.size(), &taken);
  if (code != CURLE_OK && code != CURLE_AGAIN) return std::nullopt;
  return taken;
}

std::optional<std::size_t> RawConnection::Receive(std::string& buffer) {
  std::size_t size = 0;
  const CURLcode code = curl_easy_recv(curl_->easy, buffer.data(), buffer.size(), &size);
  if (code == CURLE_AGAIN) return std::nullopt;
  return code == CURLE_OK ? size : 0;
}

}  // namespace swarm::http
