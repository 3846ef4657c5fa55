#include "transfer_options.h"

#include "base/host_port.h"

namespace swarm::engine {

http::TransferOptions TransferOptionsFor(const ClientOptions& client, const Request& request,
                                         const std::string& prefix) {
  http::TransferOptions out;
  const Address& address = client.address;
  const std::string port = std::to_string(address.port);
  std::string host = address.local() ? "docker" : base::HostPort{address.host, port}.ToString();
  if (client.tls) {
    out.tls.authorities = client.tls->ca;
    out.tls.certificate = client.tls->cert;
    out.tls.key = client.tls->key;
    out.tls.cache = false;  // new connections use the files as they are now
    if (!client.tls->server_name.empty()) {
      out.connect_to = std::exchange(host, client.tls->server_name + ":" + port);
    }
  }
  out.url = (client.tls ? "https://" : "http://") + host + prefix + request.path;
  char separator = '?';
  for (const auto& [key, value] : request.query) {
    out.url += std::exchange(separator, '&');
    out.url += Escape(key) + "=" + Escape(value);
  }
  out.socket = address.path;
  out.connect_timeout = client.connect_timeout;
  out.path_as_is = true;
  out.fresh = request.fresh;
  out.method = request.method;
  out.headers = request.headers;
  out.body = request.body;
  out.upload = request.source != nullptr;
  if (out.upload || !out.body.empty()) {
    out.headers.emplace_back(
        "Content-Type", request.content_type.empty() ? "application/json" : request.content_type);
  }
  return out;
}

}  // namespace swarm::engine
