#include "engine.h"

#include <algorithm>
#include <array>
#include <future>
#include <utility>

#include "base/json.h"
#include "http/transport.h"

namespace swarm::dockerapi {
namespace {

constexpr std::array kOfEngines = {"/containers/", "/images/", "/exec/",   "/build",     "/commit",
                                   "/session",     "/grpc",    "/plugins", "/system/df", "/auth"};

// Names in it may hold anything but slashes, which part them.
std::string EscapedPath(const std::string& path) {
  std::string out;
  for (std::size_t begin = 0; begin < path.size();) {
    const std::size_t end = std::min(path.find('/', begin + 1), path.size());
    out += "/" + http::Escape(path.substr(begin + 1, end - begin - 1));
    begin = end;
  }
  return out;
}

}  // namespace

bool IsForEngines(const Request& request) {
  const std::string& path = request.path;
  const bool network = path.starts_with("/networks/") &&
                       (path.ends_with("/connect") || path.ends_with("/disconnect"));
  return network || std::any_of(kOfEngines.begin(), kOfEngines.end(),
                                [&path](const char* begin) { return path.starts_with(begin); });
}

std::string Target(const Request& request) {
  std::string out = EscapedPath(request.path);
  char before = '?';
  for (const auto& [name, value] : request.query) {
    out += std::exchange(before, '&') + http::Escape(name) + "=" + http::Escape(value);
  }
  return out;
}

engine::Request QuestionOf(const Request& request) {
  engine::Request out;
  out.method = request.method;
  out.path = EscapedPath(request.path);
  for (const auto& [name, value] : request.query) out.query.emplace_back(name, value);
  for (const char* login : {"x-registry-auth", "x-registry-config"}) {
    const std::string_view value = request.Header(login);
    if (!value.empty()) out.headers.emplace_back(login, value);
  }
  out.body = request.body;
  return out;
}

Result<Answer> AnswerOf(engine::Reply reply) {
  if (reply.http_status == 0) return reply.status;
  Answer out;
  if (reply.ok()) {
    out.body = std::move(reply.body);
    if (out.body.empty()) out.type.clear();
  } else {
    out = ErrorAnswer({reply.status.code(), reply.engine_message});
  }
  out.status = reply.http_status;
  return out;
}

Engine::Engine(Way way, std::string node_id, engine::Client& client, Logger logger)
    : way_(std::move(way)),
      node_id_(std::move(node_id)),
      client_(client),
      logger_(std::move(logger)) {}

std::shared_ptr<const Json> Engine::info() const {
  const std::lock_guard lock(mutex_);
  return info_;
}

std::string Engine::name() const {
  const auto said = info();
  if (std::string name = said ? TextIn(*said, "Name") : ""; !name.empty()) return name;
  return way_.address.local() ? way_.address.path : way_.address.host;
}

void Engine::Note(const engine::Reply& reply) {
  using engine::Failure;
  if (reply.failure == Failure::kCancelled) return;
  const bool silent = reply.engine_down() || reply.failure == Failure::kUntrusted ||
                      reply.failure == Failure::kGarbage || reply.failure == Failure::kBadVersion;
  if (silent_.exchange(silent) == silent) return;
  if (silent) {
    logger_.Warn("an engine does not answer Docker's clients",
                 {{"engine", address()}, {"reason", reply.status.message()}});
  } else {
    logger_.Info("an engine answers Docker's clients again", {{"engine", address()}});
  }
}

Status Engine::Unreadable(const engine::Reply& reply) {
  Status why(Code::kUnavailable, reply.context + ": the answer is not that of a Docker Engine");
  if (!was_unreadable_.exchange(true)) {
    logger_.Warn("an engine's answer is left out",
                 {{"engine", address()}, {"reason", why.message()}});
  }
  return why;
}

void Engine::Send(engine::Request request, engine::ReplyDone done) {
  const auto held = std::make_shared<HeldCall>();
  const bool about_itself = request.path == "/info";
  held->Hold(
      client_.Send(std::move(request), [self = shared_from_this(), held, about_itself,
                                        done = std::move(done)](engine::Reply reply) mutable {
        held->Release();
        self->Note(reply);
        if (about_itself && reply.ok()) {
          auto info = std::make_shared<const Json>(base::ParseJson(reply.body));
          const std::lock_guard lock(self->mutex_);
          self->info_ = std::move(info);
        }
        done(std::move(reply));
      }));
}

void Engine::Ask(engine::Request request, engine::ReplyDone done) {
  if (request.path == "/info" || info()) {
    return Send(std::move(request), std::move(done));
  }
  // People know engines by their names, so that comes first.
  engine::Request about_itself = engine::Request::Get("/info");
  about_itself.timeout = request.timeout;
  Send(std::move(about_itself), [self = shared_from_this(), request = std::move(request),
                                 done = std::move(done)](engine::Reply reply) mutable {
    if (!reply.ok()) return done(std::move(reply));
    self->Send(std::move(request), std::move(done));
  });
}

void Engine::Listen(engine::Request request, engine::JsonStream stream,
                    const std::shared_ptr<HeldCall>& call) {
  stream.done = [call, done = std::move(stream.done)](engine::Reply reply) mutable {
    call->Release();
    done(std::move(reply));
  };
  call->Hold(client_.Stream(std::move(request), std::move(stream)));
}

Result<Answer> Engine::Pass(const Request& request, Duration patience) {
  engine::Request question = QuestionOf(request);
  question.timeout = patience;
  auto promise = std::make_shared<std::promise<engine::Reply>>();
  auto reply = promise->get_future();
  Ask(std::move(question), [promise](engine::Reply got) { promise->set_value(std::move(got)); });
  return AnswerOf(reply.get());
}

}  // namespace swarm::dockerapi
