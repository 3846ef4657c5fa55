#include "haproxy_config.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>
#include <set>

#include "attachment/trusted_tasks.h"
#include "base/ip_address.h"
#include "mesh/ports.h"

namespace swarm::gateway {
namespace {

static_assert(mesh::kMeshSubnet == "127.76.0.0/15",
              "kSameTask and kAnyTask hard-code addresses in this subnet");

// TLS tickets are off, because nothing rotates their key. Sessions are resumed from the cache.
constexpr const char* kGlobal = R"(global
  stats socket unix@admin.sock mode 600 level admin
  fd-hard-limit 65536
  hard-stop-after 24h
  ssl-default-bind-options ssl-min-ver TLSv1.2 no-tls-tickets
  ssl-load-extra-files none
  tune.bufsize 40960
  tune.maxrewrite 8192
  tune.http.maxhdr 256
  tune.h2.initial-window-size 2097152
)";

// request_log.cpp parses the log format that is defined here.
constexpr const char* kFrontend = R"cfg(
ring all
  format raw
  size 2000000
ring failed
  format raw
  size 1000000

defaults
  mode http
  timeout http-request 20s
  timeout http-keep-alive 2m
  timeout client 1h
  timeout client-fin 30s
  timeout connect 5s
  timeout server 1h
  timeout tunnel 1h
  option abortonclose
  option idle-close-on-response
  # A dead machine closes no connection.
  option tcpka
  clitcpka-idle 2m
  srvtcpka-idle 10s
  srvtcpka-intvl 5s
  srvtcpka-cnt 3
  retries 1
  http-error status 503 content-type text/plain string "503 Service Unavailable\n"

backend second
  stick-table type string len 80 size 100k expire 2s store http_req_rate(1s)
backend minute
  stick-table type string len 80 size 100k expire 2m store http_req_rate(1m)

frontend sites
  stick-table type string len 256 size 100k store http_req_cnt,gpc0
  log ring@all len 500 format raw local0 info
  log ring@failed len 500 format raw local0 err
  option log-separate-errors
  option http-ignore-probes
  option dontlognull
  log-format "%[date(0,us)] %ST %ts %Ta %B %[var(txn.client)] %[var(txn.route),field(3,:)] %HM %[var(txn.host)] %HPO"
@TRUSTED
  acl secure ssl_fc
  acl unknown var(txn.client) -m ip 0.0.0.0
  http-request set-var(txn.client) src
@FORWARDED
  http-request set-var(txn.host) req.hdr(host),field(1,:),rtrim(.),lower
  http-request deny status 400 if { var(txn.host) -m sub / }
  http-request set-var(req.path) path
  http-request set-var(txn.route) var(txn.host),concat(,req.path,/),@MAP
  acl routed var(txn.route) -m found
  http-request set-var(txn.route) var(txn.host),regsub('"^[a-z0-9_-]+"',*),concat(,req.path,/),@MAP unless routed

  acl health var(req.path) -m str /.well-known/swarm/health
  http-request set-var(req.until) str(:process/healthy),@MAP if health
  http-request set-log-level silent if health
  http-request return content-type text/plain string "ok\n" if health { date,sub(req.until) lt 0 }
  http-request deny status 503 if health

  acl challenge var(req.path) -m reg '^/\.well-known/acme-challenge/[A-Za-z0-9_-]+$'
  acl account str(:account),@MAP -m found
  acl passes str(:passes/),concat(,txn.host,/),@MAP -m found
  http-request return content-type text/plain lf-string "%[path,field(-1,/)].%[str(:account),@MAP]" if challenge account !passes || challenge account { path_end /@PROBE }

  http-request return status 404 content-type text/plain string "404 Not Found\n" unless { var(txn.route) -m sub : }
  http-request track-sc0 var(txn.route),field(2,:)
  http-request redirect location https://%[var(txn.host)]%[pathq] code 308 unless secure
  http-request deny status 503 content-type text/plain string "503 Service Unavailable\n" if { var(txn.route) -m beg 0: }

  # Applications trust these, so none may come from the client. CGI reads an underscore as a dash.
  http-request del-header '^(x[-_]forwarded[-_]|x[-_]real[-_]ip$|forwarded$)' -m reg
  http-request set-header X-Real-IP %[var(txn.client)]
  http-request add-header X-Forwarded-For %[var(txn.client)]
  http-request add-header X-Forwarded-Host %[req.hdr(host)]
  http-request add-header X-Forwarded-Proto https

  use_backend %[var(txn.route),field(4,:),field(1,-)]-grpc if { var(txn.route),field(5,:) -m sub g } { req.hdr(content-type) -m reg -i '^application/grpc($|[+;])' }
  use_backend %[var(txn.route),field(4,:)]

  # In HAProxy 2.6, only this fetch can count the responses that the proxy makes itself.
  http-after-response set-var(res.errors) sc0_inc_gpc0 if { status ge 500 }
)cfg";

constexpr const char* kForwarded = R"(
  http-request set-var(req.scheme) req.hdr(x-forwarded-proto),lower if trusted
  acl secure var(req.scheme) -m str https wss
  acl readable var(req.hop) -m reg '^((25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])[.]){3}(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])$' '^[0-9a-fA-F]*:[0-9a-fA-F:.]+$'
)";

// The client is the last address in X-Forwarded-For that is not a trusted proxy, because the client
// may have forged the earlier entries. An entry may have quotes, brackets, a zone and a port. An
// unreadable entry stands for the unknown client 0.0.0.0, never for the proxy that wrote it.
constexpr int kMostHops = 4;
constexpr const char* kHop = R"cfg(
  http-request unset-var(req.hop)
  http-request set-var(req.hop) 'req.hdr(x-forwarded-for,-@HOP),regsub("\x22",,g),regsub("^\[(.*)\](:[0-9]+)?$",\1),regsub("^((::ffff:)?[0-9.]+):[0-9]+$",\1),regsub("%[\w.-]+$",)' if trusted !unknown
  http-request set-var(txn.client) ipv4(0.0.0.0) if trusted { req.hdr_cnt(x-forwarded-for) ge @HOP }
  http-request set-var(txn.client) var(req.hop),ipmask(32,128) if readable
  http-request set-var(txn.client) var(txn.client),regsub(^::ffff:,),ipmask(32) if { var(txn.client) -m reg ^::ffff:[0-9]+[.] }
)cfg";
constexpr const char* kBeyondLastHop = R"(
  http-request set-var(txn.client) ipv4(0.0.0.0) if trusted { req.hdr_cnt(x-forwarded-for) gt @HOP }
)";

// The lines that apply a route's rules, such as passwords and rate limits. Routes without rules use
// a backend that lacks these lines. site_map.cpp sets the flags that select the rules.
constexpr const char* kRules = R"cfg(
  http-request set-var-fmt(txn.service) :%[var(txn.route),field(3,:)]
  http-request set-var(txn.flags) var(txn.route),field(5,:)

  # An application may treat //admin or /%61dmin as the protected path /admin. Refuse such
  # spellings if they select another route, because they would bypass the protection.
  acl spelling var(txn.flags) -m sub x
  http-request deny status 400 if spelling { path_len gt 4096 } || spelling { path_reg -i '%[01]|%(?![0-9a-f]{2})' }
  http-request set-var(req.site) var(txn.route),field(2,:) if spelling
  http-request set-var(req.decoded) path,url_dec,lower if spelling
@SPELLING
  # Some applications decode a path twice.
  http-request set-var(req.decoded) 'var(req.decoded),regsub("%[01][0-9a-f]",/,g),regsub("%(?![0-9a-f]{2})",%25,g),url_dec,lower' if spelling
@SPELLING
  http-request deny status 400 if spelling { var(req.decoded) -m reg '%[0-7][0-9a-f]' }
  http-request del-header '^x[-_](original|rewrite)[-_]url$' -m reg if spelling

  acl allows var(txn.flags) -m sub a
  http-request set-var-fmt(req.key) %[var(txn.service)]/allow/%[var(txn.client),hex,length]/%[var(txn.client),hex] if allows
  http-request deny status 403 if allows !{ var(req.key),@MAP -m found } || allows { var(txn.client) -m ip 0.0.0.0 }

  acl limits var(txn.flags) -m sub l m
  http-request set-var(req.limit) var(txn.route),field(6,:) if limits
  http-request track-sc1 var(txn.client),ipmask(32,64),concat(,txn.service) table second if { var(txn.flags) -m sub l }
  http-request track-sc1 var(txn.client),ipmask(32,64),concat(,txn.service) table minute if { var(txn.flags) -m sub m }
  http-request deny status 429 content-type text/plain string "429 Too Many Requests\n" if limits { sc1_http_req_rate,sub(req.limit) gt 0 }

  acl redirects var(txn.flags) -m sub r
  acl strips var(txn.flags) -m sub s
  http-request set-var-fmt(req.rest) %[var(txn.route),field(8,:)]|_%[pathq] if strips || redirects
  http-request set-var(req.rest) 'var(req.rest),regsub("^([^|]*)[|]\1",)' if strips || redirects
  http-request redirect location https://%[var(txn.route),field(9,:)]%[var(req.rest)] code 308 if redirects

  acl asks var(txn.flags) -m sub p
  http-request set-var(req.login) req.fhdr(authorization),field(2,' '),concat(,txn.service),sha2(256),hex if asks
  http-request deny status 401 content-type text/plain string "401 Unauthorized\n" hdr WWW-Authenticate 'Basic realm="Restricted", charset="UTF-8"' if asks !{ var(txn.service),concat(/login/,req.login),@MAP -m found }

  http-request set-pathq '%[var(req.rest),regsub("^/*",/)]' if strips
  http-request add-header X-Forwarded-Prefix %[var(txn.route),field(8,:),bytes(1)] if strips
)cfg";

// Refuses a request whose path is another spelling of a protected path, such as //admin.
constexpr const char* kSpelling = R"cfg(
  http-request set-var(req.plain) 'var(req.decoded),concat(/),regsub("[\x5c?#]",/,g),regsub(";[^/]*",,g)' if spelling
  http-request deny status 400 if spelling !{ var(req.plain) -m found } || spelling { var(req.plain) -m reg '/ *[.][.]( [. ]*)?/' }
  http-request set-var(req.plain) 'var(req.plain),regsub("[./ ]*/",/,g)' if spelling
  http-request set-var(req.meant) str(:spelling/),concat(,req.site),concat(,req.plain),@MAP if spelling
  http-request deny status 400 if { var(req.meant) -m beg _ } !{ var(txn.route),field(7,:),strcmp(req.meant) eq 0 }
)cfg";

constexpr const char* kHeader = R"(
  http-after-response set-var(res.value) var(txn.service),concat(/header/@NAME/),map_beg(site/.map,=) if { var(txn.flags) -m sub h }
  http-after-response del-header @NAME if { var(res.value) -m str -- - }
  http-after-response set-header @NAME %[var(res.value),b64dec] if { var(res.value) -m len gt 1 }
)";

constexpr const char* kAnyTask = R"(
  # Connect to another address of the routing mesh twice a second. HAProxy reuses only connections
  # to the current address, so it soon stops sending requests to a task that has left the mesh.
  http-request set-var-fmt(req.address) 127.77.%[date(0,ms),div(128000),mod(256)].%[date(0,ms),div(500),mod(256)]
  http-reuse always
)";

// For sticky sessions. Connections are not reused: a task's address never changes, so a reused
// connection would still reach a task that was taken out of the routing mesh.
constexpr const char* kSameTask = R"(
  # Of several cookies, that of the longest path comes first.
  http-request set-var(req.cookie) 'req.fhdr(cookie),regsub("^.*?swarm-task=",),field(1,;)'
  http-request set-var(req.task) var(txn.service),concat(/task/,req.cookie,/),@MAP
  http-request set-var(req.tasks) var(txn.service),concat(/tasks/),@MAP
  http-request set-var(req.pick) var(txn.client),crc32(1),mod(req.tasks)
  http-request set-var(txn.task) var(txn.service),concat(/pick/,req.pick,/),map_beg(site/.map,0.0) unless { var(req.task) -m found }
  http-request set-var-fmt(req.address) 127.76.%[var(req.task)]%[var(txn.task)]
  http-response add-header Set-Cookie "swarm-task=%[var(txn.task)]; Path=/%[var(txn.route),field(7,:),bytes(2)]; Secure; HttpOnly; SameSite=Lax" if { var(txn.task) -m found }
  http-reuse never
  option http-server-close
)";

constexpr const char* kCompression = R"(
  compression algo gzip
  compression type text/html text/plain text/css text/csv text/markdown text/calendar text/xml text/javascript application/x-javascript application/ld+json application/manifest+json application/problem+json application/vnd.api+json application/javascript application/json application/xml application/wasm image/svg+xml
)";

constexpr const char* kServer = R"(
  http-request set-dst var(req.address)
  http-request set-dst-port var(txn.route),field(1,:)
  # Without pool-low-conn, earlier connections would keep the new ones out of the pool.
  server mesh 0.0.0.0:0 pool-purge-delay 1s pool-low-conn 10000 tcp-ut 25s)";

std::string RulesFor(const WantedSites& wanted) {
  std::set<std::string> names;
  for (const auto& [host, site] : wanted.by_host) {
    for (const api::Site::Route& route : site.routes()) {
      for (const api::RouteRules::Header& header : route.rules().headers())
        names.insert(header.name());
    }
  }
  std::string out = absl::StrReplaceAll(kRules, {{"@SPELLING", kSpelling}});
  for (const std::string& name : names) out += absl::StrReplaceAll(kHeader, {{"@NAME", name}});
  return out;
}

std::string TrustedLines(const api::TrustedProxies& trusted) {
  std::string out;
  std::vector<std::string> ranges(trusted.ranges().begin(), trusted.ranges().end());
  if (!trusted.services().empty()) ranges.emplace_back(attachment::kTrustedTaskAddress);
  for (const std::string& text : ranges) {
    const auto range = base::IpPrefix::Parse(text);
    if (range)
      absl::StrAppend(&out, "  acl trusted var(txn.client) -m ip ", range->ToString(),
                      "\n  acl front src ", range->ToString(), "\n");
  }
  if (!out.empty() && trusted.proxy_protocol())
    out += "  tcp-request connection expect-proxy layer4 if front\n";
  return out;
}

std::string ForwardedLines() {
  std::string out(kForwarded);
  for (int hop = 1; hop <= kMostHops; ++hop)
    out += absl::StrReplaceAll(kHop, {{"@HOP", std::to_string(hop)}});
  return out + absl::StrReplaceAll(kBeyondLastHop, {{"@HOP", std::to_string(kMostHops)}});
}

}  // namespace

std::string HaproxyConfig(const std::vector<ListeningSocket>& sockets, std::optional<UserIds> ids,
                          const WantedSites& wanted) {
  std::string out(kGlobal);
  if (ids) absl::StrAppend(&out, "  chroot .\n  uid ", ids->user, "\n  gid ", ids->group, "\n");
  out += kFrontend;
  for (const ListeningSocket& socket : sockets) {
    absl::StrAppend(&out, "  bind fd@", socket.descriptor,
                    socket.tls
                        ? absl::StrCat(" ssl crt-list ", kCertificateList, " alpn h2,http/1.1\n")
                        : "\n");
  }
  absl::StrAppend(&out, "backend plain", kAnyTask, kServer, "\n");
  const std::string rules = RulesFor(wanted);
  for (const auto& [name, choice] :
       {std::pair{"backend rules", kAnyTask}, {"backend sticky", kSameTask}}) {
    absl::StrAppend(&out, name, rules, choice, kServer, "\n");
    absl::StrAppend(&out, name, "-gzip", rules, choice, kCompression, kServer, "\n");
    absl::StrAppend(&out, name, "-grpc", rules, choice, kServer, " proto h2\n");
  }
  const std::string trusted = TrustedLines(wanted.trusted);
  return absl::StrReplaceAll(out, {{"@TRUSTED", trusted},
                                   {"@FORWARDED", trusted.empty() ? "" : ForwardedLines()},
                                   {"@MAP", absl::StrCat("map_beg(", kMapFile, ")")},
                                   {"@PROBE", kProbeToken}});
}

}  // namespace swarm::gateway
