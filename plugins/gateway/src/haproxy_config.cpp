#include "haproxy_config.h"

#include <string_view>

#include "domains/mesh.h"

namespace swarm::gateway {
namespace {

static_assert(domains::kMeshSubnet == "127.77.0.0/16", "the backend has these numbers");

// Nothing rotates the key of TLS tickets, so sessions are resumed from the cache only.
constexpr std::string_view kGlobal = R"(global
  stats socket unix@admin.sock mode 600 level admin
  fd-hard-limit 65536
  hard-stop-after 30s
  ssl-default-bind-options ssl-min-ver TLSv1.2 no-tls-tickets
)";

constexpr std::string_view kSections = R"(
defaults
  mode http
  timeout http-request 20s
  timeout client 2m
  timeout connect 5s
  timeout server 1h
  timeout tunnel 1h
  http-error status 503 content-type text/plain string "503 Service Unavailable\n"

backend mesh
  # The address changes twice a second, and connections to earlier ones are not used again.
  http-request set-var-fmt(req.address) 127.77.%[date(0,ms),div(128000),mod(256)].%[date(0,ms),div(500),mod(256)]
  http-request set-dst var(req.address)
  http-request set-dst-port var(req.route),field(1,:)
  http-reuse always
  retries 1
  # Without pool-low-conn, those earlier connections would keep the new ones out of the pool.
  server mesh 0.0.0.0:0 pool-purge-delay 1s pool-low-conn 10000

frontend sites
  default_backend mesh
  stick-table type string len 256 size 100k store http_req_cnt,gpc0

  acl challenge path_reg '^/\.well-known/acme-challenge/[A-Za-z0-9_-]+$'
  acl account str(:account),map_beg(/dev/null) -m found
  http-request return content-type text/plain lf-string "%[path,field(-1,/)].%[str(:account),map_beg(/dev/null)]" if !{ ssl_fc } challenge account

  http-request set-var(req.path) path
  http-request set-var(req.route) req.hdr(host),field(1,:),rtrim(.),lower,concat(,req.path,/),map_beg(/dev/null)
  http-request return status 404 content-type text/plain string "404 Not Found\n" unless { var(req.route) -m found }
  http-request track-sc0 var(req.route),field(2,:)
  http-request redirect scheme https code 308 unless { ssl_fc }
  http-request return status 503 content-type text/plain string "503 Service Unavailable\n" if { var(req.route) -m beg 0: }

  # Applications trust these, so none may come from the client.
  http-request del-header X-Forwarded- -m beg
  http-request del-header Forwarded
  http-request set-header X-Real-IP %[src]
  http-request add-header X-Forwarded-For %[src]
  http-request add-header X-Forwarded-Host %[req.hdr(host)]
  http-request add-header X-Forwarded-Proto https

  # In HAProxy 2.6, only this fetch can count the responses that the proxy makes itself.
  http-after-response set-var(res.errors) sc0_inc_gpc0 if { status ge 500 }
)";

}  // namespace

std::string HaproxyConfig(const std::vector<ListeningSocket>& sockets, std::optional<UserIds> ids) {
  std::string out(kGlobal);
  if (ids) {
    out += "  chroot .\n  uid " + std::to_string(ids->user) + "\n  gid " +
           std::to_string(ids->group) + "\n";
  }
  out += kSections;
  for (const ListeningSocket& socket : sockets) {
    out += "  bind fd@" + std::to_string(socket.descriptor) +
           (socket.tls ? " ssl crt-list /dev/null strict-sni alpn h2,http/1.1\n" : "\n");
  }
  return out;
}

}  // namespace swarm::gateway
