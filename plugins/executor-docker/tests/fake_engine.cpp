#include "fake_engine.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <regex>
#include <utility>

#include "attachment/start_gate.h"
#include "json_read.h"
#include "names.h"

namespace swarm::executor_docker {
namespace {

using engine::Failure;
using engine::Reply;
using nlohmann::json;

std::string Unescape(const std::string& text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '%' && i + 2 < text.size()) {
      out += static_cast<char>(std::stoi(text.substr(i + 1, 2), nullptr, 16));
      i += 2;
    } else {
      out += text[i];
    }
  }
  return out;
}

std::vector<std::string> PartsOf(const std::string& path) {
  std::vector<std::string> out;
  for (std::size_t begin = 1; begin <= path.size();) {
    const std::size_t end = std::min(path.find('/', begin), path.size());
    out.push_back(Unescape(path.substr(begin, end - begin)));
    begin = end + 1;
  }
  return out;
}

std::string QueryOf(const engine::Request& request, const std::string& key) {
  for (const auto& [name, value] : request.query) {
    if (name == key) return value;
  }
  return "";
}

Failure FailureOf(int status) {
  switch (status) {
    case 401:
      return Failure::kUnauthorized;
    case 403:
      return Failure::kForbidden;
    case 404:
      return Failure::kNotFound;
    case 409:
      return Failure::kConflict;
    case 501:
      return Failure::kNotImplemented;
    default:
      return status < 500 ? Failure::kBadRequest : Failure::kServerError;
  }
}

Code CodeOf(Failure failure) {
  switch (failure) {
    case Failure::kNone:
      return Code::kOk;
    case Failure::kForbidden:
      return Code::kPermissionDenied;
    case Failure::kNotFound:
      return Code::kNotFound;
    case Failure::kConflict:
      return Code::kFailedPrecondition;
    case Failure::kBadRequest:
      return Code::kInvalidArgument;
    case Failure::kUnreachable:
    case Failure::kConnectionLost:
      return Code::kUnavailable;
    case Failure::kTimedOut:
      return Code::kDeadlineExceeded;
    case Failure::kCancelled:
      return Code::kCancelled;
    default:
      return Code::kInternal;
  }
}

std::string IdOf(const std::string& network, const json& body) {
  const std::string id = Text(At(body, "Id"));
  return id.empty() ? "id-of-" + network : id;
}

bool IsGated(const FakeContainer& container) {
  const json& entrypoint = At(container.body, "Entrypoint");
  return entrypoint.is_array() && !entrypoint.empty() &&
         Text(entrypoint[0]) == attachment::kGateProgram;
}

const json& WordsOf(const FakeContainer& container) {
  const json& entrypoint = At(container.body, "Entrypoint");
  return entrypoint.is_array() && !IsGated(container) ? entrypoint : At(container.body, "Cmd");
}

std::string FirstWord(const FakeContainer& container) {
  const json& words = WordsOf(container);
  return words.empty() ? "forever" : Text(words[0]);
}

Reply Broken(Failure failure, const std::string& message) {
  Reply reply;
  reply.failure = failure;
  reply.status = {CodeOf(failure), "engine fake: " + message};
  return reply;
}

Reply ReplyOf(int status, const std::string& body) {
  Reply reply;
  reply.http_status = status;
  if (status < 400) {
    reply.body = body;
    return reply;
  }
  reply.failure = FailureOf(status);
  reply.engine_message = body;
  reply.status = {CodeOf(reply.failure), "engine fake: " + body};
  return reply;
}

}  // namespace

// A call under way: ends once.
struct FakeEngine::Stream {
  std::string path;
  nlohmann::json events;  // that the client asked for, as the keys of an object
  engine::JsonStream json;
  engine::FrameStream frames;
  engine::ReplyDone done;
  std::unique_ptr<Timer> timer;
  std::unique_ptr<Timer> repeat;
  bool ended = false;

  void End(Reply reply) {
    if (std::exchange(ended, true)) return;
    timer.reset();
    repeat.reset();
    if (done) done(std::move(reply));
  }
};

class FakeClient final : public engine::Client {
 public:
  explicit FakeClient(FakeEngine& engine) : engine_(engine) {}
  ~FakeClient() override { Stop(); }

  const std::string& address() const noexcept override { return address_; }
  engine::CallHandle Negotiate(Function<void(Reply, engine::ApiVersion)> done,
                               std::optional<Duration>) noexcept override {
    engine::Request ping = engine::Request::Get("/_ping");
    return Send(std::move(ping), [this, done = std::move(done)](Reply reply) mutable {
      done(std::move(reply), engine_.version);
    });
  }
  std::optional<engine::ApiVersion> version() const noexcept override { return engine_.version; }

  engine::CallHandle Send(engine::Request request, engine::ReplyDone done) noexcept override {
    auto call = Begin(request);
    call->done = std::move(done);
    const std::string line = request.method + " " + Unescape(request.path);
    engine_.calls.push_back(line);
    if (engine_.down_ || (engine_.leaving_ && request.fresh))
      return After({}, call, Broken(Failure::kUnreachable, "connection refused"));
    if (engine_.hung_) {
      const Duration limit = request.timeout.value_or(std::chrono::minutes(1));
      return After(limit, call, Broken(Failure::kTimedOut, "no answer in time"));
    }
    const auto answer = engine_.Handle(request);
    if (!engine_.lose_.empty() && line.starts_with(engine_.lose_)) {
      engine_.lose_.clear();
      return After({}, call, Broken(Failure::kConnectionLost, "connection reset"));
    }
    return After(answer.delay, call, ReplyOf(answer.status, answer.body));
  }

  engine::CallHandle Stream(engine::Request request, engine::JsonStream stream) noexcept override {
    auto call = Begin(request);
    call->json = std::move(stream);
    call->done = std::move(call->json.done);
    engine_.calls.push_back(request.method + " " + request.path);
    if (engine_.down_) return After({}, call, Broken(Failure::kUnreachable, "connection refused"));
    if (engine_.hung_) {
      return After(request.timeout.value_or(std::chrono::minutes(1)), call,
                   Broken(Failure::kTimedOut, "no answer in time"));
    }
    if (request.path == "/events") return Events(request, call);
    if (request.path != "/images/load") return Pull(request, call);
    Load(call, std::move(request.source), "");
    return HandleOf(call);
  }
  engine::CallHandle Stream(engine::Request request, engine::FrameStream stream) noexcept override {
    auto call = Begin(request);
    call->frames = std::move(stream);
    call->done = std::move(call->frames.done);
    engine_.calls.push_back(request.method + " " + request.path);
    engine_.loop_->Post([call] {
      for (const char* text : {"2026-11-21T05:03:34.000000001Z out\n"}) {
        call->frames.frame({engine::Frame::kStdout, text});
      }
      call->frames.frame({engine::Frame::kStderr, "2026-11-21T05:03:34.000000002Z err\n"});
      call->End({});
    });
    return HandleOf(call);
  }
  engine::CallHandle Stream(engine::Request request, engine::ByteStream stream) noexcept override {
    auto call = Begin(request);
    call->done = std::move(stream.done);
    return After({}, call, ReplyOf(404, "no such thing"));
  }
  engine::CallHandle Wait(engine::Request request, Function<void()>,
                          engine::ReplyDone done) noexcept override {
    return Send(std::move(request), std::move(done));
  }
  void Stop() noexcept override {
    for (auto& weak : std::exchange(calls_, {})) {
      if (auto call = weak.lock()) call->End(Broken(Failure::kCancelled, "stopped"));
    }
  }

 private:
  using CallPtr = std::shared_ptr<FakeEngine::Stream>;
  class Handle final : public engine::Call {
   public:
    Handle(Loop& loop, CallPtr call) : loop_(loop), call_(std::move(call)) {}
    ~Handle() override { Cancel(); }
    void Cancel() noexcept override {
      loop_.Post([call = call_] { call->End(Broken(Failure::kCancelled, "cancelled")); });
    }
    void Pause() noexcept override {}
    void Resume() noexcept override {}
    void ResumeUpload() noexcept override {}

   private:
    Loop& loop_;
    CallPtr call_;
  };

  CallPtr Begin(const engine::Request& request) {
    auto call = std::make_shared<FakeEngine::Stream>();
    call->path = request.path;
    calls_.push_back(call);
    return call;
  }
  engine::CallHandle HandleOf(const CallPtr& call) {
    return std::make_unique<Handle>(*engine_.loop_, call);
  }
  engine::CallHandle After(Duration delay, const CallPtr& call, Reply reply) {
    call->timer = engine_.loop_->After(
        delay, [call, reply = std::move(reply)]() mutable { call->End(std::move(reply)); });
    return HandleOf(call);
  }

  engine::CallHandle Events(const engine::Request& request, const CallPtr& call) {
    EXPECT_TRUE_(QueryOf(request, "since") == "0");
    call->events = json::parse(QueryOf(request, "filters"))["event"];
    engine_.streams_.push_back(call);
    engine_.loop_->Post([call, past = engine_.remembered_] {
      if (call->ended) return;
      call->json.started();
      for (json event : past) call->json.object(event);
    });
    return HandleOf(call);
  }

  engine::CallHandle Pull(const engine::Request& request, const CallPtr& call) {
    const std::string image = QueryOf(request, "fromImage") + ":" + QueryOf(request, "tag");
    for (const auto& [key, value] : request.headers) {
      if (key == "X-Registry-Auth") engine_.auths.push_back(value);
    }
    const auto found = engine_.registry.find(image);
    const std::string error = found == engine_.registry.end() ? "manifest unknown" : found->second;
    if (engine_.pull_repeats > Duration::zero()) Repeat(call);
    call->timer = engine_.loop_->After(engine_.pull_time, [this, call, image, error] {
      json progress = {{"status", "Pulling"}};
      call->json.object(progress);
      // The older field goes some day.
      json last = error.empty() ? json{{"status", "Downloaded"}}
                  : engine_.version < engine::ApiVersion{1, 48}
                      ? json{{"error", error}}
                      : json{{"errorDetail", {{"message", error}}}};
      if (error.empty()) engine_.images.insert(image);
      call->json.object(last);
      call->End({});
    });
    return HandleOf(call);
  }

  // An archive is "TAG ID".
  void Load(const CallPtr& call, std::unique_ptr<engine::BodySource> body, std::string archive) {
    call->timer = engine_.loop_->After(
        std::chrono::milliseconds(1),
        [this, call, body = std::move(body), archive = std::move(archive)]() mutable {
          std::array<char, 16> piece{};
          const auto part = body->Read(std::as_writable_bytes(std::span(piece)));
          archive.append(piece.data(), part.count);
          if (part.kind != engine::BodySource::Part::kEnd)
            return Load(call, std::move(body), archive);
          const std::string tag = archive.substr(0, archive.find(' '));
          engine_.images.insert(tag);
          engine_.image_ids[tag] = engine_.id_prefix + archive.substr(tag.size() + 1);
          call->End({});
        });
  }

  void Repeat(const CallPtr& call) {
    call->repeat = engine_.loop_->After(engine_.pull_repeats, [this, weak = std::weak_ptr(call)] {
      const auto call = weak.lock();
      if (!call || call->ended) return;
      json line = {{"id", "layer"},
                   {"status", "Downloading"},
                   {"progressDetail", {{"current", 10}, {"total", 20}}}};
      call->json.object(line);
      const auto fired = std::move(call->repeat);
      Repeat(call);
    });
  }

  static void EXPECT_TRUE_(bool holds) {
    if (!holds) std::abort();
  }

  FakeEngine& engine_;
  const std::string address_ = "unix:///fake";
  std::vector<std::weak_ptr<FakeEngine::Stream>> calls_;
};

FakeEngine::FakeEngine(Runtime& runtime)
    : loop_(runtime.NewLoop("fake-engine", LoopKind::kShared)) {
  info = {{"Name", "engine-1"},       {"OSType", "linux"},
          {"Architecture", "x86_64"}, {"NCPU", 2},
          {"MemTotal", 8000000000},   {"ServerVersion", "20.10.24"},
          {"Labels", {"disk=ssd"}},   {"Plugins", {{"Volume", {"local"}}, {"Log", {"json-file"}}}}};
}

FakeEngine::~FakeEngine() { loop_->Stop(); }

std::unique_ptr<engine::Client> FakeEngine::Connect() {
  return std::make_unique<FakeClient>(*this);
}

void FakeEngine::GoDown() {
  down_ = true;
  for (auto& weak : std::exchange(streams_, {})) {
    if (auto stream = weak.lock())
      stream->End(Broken(Failure::kConnectionLost, "connection reset"));
  }
}

void FakeEngine::Leave() {
  leaving_ = true;
  for (auto& [id, container] : containers) {
    if (container.state == "running") Exit(container, 0);
  }
}

void FakeEngine::ComeBack(bool killed) {
  down_ = leaving_ = false;
  remembered_.clear();
  if (!killed) return;
  for (auto& [id, container] : containers) {
    if (container.state != "running") continue;
    container.state = "exited";
    container.pid = 0;
    container.exit_code = 255;
    container.end.reset();
  }
}

void FakeEngine::Restart(FakeContainer& container) {
  Exit(container, 143);
  Start(container);
}

void FakeEngine::Exit(FakeContainer& container, int code) {
  container.gate.reset();
  container.state = podman ? "stopped" : "exited";
  container.pid = 0;
  container.exit_code = code;
  container.end.reset();
  Tell(container, "die");
}

void FakeEngine::SetHealth(FakeContainer& container, const std::string& health) {
  container.health = health;
  Tell(container, "health_status: " + health);
}

void FakeEngine::Destroy(const std::string& id) {
  const auto gone = containers.extract(id);
  if (!gone.empty()) Tell(gone.mapped(), podman ? "remove" : "destroy");
}

void FakeEngine::FailNext(std::string call, int http_status, std::string message) {
  failing_.push_back({std::move(call), http_status, std::move(message)});
}

FakeContainer* FakeEngine::OfTask(const std::string& task_id) {
  for (auto& [id, container] : containers) {
    if (Text(At(At(container.body, "Labels"), std::string(kLabelTaskId).c_str())) == task_id)
      return &container;
  }
  return nullptr;
}

int FakeEngine::Count(const std::string& call) const {
  return static_cast<int>(std::count_if(
      calls.begin(), calls.end(), [&](const std::string& one) { return one.starts_with(call); }));
}

int FakeEngine::event_streams() const {
  int count = 0;
  for (const auto& weak : streams_) {
    const auto stream = weak.lock();
    if (stream && !stream->ended) ++count;
  }
  return count;
}

void FakeEngine::Tell(const FakeContainer& container, const std::string& action) {
  json event = {{"Type", "container"},
                {"Action", action},
                {"Actor", {{"ID", container.id}, {"Attributes", At(container.body, "Labels")}}}};
  remembered_.push_back(event);
  if (muted_) return;
  for (auto& weak : streams_) {
    auto stream = weak.lock();
    // "health_status: healthy" is a health_status.
    const std::string kind = action.substr(0, action.find(':'));
    if (!stream || stream->ended || !stream->events.contains(kind)) continue;
    loop_->Post([stream, event]() mutable {
      if (!stream->ended) stream->json.object(event);
    });
  }
}

json FakeEngine::Inspect(const FakeContainer& container) const {
  json ports = json::object();
  const json& host = At(container.body, "HostConfig");
  if (container.state == "running") {
    for (const auto& [key, bindings] : At(host, "PortBindings").items()) {
      for (const json& binding : bindings) {
        const std::string asked = Text(At(binding, "HostPort"));
        const std::string port = asked.empty() ? "32768" : asked;
        ports[key].push_back({{"HostIp", "0.0.0.0"}, {"HostPort", port}});
        ports[key].push_back({{"HostIp", "::"}, {"HostPort", port}});
      }
    }
  }
  json state = {{"Status", container.state},
                {"Pid", container.pid},
                {"StartedAt", container.started_at},
                {"ExitCode", container.exit_code},
                {"OOMKilled", container.out_of_memory},
                {"Error", container.error}};
  if (!container.health.empty()) {
    // With the container the checks end, which engines call unhealthy too.
    const bool running = container.state == "running";
    const bool failing = running && container.health == "unhealthy";
    state["Health"] = {{"Status", running ? container.health : "unhealthy"},
                       {"FailingStreak", failing ? 3 : 0}};
  }
  json networks = json::object();
  for (const std::string& name : container.networks) networks[name] = json::object();
  return {{"Id", container.id},
          {"Name", "/" + container.name},
          {"State", state},
          {"HostsPath", files + "/" + container.id + "/hosts"},
          {"ResolvConfPath", files + "/" + container.id + "/resolv.conf"},
          {"Config",
           {{"Labels", At(container.body, "Labels")},
            {"Tty", Flag(At(container.body, "Tty"))},
            {"Hostname", container.id},
            {"Entrypoint", At(container.body, "Entrypoint")},
            {"Cmd", At(container.body, "Cmd")}}},
          {"NetworkSettings", {{"Ports", ports}, {"Networks", networks}}}};
}

FakeEngine::Answer FakeEngine::Handle(const engine::Request& request) {
  const std::string line = request.method + " " + Unescape(request.path);
  if (!leave_at_.empty() && line.starts_with(leave_at_)) {
    leave_at_.clear();
    Leave();
    return {500, "failed to update store for object type *libnetwork.endpoint", {}};
  }
  for (auto failing = failing_.begin(); failing != failing_.end(); ++failing) {
    if (!line.starts_with(failing->call)) continue;
    Answer answer{failing->status, failing->message, {}};
    failing_.erase(failing);
    return answer;
  }
  const std::vector<std::string> parts = PartsOf(request.path);
  if (parts[0] == "containers") return HandleContainers(request, parts);
  if (parts[0] == "networks") return HandleNetworks(request, parts);
  if (parts[0] == "_ping") return {200, "OK", {}};
  if (parts[0] == "info") return {200, info.dump(), {}};
  if (parts[0] == "plugins") return {200, "[]", {}};
  if (parts[0] == "volumes") {
    if (request.method == "GET") return {200, json{{"Volumes", volumes}}.dump(), {}};
    volumes.push_back(json::parse(request.body));
    return {201, "{}", {}};
  }
  if (parts[0] == "images") {
    const std::string image = parts[1];
    if (images.contains(image))
      return {200, json{{"Config", image_config}, {"Id", image_ids[image]}}.dump(), {}};
    return {404, "No such image: " + image, {}};
  }
  return {404, "page not found", {}};
}

FakeEngine::Answer FakeEngine::HandleNetworks(const engine::Request& request,
                                              const std::vector<std::string>& parts) {
  if (parts.size() == 1) return ListNetworks(request);
  if (parts[1] == "create") return CreateNetwork(request);
  // As engines do it: a name, else the beginning of an id.
  auto found = networks.find(parts[1]);
  for (auto one = networks.begin(); found == networks.end() && one != networks.end(); ++one) {
    if (IdOf(one->first, one->second).starts_with(parts[1])) found = one;
  }
  if (found == networks.end()) return {404, "network " + parts[1] + " not found", {}};
  if (request.method == "DELETE") {
    for (const auto& [id, container] : containers) {
      if (container.state == "running" && container.networks.contains(found->first))
        return {403, "error while removing network: it has active endpoints", {}};
    }
    networks.erase(found);
    return {204, "", {}};
  }
  if (parts.size() > 2) {  // connect
    const auto container = containers.find(Text(json::parse(request.body)["Container"]));
    if (container == containers.end()) return {404, "No such container", {}};
    container->second.networks.insert(found->first);
    return {200, "", {}};
  }
  return {200, found->second.dump(), {}};
}

FakeEngine::Answer FakeEngine::ListNetworks(const engine::Request& request) const {
  const json filters = json::parse(QueryOf(request, "filters"));
  json rows = json::array();
  for (const auto& [name, body] : networks) {
    bool matches = true;
    for (const auto& [wanted, on] : At(filters, "name").items()) {
      matches = matches && std::regex_search(name, std::regex(wanted));
    }
    for (const auto& [text, on] : At(filters, "label").items()) {
      const auto equals = text.find('=');
      const json& value = At(At(body, "Labels"), text.substr(0, equals).c_str());
      matches = matches && Text(value) == text.substr(equals + 1);
    }
    if (!matches) continue;
    json row = body;
    row["Id"] = IdOf(name, body);
    row["Name"] = name;
    rows.push_back(std::move(row));
  }
  return {200, rows.dump(), {}};
}

FakeEngine::Answer FakeEngine::CreateNetwork(const engine::Request& request) {
  json body = json::parse(request.body);
  const std::string name = Text(body["Name"]);
  if (networks.contains(name)) return {409, "network with name " + name + " already exists", {}};
  const bool own_settings = !At(body, "Labels").empty() || !At(body, "IPAM").empty();
  if (body.contains("ConfigFrom") && own_settings) {
    return {403,
            "user specified configurations are not supported if the network depends on a "
            "configuration network",
            {}};
  }
  const std::string id = "n" + std::to_string(next_id_++);
  body["Id"] = id;
  networks[name] = std::move(body);
  return {201, json{{"Id", id}}.dump(), {}};
}

FakeEngine::Answer FakeEngine::Create(const engine::Request& request) {
  FakeContainer container;
  container.name = QueryOf(request, "name");
  container.body = json::parse(request.body);
  for (const auto& [id, other] : containers) {
    if (other.name != container.name) continue;
    return {409,
            "Conflict. The container name \"/" + container.name +
                "\" is already in use by container \"" + id +
                "\". You have to remove (or rename) that container to be able to reuse that name.",
            {}};
  }
  const std::string image = Text(container.body["Image"]);
  if (!images.contains(image)) return {404, "No such image: " + image, {}};
  container.id = "c" + std::to_string(next_id_++);
  for (const auto& [name, endpoint] :
       At(At(container.body, "NetworkingConfig"), "EndpointsConfig").items()) {
    container.networks.insert(name);
  }
  const std::string id = container.id;
  containers.emplace(id, std::move(container));
  return {201, json{{"Id", id}, {"Warnings", json::array()}}.dump(), {}};
}

FakeEngine::Answer FakeEngine::Start(FakeContainer& container) {
  if (container.state == "running") return {304, "", {}};
  for (const std::string& network : container.networks) {
    if (!networks.contains(network)) return {404, "network " + network + " not found", {}};
  }
  const bool gated = IsGated(container);
  if (FirstWord(container) == "broken" && !gated) {
    container.exit_code = 127;
    container.error = "exec: \"broken\": executable file not found in $PATH";
    return {400, container.error, {}};
  }
  container.state = "running";
  container.pid = 1000 + next_id_++;
  container.started_at = "start " + std::to_string(next_id_++);
  if (!files.empty()) MakeFiles(container);
  if (At(container.body, "Healthcheck").is_object()) container.health = "starting";
  Tell(container, "start");
  gated ? Approach(container) : Run(container);
  return {204, "", {}};
}

// What swarmd reads and writes of a container on its own machine.
void FakeEngine::MakeFiles(const FakeContainer& container) const {
  const std::string folder = files + "/" + container.id;
  const std::string process = files + "/proc/" + std::to_string(container.pid);
  std::filesystem::create_directories(folder);
  std::filesystem::create_directories(process);
  std::ofstream(folder + "/hosts") << "127.0.0.1\tlocalhost\n";
  std::ofstream(folder + "/resolv.conf") << "nameserver 192.0.2.1\n";
  std::ofstream(process + "/cgroup") << "0::/docker/" << container.id << "\n";
  std::ofstream(process + "/mountinfo") << "1 0 0:1 / / rw - overlay overlay rw\n";
}

// The program swarm-gate needs a moment before it waits.
void FakeEngine::Approach(FakeContainer& container) {
  container.end = loop_->After(std::chrono::milliseconds(20), [this, id = container.id] {
    const auto found = containers.find(id);
    if (found == containers.end()) return;
    const auto fired = std::move(found->second.end);
    if (FirstWord(found->second) == "broken") return Exit(found->second, 127);
    for (const json& mount : At(At(found->second.body, "HostConfig"), "Mounts")) {
      if (Text(At(mount, "Target")) != attachment::kGatePipe) continue;
      found->second.gate = std::make_unique<FakeGate>(Text(At(mount, "Source")));
    }
    WaitAtGate(id);
  });
}

void FakeEngine::WaitAtGate(const std::string& id) {
  FakeContainer& container = containers.at(id);
  container.end = loop_->After(std::chrono::milliseconds(1), [this, id] {
    const auto found = containers.find(id);
    if (found == containers.end()) return;
    const auto fired = std::move(found->second.end);
    if (!found->second.gate->Opened()) return WaitAtGate(id);
    found->second.gate.reset();
    Run(found->second);
  });
}

void FakeEngine::Run(FakeContainer& container) {
  ++container.begun;
  if (FirstWord(container) == "exit") {
    const int code = std::stoi(Text(WordsOf(container)[1]));
    container.end = loop_->After(std::chrono::seconds(1), [this, id = container.id, code] {
      const auto found = containers.find(id);
      if (found == containers.end()) return;
      auto fired = std::move(found->second.end);
      Exit(found->second, code);
    });
  }
}

FakeEngine::Answer FakeEngine::List(const engine::Request& request) {
  const json filters = json::parse(QueryOf(request, "filters"));
  json labels = filters["label"];
  if (labels.is_object()) {
    json list = json::array();
    for (const auto& [key, on] : labels.items()) list.push_back(key);
    labels = list;
  }
  json rows = json::array();
  for (const auto& [id, container] : containers) {
    bool matches = true;
    for (const json& label : labels) {
      const std::string text = Text(label);
      const auto equals = text.find('=');
      const json& value = At(At(container.body, "Labels"), text.substr(0, equals).c_str());
      matches = matches && Text(value) == text.substr(equals + 1);
    }
    if (!matches) continue;
    rows.push_back({{"Id", id},
                    {"Names", {"/" + container.name}},
                    {"State", container.state},
                    {"Labels", At(container.body, "Labels")}});
  }
  return {200, rows.dump(), {}};
}

FakeEngine::Answer FakeEngine::HandleContainers(const engine::Request& request,
                                                const std::vector<std::string>& parts) {
  if (parts[1] == "create") return Create(request);
  if (parts[1] == "json") return List(request);
  const auto found = containers.find(parts[1]);
  if (found == containers.end()) return {404, "No such container: " + parts[1], {}};
  FakeContainer& container = found->second;
  if (request.method == "DELETE") {
    Destroy(container.id);
    return {204, "", {}};
  }
  const std::string& what = parts[2];
  if (what == "json") return {200, Inspect(container).dump(), {}};
  if (what == "start") return Start(container);
  if (what == "archive") {
    container.archive = request.body;
    return {200, "", {}};
  }
  if (what == "kill") {
    if (container.state != "running") {
      return {409, "Container " + container.id + " is not running", {}};
    }
    Exit(container, 137);
    return {204, "", {}};
  }
  if (what == "stop") {
    if (container.state != "running") return {304, "", {}};
    const json& words = At(container.body, "Cmd");
    const bool stubborn = !words.empty() && Text(words[0]) == "stubborn";
    const int seconds = std::stoi(QueryOf(request, "t"));
    Exit(container, stubborn ? 137 : 143);
    return {204, "", stubborn ? Duration(std::chrono::seconds(seconds)) : Duration{}};
  }
  return {404, "page not found", {}};
}

}  // namespace swarm::executor_docker
