#include "webview.h"

#include <openssl/crypto.h>

#include <array>
#include <utility>

#include "actions.h"
#include "assets.h"
#include "base/encoding.h"
#include "base/json.h"
#include "lists.h"
#include "logs.h"
#include "swarm/files.h"
#include "swarm/gateway.h"

namespace swarm::webview {
namespace {

using http::Response;

constexpr std::string_view kPrefix = "/api";
constexpr std::size_t kShortestToken = 16;

// Nothing but the page's own files runs or is loaded, and no other site can put it into a frame.
constexpr const char* kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' "
    "data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

Response WithHeaders(Response answer) {
  answer.headers = {{"Content-Security-Policy", kPolicy},
                    {"X-Content-Type-Options", "nosniff"},
                    {"Referrer-Policy", "no-referrer"},
                    {"Cache-Control", "no-store"}};
  return answer;
}

Response JsonAnswer(int status, const Json& json) {
  return WithHeaders({status, base::WriteJson(json), "application/json"});
}

Response ErrorAnswer(int status, const std::string& why) {
  return JsonAnswer(status, {{"error", why}});
}

int HttpStatus(Code code) {
  switch (code) {
    case Code::kInvalidArgument:
      return 400;
    case Code::kNotFound:
      return 404;
    case Code::kPermissionDenied:
      return 403;
    case Code::kUnavailable:
    case Code::kDeadlineExceeded:
      return 503;
    default:
      return 409;
  }
}

constexpr const char* kBlanks = " \r\n\t";

bool IsBlank(std::string_view text) { return text.find_first_not_of(kBlanks) == text.npos; }

std::string NewToken(Random& random) {
  std::array<std::byte, 24> bytes{};
  random.Fill(bytes);
  return base::EncodeHex({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

}  // namespace

Result<std::unique_ptr<Webview>> Webview::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(Store * store, context.Require<Store>());
  Gateway* gateway = FindGateway(context);
  auto channel = gateway != nullptr ? gateway->OpenChannel() : nullptr;
  if (!channel) return Status(Code::kFailedPrecondition, "there is no node around this plugin");
  return std::make_unique<Webview>(context, *store, std::move(channel));
}

Webview::Webview(InstanceContext& context, Store& store, std::shared_ptr<Channel> channel)
    : context_(context),
      store_(store),
      channel_(std::move(channel)),
      loop_(context.runtime().NewLoop("webview", LoopKind::kShared)),
      live_(store, context.runtime().clock(), *loop_),
      server_(context.runtime(),
              {.name = "webview-http",
               .handler = [this](const std::shared_ptr<Exchange>& exchange) { Serve(exchange); },
               .logger = context.logger()}) {}

Webview::~Webview() {
  Stop([] {});
}

void Webview::Start(Function<void(Status)> done) noexcept {
  done(context_.settings().GetString("listen").empty() ? Status::Ok() : Listen());
}

Status Webview::Listen() {
  const Settings& settings = context_.settings();
  const std::string& address = settings.GetString("listen");
  const http::ServerTls files{settings.GetString("tls_certificate"), settings.GetString("tls_key"),
                              settings.GetString("tls_ca")};
  if (files.certificate.empty() && !http::IsLoopback(address)) {
    return {Code::kInvalidArgument,
            "listen: others could read along on " + address +
                ": set tls_certificate and tls_key, or listen on a loopback address such as "
                "127.0.0.1:8080"};
  }
  SWARM_RETURN_IF_ERROR(ReadToken());
  SWARM_ASSIGN_OR_RETURN(const std::string bound, server_.Listen(address, files));
  context_.logger().Info("the cluster can be seen in a browser",
                         {{"url", (files.certificate.empty() ? "http://" : "https://") + bound}});
  return Status::Ok();
}

Status Webview::ReadToken() {
  FileSystem& files = context_.runtime().files();
  std::string path = context_.settings().GetString("token_file");
  const bool own = path.empty();
  if (own) path = context_.node().state_dir + "/webview-token";
  Result<std::string> text = ReadFile(files, path);
  if (own && text.status().code() == Code::kNotFound) {
    text = NewToken(*context_.runtime().NewRandom());
    SWARM_RETURN_IF_ERROR(WriteFileAtomically(files, path, *text + "\n", 0600));
  }
  if (!text.ok()) return text.status().WithContext("token_file");
  // Editors on Windows add a byte order mark, and in UTF-16 a zero byte to each character.
  token_ = *std::move(text);
  for (const std::string_view mark : {"\xEF\xBB\xBF", "\xFF\xFE", "\xFE\xFF"}) {
    if (token_.starts_with(mark)) token_.erase(0, mark.size());
  }
  std::erase(token_, '\0');
  token_.erase(token_.find_last_not_of(kBlanks) + 1);
  token_.erase(0, token_.find_first_not_of(kBlanks));
  if (token_.size() < kShortestToken) {
    return {Code::kInvalidArgument,
            "token_file: " + path + " must hold " + std::to_string(kShortestToken) +
                " characters at least, or somebody could guess them" +
                (own ? "; remove the file, and the manager makes a new token" : "")};
  }
  context_.logger().Info("the page asks for the token in this file", {{"file", path}});
  return Status::Ok();
}

void Webview::Stop(Function<void()> done) noexcept {
  if (!std::exchange(stopped_, true)) {
    // Whatever waits for an answer is let go first: the server ends after the last of them.
    loop_->Stop();
    live_.Close();
    channel_.reset();
    server_.Stop();
  }
  done();
}

bool Webview::MayUse(const Request& request) const {
  if (request.certified) return true;
  constexpr std::string_view kScheme = "Bearer ";
  const std::string_view given = request.Header("authorization");
  return given.starts_with(kScheme) && given.size() == kScheme.size() + token_.size() &&
         CRYPTO_memcmp(given.data() + kScheme.size(), token_.data(), token_.size()) == 0;
}

void Webview::Serve(const std::shared_ptr<Exchange>& exchange) {
  const Request& request = exchange->request();
  const bool reads = request.method == "GET" || request.method == "HEAD";
  if (!request.path.starts_with(kPrefix)) {
    for (const Asset& asset : Assets()) {
      const bool wanted =
          request.path == asset.path || (request.path == "/" && asset.path == "/index.html");
      if (!wanted || !reads) continue;
      return exchange->Reply(
          WithHeaders({200, std::string(asset.content), std::string(asset.type)}));
    }
    return exchange->Reply(WithHeaders({404, "there is no such page\n"}));
  }
  // A browser shows its certificate whichever site asks it to, but sends this type for no other.
  const bool honest = reads || request.Header("content-type").starts_with("application/json");
  if (!honest || http::IsCrossSite(request))
    return exchange->Reply(ErrorAnswer(403, "the request is not from this page"));
  if (!MayUse(request)) return exchange->Reply(ErrorAnswer(401, "the token is wrong"));
  loop_->Post([this, exchange] { Answer(exchange); });
}

void Webview::Answer(const std::shared_ptr<Exchange>& exchange) {
  const Request& request = exchange->request();
  const std::string path = request.path.substr(kPrefix.size());
  if (request.method == "GET") return Show(exchange, path);
  if (request.method != "POST") return exchange->Reply(ErrorAnswer(405, "use GET or POST"));
  context_.logger().Info("somebody acts through the page", {{"action", path}});
  Act(channel_, path, request.body, [exchange](const Status& status) {
    exchange->Reply(status.ok() ? JsonAnswer(200, Json::object())
                                : ErrorAnswer(HttpStatus(status.code()), status.message()));
  });
}

void Webview::Show(const std::shared_ptr<Exchange>& exchange, const std::string& path) {
  const Request& request = exchange->request();
  const Result<Range> range = RangeOf(request);
  if (!range.ok()) return exchange->Reply(ErrorAnswer(400, range.status().message()));
  if (path == "/changes") return live_.Listen(exchange);
  const std::string service(request.Query("service"));
  const std::string node(request.Query("node"));
  const bool names_one =
      request.query.contains("service") ? !IsBlank(service) : path == "/tasks" && !IsBlank(node);
  if (!names_one && (path == "/logs" || path == "/tasks")) {
    return exchange->Reply(
        ErrorAnswer(400, path == "/logs" ? "name a service" : "name a service or a node"));
  }
  if (path == "/logs") return FollowLogs(*channel_, service, exchange);
  const Tally& tally = live_.tally();
  const ViewPtr view = store_.Read();
  const auto reply = [&exchange](const Json& json) { exchange->Reply(JsonAnswer(200, json)); };
  if (path == "/overview") {
    Json out = Overview(*view, tally);
    out["manager"] = context_.node().hostname;
    return reply(out);
  }
  if (path == "/services") return reply(Services(*view, tally, *range));
  if (path == "/nodes") return reply(Nodes(*view, tally, *range));
  if (path == "/networks") return reply(Networks(*view, *range));
  if (path == "/tasks") {
    return reply(Tasks(*view, service.empty() ? By::Node(node) : By::Service(service), *range));
  }
  const std::string id = path.substr(path.rfind('/') + 1);
  if (path.starts_with("/services/")) {
    if (const auto found = view->Get<pb::Service>(id))
      return reply(Describe(*found, tally.OfService(id)));
  }
  if (path.starts_with("/nodes/")) {
    if (const auto found = view->Get<pb::Node>(id))
      return reply(Describe(*found, tally.OfNode(id)));
  }
  exchange->Reply(ErrorAnswer(404, "there is no such object"));
}

}  // namespace swarm::webview
