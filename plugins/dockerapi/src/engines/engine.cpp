#include "engines/engine.h"

#include <algorithm>
#include <utility>

#include "base/json.h"
#include "base/strings.h"
#include "filters.h"
#include "responses.h"

namespace swarm::dockerapi {
namespace {

constexpr int kOldestEngineVersion = 24;

std::string EscapedPath(const std::string& path) {
  std::vector<std::string> parts = base::Split(path, '/');
  for (std::string& part : parts) part = http::Escape(part);
  return base::Join(parts, "/");
}

// Since version 1.42, a prune removes only volumes that are labelled as anonymous, unless it has
// the filter `all`. An older engine would remove named volumes too, and refuses that filter.
std::string PruneFiltersForOldEngine(std::string_view text) {
  const auto filters = Filters::Read(text, {"all", "label", "label!"});
  if (!filters.ok()) return std::string(text);  // the engine refuses them too
  std::set<std::string> labels = filters->Of("label");
  const std::set<std::string>& all = filters->Of("all");
  if (!all.contains("true") && !all.contains("1")) labels.insert("com.docker.volume.anonymous");
  Json out = Json::object();
  if (!labels.empty()) out["label"] = labels;
  if (filters->Has("label!")) out["label!"] = filters->Of("label!");
  return base::WriteJson(out);
}

// Converts the request. Clients see the API version of this node, so they may rely on behaviour
// that an engine with the older `version` lacks. This function makes up for the difference.
engine::Request ToEngineRequest(const Request& request, int version) {
  const auto lacks = [&](int since) { return version < since && ApiVersion(request) >= since; };
  engine::Request out;
  out.method = request.method;
  out.path = EscapedPath(request.path);
  out.query.assign(request.query.begin(), request.query.end());
  for (const char* login : {"x-registry-auth", "x-registry-config"}) {
    const std::string_view value = request.Header(login);
    if (!value.empty()) out.headers.emplace_back(login, value);
  }
  out.body = request.body;
  if (request.path == "/volumes/prune" && lacks(42)) {
    out.query = {{"filters", PruneFiltersForOldEngine(request.Query("filters"))}};
  } else if (request.path == "/networks/create" && lacks(44)) {
    if (Json body = base::ParseJson(request.body); body.is_object()) {
      body["CheckDuplicate"] = true;
      out.body = base::WriteJson(body);
    }
  }
  return out;
}

}  // namespace

Request MakeRequest(std::string method, std::string path, std::string body) {
  Request out;
  out.method = std::move(method);
  out.path = std::move(path);
  out.body = std::move(body);
  return out;
}

std::string EscapedTarget(const Request& request) {
  std::string out = EscapedPath(request.path);
  char before = '?';
  for (const auto& [name, value] : request.query) {
    out += std::exchange(before, '&') + http::Escape(name) + "=" + http::Escape(value);
  }
  return out;
}

Result<EnginePtr> Engine::Create(EngineEndpoint endpoint, ClientFactory make_client,
                                 Logger logger) {
  SWARM_ASSIGN_OR_RETURN(auto client, make_client(kApiVersion));
  EnginePtr out(new Engine(std::move(endpoint), std::move(make_client), std::move(logger)));
  out->clients_.emplace(kApiVersion, std::move(client));
  return out;
}

Engine::Engine(EngineEndpoint endpoint, ClientFactory make_client, Logger logger)
    : endpoint_(std::move(endpoint)),
      make_client_(std::move(make_client)),
      logger_(std::move(logger)),
      name_(endpoint_.address.local() ? endpoint_.address.path : endpoint_.address.host) {}

engine::Client& Engine::ClientFor(int version) {
  version = std::clamp(version, kOldestEngineVersion, kApiVersion);
  if (!clients_.contains(version)) {
    auto client = make_client_(version);
    if (!client.ok()) return *clients_.at(kApiVersion);
    clients_.emplace(version, *std::move(client));
  }
  return *clients_.at(version);
}

Async<engine::Reply> Engine::Send(const Request& request, Duration timeout) {
  if (request.path == "/info") co_return co_await SendOnce(request, kApiVersion, timeout);
  // Fetch /info first, to learn the engine's name and version.
  if (info_.is_null()) {
    const Request about_itself = MakeRequest("GET", "/info");
    engine::Reply reply = co_await SendOnce(about_itself, kApiVersion, timeout);
    if (!reply.ok()) co_return reply;
  }
  engine::Reply reply = co_await SendOnce(request, ApiVersion(request), timeout);
  if (reply.failure != engine::Failure::kBadVersion) co_return reply;
  // A new engine may no longer support the client's old API version. Retry with the newest version.
  co_return co_await SendOnce(request, kApiVersion, timeout);
}

Async<engine::Reply> Engine::SendOnce(const Request& request, int version, Duration timeout) {
  const auto newest = ClientFor(kApiVersion).version();
  engine::Request call = ToEngineRequest(request, newest ? newest->minor : kApiVersion);
  call.timeout = timeout;
  const Future<engine::Reply> answered;
  const engine::CallHandle handle = ClientFor(version).Send(std::move(call), answered.Callback());
  engine::Reply reply = co_await answered;
  if (reply.failure != engine::Failure::kBadVersion || version >= kApiVersion) {
    Record(request, reply);
  }
  co_return reply;
}

void Engine::Record(const Request& request, const engine::Reply& reply) {
  using engine::Failure;
  if (request.path == "/info" && reply.ok()) {
    info_ = base::ParseJson(reply.body);
    id_ = TextIn(info_, "ID");
    if (std::string name = TextIn(info_, "Name"); !name.empty()) name_ = std::move(name);
  }
  const bool failed = reply.engine_down() || reply.failure == Failure::kUntrusted ||
                      reply.failure == Failure::kGarbage || reply.failure == Failure::kBadVersion;
  if (std::exchange(unresponsive_, failed) == failed) return;
  if (failed) {
    logger_.Warn("an engine does not answer Docker's clients",
                 {{"engine", address()}, {"reason", reply.status.message()}});
  } else {
    logger_.Info("an engine answers Docker's clients again", {{"engine", address()}});
  }
}

Async<Result<Response>> Engine::Forward(const Request& request) {
  engine::Reply reply = co_await Send(request, kLongTimeout);
  if (reply.http_status == 0) co_return reply.status;
  if (!reply.ok()) {
    // A response may be cut off after a success status.
    if (reply.http_status < 400) co_return reply.status;
    co_return ErrorResponse(reply.http_status, reply.engine_message);
  }
  Response out = EmptyResponse(reply.http_status);
  if (!reply.body.empty()) out.type = "application/json";
  out.body = std::move(reply.body);
  co_return out;
}

engine::CallHandle Engine::Stream(const Request& request, engine::JsonStream stream) {
  return ClientFor(kApiVersion).Stream(ToEngineRequest(request, kApiVersion), std::move(stream));
}

Status Engine::Unreadable(const engine::Reply& reply) {
  Status why(Code::kUnavailable, reply.context + ": the answer is not that of a Docker Engine");
  if (!std::exchange(was_unreadable_, true)) {
    logger_.Warn("an engine's answer is left out",
                 {{"engine", address()}, {"reason", why.message()}});
  }
  return why;
}

}  // namespace swarm::dockerapi
