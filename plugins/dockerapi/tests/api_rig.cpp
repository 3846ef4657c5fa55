#include "api_rig.h"

#include <google/protobuf/text_format.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <condition_variable>
#include <cstdio>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <vector>

#include "api_server.h"
#include "attach/node_tasks.h"
#include "fake_engine.h"
#include "json_message.h"
#include "runtime/production.h"
#include "swarm/check.h"
#include "swarmkit/v1/logbroker.pb.h"
#include "swarmkit/v1/watch.pb.h"

namespace swarm::dockerapi::test {
namespace {

using engine::test::FakeConnection;
using engine::test::FakeEngine;
using engine::test::FakeRequest;

const std::map<std::string, std::string>& UsualAnswers() {
  static const std::map<std::string, std::string> kAnswers = {
      {"HEAD /_ping", ""},
      {"GET /_ping", "OK"},
      {"GET /info",
       R"({"ID":"7","Name":"db7","NCPU":4,"MemTotal":4000,"Containers":1,"Labels":["a=b"]})"},
      {"GET /containers/json",
       R"([{"Id":"web","Names":["/web"],"Created":5,"State":"running","Labels":{"a":"b"},)"
       R"("Ports":[{"IP":"0.0.0.0","PublicPort":80,"Type":"tcp"}]},{"Id":"old","Created":2}])"},
      {"GET /containers/web/json",
       R"({"Id":"web","Name":"/web","HostConfig":{"Memory":10,"CpuPeriod":1,"CpuQuota":1,)"
       R"("PortBindings":{"80/tcp":[{"HostIp":"0.0.0.0","HostPort":"80"}]}},)"
       R"("NetworkSettings":{"Ports":{"80/tcp":[{"HostIp":"0.0.0.0","HostPort":"80"}]}}})"},
      {"GET /containers/web/logs", std::string("\1\0\0\0\0\0\0\4out\n", 12)},
      {"POST /containers/create", R"({"Id":"new","Warnings":[]})"},
      {"POST /containers/prune", R"({"ContainersDeleted":["a"],"SpaceReclaimed":1})"},
      {"POST /containers/web/rename", ""},
      {"GET /exec/web/json", R"({"ID":"web"})"},
      {"GET /images/json",
       R"([{"Id":"a","Created":1,"RepoTags":["web:1"]},{"Id":"a","RepoTags":["web:2"]},)"
       R"({"Id":"b","Created":2}])"},
      {"GET /images/web/json", R"({"Id":"a","RepoDigests":["web@sha256:0"]})"},
      {"DELETE /images/web", R"([{"Untagged":"web:1"}])"},
      {"POST /images/create", "{\"status\":\"Pulling\",\"id\":\"a\"}\n{\"error\":\"full\"}\n"},
      {"GET /networks", R"([{"Id":"n","Name":"local","Scope":"local","Labels":{"a":"b"}}])"},
      {"GET /networks/local", R"({"Id":"local","Name":"local","Scope":"local"})"},
      {"POST /networks/local/connect", ""},
      {"POST /networks/prune", R"({"NetworksDeleted":["n"]})"},
      {"GET /volumes", R"({"Volumes":[{"Name":"local","Labels":{"a":"b"}}]})"},
      {"GET /volumes/local", R"({"Name":"local"})"},
      {"GET /system/df", R"({"LayersSize":1,"Images":[{"Id":"a"}]})"},
      {"GET /events",
       R"({"from":"web","Actor":{"ID":"web","Attributes":{"a":"b"}},"timeNano":1760000000000000005})"}};
  return kAnswers;
}

using CallHandler = std::function<Result<Payload>(const Payload&)>;

std::shared_ptr<Message> NewMessage(const std::string& name) {
  for (const char* package : {"docker.swarmkit.v1.", "swarmd.v1."}) {
    const auto* pool = google::protobuf::DescriptorPool::generated_pool();
    if (const auto* type = pool->FindMessageTypeByName(package + name)) {
      return std::shared_ptr<Message>(
          google::protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New());
    }
  }
  return nullptr;
}

// A fake control API that stores any specification, and returns it in later replies. It uses
// reflection on the names of methods and fields, so a new method needs no code here.
class MemoryControl final : public Channel {
 public:
  void Reset() {
    {
      const std::lock_guard lock(mutex_);
      objects_.clear();
      handlers_.clear();
      calls_.clear();
      end_of_events_.reset();
      keep_open_ = false;
    }
    const std::string labels = R"(labels { key: "stack" value: "shop" })";
    for (const char* type :
         {"Node", "Service", "Secret", "Config", "Network", "Volume", "Cluster"}) {
      SetObject(type, R"(id: "web" spec { annotations { name: "web" )" + labels + " } }");
    }
    SetObject("Task", R"(id: "web" service_annotations { )" + labels + " }");
  }

  void SetObject(const std::string& type, const std::string& text) {
    const auto object = NewMessage(type);
    SWARM_CHECK(object && google::protobuf::TextFormat::ParseFromString(text, object.get()),
                "a test's object can be read");
    const std::lock_guard lock(mutex_);
    const auto same = std::ranges::find_if(objects_, [&object](const auto& other) {
      return other->GetDescriptor() == object->GetDescriptor() && IdIn(*other) == IdIn(*object);
    });
    (same == objects_.end() ? objects_.emplace_back() : *same) = object;
  }

  void OnCall(const std::string& method, CallHandler handler) {
    const std::lock_guard lock(mutex_);
    handlers_[method] = std::move(handler);
  }

  std::vector<std::string> TakeCalls() {
    const std::lock_guard lock(mutex_);
    std::vector<std::string> out;
    for (const auto& [method, payload] : std::exchange(calls_, {})) {
      const auto request = NewMessage(method + "Request");
      const bool known = request && request->ParseFromString(payload.Bytes());
      out.push_back(method + " " + (known ? request->ShortDebugString() : payload.Bytes()));
    }
    return out;
  }

  void SetEndOfEvents(Status status) {
    const std::lock_guard lock(mutex_);
    end_of_events_ = std::move(status);
  }

  void KeepStreamsOpen() { keep_open_ = true; }

  void AwaitOpenStreams(std::size_t count) {
    std::unique_lock lock(mutex_);
    streams_changed_.wait(lock, [&] { return streams_ == count; });
  }

  std::shared_ptr<PendingCall> Call(std::string_view method, CallOptions, Payload request,
                                    Function<void(Result<Payload>)> done) noexcept override {
    const std::string name(method.substr(method.rfind('/') + 1));
    std::unique_lock lock(mutex_);
    calls_.emplace_back(name, request);
    const CallHandler handler = handlers_[name];
    lock.unlock();
    if (!handler && name == "ListTasksOfContainer") {
      done(Status(Code::kUnimplemented, "unknown service"));
    } else {
      done(handler ? handler(request) : Handle(name, request));
    }
    return nullptr;
  }

  std::shared_ptr<ClientStream> Open(std::string_view method,
                                     CallOptions options) noexcept override {
    if (method.ends_with("InParts")) return OpenParts();
    if (method.ends_with("ListLocalVolumes")) return OpenLocalVolumes();
    if (method.ends_with("Logs")) {
      pb::SubscribeLogsMessage logs;
      logs.add_messages()->set_data("out\n");
      return std::make_shared<Stream>(*this, "SubscribeLogs", Payload::Of(std::move(logs)),
                                      Status());
    }
    pb::WatchMessage watch;
    auto* event = watch.add_events();
    event->set_action(pb::WATCH_ACTION_CREATE);
    event->mutable_object()->mutable_service()->set_id("web");
    const Status usual(options.timeout ? Code::kDeadlineExceeded : Code::kUnavailable, "the end");
    std::unique_lock lock(mutex_);
    Status end = end_of_events_.value_or(usual);
    lock.unlock();
    return std::make_shared<Stream>(*this, "Watch", Payload::Of(std::move(watch)), std::move(end));
  }

 private:
  // Without a handler, the call is Unimplemented, as on a Docker Engine. The handler is called for
  // each part, and ends the list with an empty part or an error.
  std::shared_ptr<ClientStream> OpenParts() {
    std::unique_lock lock(mutex_);
    const CallHandler handler = handlers_["ListTasksInParts"];
    lock.unlock();
    return std::make_shared<PartStream>(handler);
  }

  // Without a handler, the call is Unimplemented, as on a Docker Engine. The handler returns the
  // only part.
  std::shared_ptr<ClientStream> OpenLocalVolumes() {
    std::unique_lock lock(mutex_);
    const CallHandler handler = handlers_["ListLocalVolumes"];
    lock.unlock();
    const Result<Payload> part =
        handler ? handler(Payload()) : Status(Code::kUnimplemented, "unknown service");
    return std::make_shared<Stream>(*this, "ListLocalVolumes", part.ok() ? *part : Payload(),
                                    part.status());
  }

  class PartStream final : public ClientStream {
   public:
    explicit PartStream(CallHandler next) : next_(std::move(next)) {}
    void Send(Payload, Function<void(bool)> done) noexcept override { done(true); }
    void CloseSend() noexcept override {}
    void Cancel() noexcept override {}
    void Read(Function<void(Result<std::optional<Payload>>)> done) noexcept override {
      if (!next_) return done(Status(Code::kUnimplemented, "unknown service"));
      const Result<Payload> part = next_(Payload());
      if (!part.ok()) return done(part.status());
      done(part->ByteSize() == 0 ? std::nullopt : std::optional(*part));
    }

   private:
    const CallHandler next_;
  };

  // Yields the message, then an empty message, and then ends.
  class Stream final : public ClientStream {
   public:
    Stream(MemoryControl& control, const char* method, Payload message, Status end)
        : control_(control),
          method_(method),
          messages_{std::move(message), Payload()},
          end_(std::move(end)) {}
    ~Stream() override {
      const std::lock_guard lock(control_.mutex_);
      --control_.streams_;
      control_.streams_changed_.notify_all();
    }
    void Send(Payload request, Function<void(bool)> done) noexcept override {
      const std::lock_guard lock(control_.mutex_);
      control_.calls_.emplace_back(method_, std::move(request));
      ++control_.streams_;
      control_.streams_changed_.notify_all();
      done(true);
    }
    void CloseSend() noexcept override {}
    void Cancel() noexcept override {}
    void Read(Function<void(Result<std::optional<Payload>>)> done) noexcept override {
      if (messages_.empty() && control_.keep_open_) return;
      if (messages_.empty() && !end_.ok()) return done(end_);
      std::optional<Payload> next;
      if (!messages_.empty()) {
        next = std::move(messages_.front());
        messages_.pop_front();
      }
      done(std::move(next));
    }

   private:
    MemoryControl& control_;
    const char* const method_;
    std::deque<Payload> messages_;
    const Status end_;
  };

  // Returns the ID of an object, or of the object that a request refers to.
  static std::string IdIn(const Message& message) {
    const auto* type = message.GetDescriptor();
    for (int i = 0; i < type->field_count(); ++i) {
      const auto* field = type->field(i);
      if (field->name().ends_with("id")) return message.GetReflection()->GetString(message, field);
    }
    return "";
  }

  // Returns the submessage `name`, or null if the message has no such field.
  static Message* PartOf(Message* message, const char* name) {
    const auto* field = message->GetDescriptor()->FindFieldByName(name);
    return field == nullptr ? nullptr : message->GetReflection()->MutableMessage(message, field);
  }

  static bool AsksFor(Message* request, const std::string& id) {
    const Message* filters = PartOf(request, "filters");
    if (filters == nullptr) return IdIn(*request).empty() || IdIn(*request) == id;
    const auto* field = filters->GetDescriptor()->FindFieldByName("id_prefixes");
    const auto* reflection = filters->GetReflection();
    return reflection->FieldSize(*filters, field) == 0 ||
           id.starts_with(reflection->GetRepeatedString(*filters, field, 0));
  }

  Result<Payload> Handle(const std::string& method, const Payload& payload) {
    const google::protobuf::LogSilencer silence_utf8_warnings;
    const auto request = NewMessage(method + "Request");
    const auto response = NewMessage(method + "Response");
    if (!request || !response) return Payload();
    if (!request->ParseFromString(payload.Bytes())) return Status(Code::kInvalidArgument, "bad");
    const std::lock_guard lock(mutex_);
    bool found = !method.starts_with("Get") || IdIn(*request).empty();
    for (const auto& object : objects_) {
      const auto* type = object->GetDescriptor();
      if (method.find(type->name()) == method.npos || !AsksFor(request.get(), IdIn(*object)))
        continue;
      found = true;
      if (const Message* spec = PartOf(request.get(), "spec")) {
        PartOf(object.get(), "spec")->CopyFrom(*spec);
      }
      const auto* fields = response->GetDescriptor();
      const auto* field = fields->field_count() > 0 ? fields->field(0) : nullptr;
      if (field == nullptr || field->message_type() != type) continue;
      const auto* reflection = response->GetReflection();
      (field->is_repeated() ? reflection->AddMessage(response.get(), field)
                            : reflection->MutableMessage(response.get(), field))
          ->CopyFrom(*object);
      if (!field->is_repeated()) break;
    }
    if (!found) return Status(Code::kNotFound, "not found");
    return Payload::FromMessage(response);
  }

  std::atomic<bool> keep_open_ = false;
  std::mutex mutex_;  // guards the rest
  std::vector<std::shared_ptr<Message>> objects_;
  std::map<std::string, CallHandler> handlers_;
  std::vector<std::pair<std::string, Payload>> calls_;
  std::optional<Status> end_of_events_;
  std::condition_variable streams_changed_;
  std::size_t streams_ = 0;
};

class UnreachedRegistries final : public http::Transport {
 public:
  void Send(http::Request, Function<void(Result<http::Reply>)> done) override {
    if (!silent) return done(Status(Code::kUnavailable, "no registry is reached in tests"));
    const std::lock_guard lock(mutex_);
    waiting_.push_back(std::move(done));
    changed_.notify_all();
  }
  void Await(std::size_t count) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return waiting_.size() >= count; });
  }

  std::atomic<bool> silent = false;

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<Function<void(Result<http::Reply>)>> waiting_;
};

class ScriptedMembership final : public Membership {
 public:
  explicit ScriptedMembership(Channel& calls) : calls_(calls) {}

  // A test's explicit state (`fixed`) wins over the state that ApiRig::Send chooses for a request.
  void Set(Now now, bool fixed) {
    const std::lock_guard lock(mutex_);
    if (fixed || !fixed_) now_ = std::move(now);
    fixed_ |= fixed;
  }
  void Reset() {
    const std::lock_guard lock(mutex_);
    fixed_ = false;
  }
  Now Look() const noexcept override {
    const std::lock_guard lock(mutex_);
    return now_;
  }
  void Enter(Entrance, Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Unlock(std::string key, Function<void(Status)> done) noexcept override {
    Call("/Unlock", std::move(key), std::move(done));
  }
  void Leave(Function<void(Status)> done) noexcept override { Call("/Leave", "", std::move(done)); }

 private:
  void Call(const char* method, std::string argument, Function<void(Status)> done) {
    calls_.Call(
        method, {}, Payload::FromBytes(std::move(argument)),
        [done = std::move(done)](const Result<Payload>& reply) mutable { done(reply.status()); });
  }

  Channel& calls_;
  mutable std::mutex mutex_;  // guards the rest
  Now now_;
  bool fixed_ = false;
};

Membership::Now NodeThatIs(Standing standing) {
  if (standing == Standing::kOutside) return {standing, "", ""};
  return {standing, "me", "", "10.0.0.2", {{"boss", "10.0.0.1:4242"}}};
}

struct ListedPool final : EnginePool {
  std::vector<PooledEngine> Engines() const noexcept override {
    const std::lock_guard lock(mutex);
    return listed;
  }
  std::unique_ptr<Registration> Watch(Function<void(const PooledEngine&)>) noexcept override {
    return nullptr;
  }

  std::vector<PooledEngine> possible;
  mutable std::mutex mutex;
  std::vector<PooledEngine> listed;  // guarded by mutex
};

// Escapes the target, so that the request line is valid HTTP whatever the target holds.
std::string Escaped(std::string_view target) {
  std::string out;
  for (const char c : target) out += c > ' ' && c < 127 ? std::string(1, c) : http::Escape({&c, 1});
  return out;
}

}  // namespace

struct ApiRig::Parts {
  Parts(Engine where, Registry registry)
      : own(where == Engine::kOwn), db7(own ? FakeEngine::Kind::kUnix : FakeEngine::Kind::kTcp) {
    for (const auto& [call, usual] : UsualAnswers()) {
      db7.On(call, [this, call = call](FakeConnection& connection, const FakeRequest&) {
        AnswerAsDb7(call, connection);
      });
    }
    const std::map<std::string, std::string> of_db8 = {
        {"HEAD /_ping", ""},
        {"GET /info", R"({"ID":"8","Name":"db8","NCPU":1,"MemTotal":1,"Containers":1})"},
        {"GET /containers/json", "[]"},
        {"GET /images/json", "[]"},
        {"POST /containers/prune", R"({"SpaceReclaimed":1})"},
        {"POST /networks/prune", "{}"},
        {"GET /system/df", "{}"}};
    for (const auto& [call, body] : of_db8) {
      db8.On(call, [body = body](FakeConnection& connection, const FakeRequest&) {
        connection.Answer(200, body);
      });
    }
    for (const FakeEngine* engine : {&db7, &db8}) {
      PooledEngine pooled;
      pooled.address = engine->address();
      pooled.state = PooledEngine::State::kReady;
      pooled.node_id = engine == &db7 ? "node0" : "node1";
      pooled.host = "me";
      if (!own || engine != &db7) pool.possible.push_back(std::move(pooled));
    }
    // Binding without a name gives the socket an unused abstract address.
    const int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    auto* name = reinterpret_cast<sockaddr*>(&address);
    address.sun_family = AF_UNIX;
    SWARM_CHECK(bind(listener, name, sizeof address.sun_family) == 0 &&
                    getsockname(listener, name, &address_size) == 0 &&
                    listen(listener, SOMAXCONN) == 0,
                "a test can listen");
    auto transport = std::make_unique<UnreachedRegistries>();
    if (registry == Registry::kNone) registries = transport.get();
    server = ApiServer::Create({.runtime = *runtime,
                                .logger = Logger(),
                                .membership = membership,
                                .node = control,
                                .tasks = tasks,
                                .engine = own ? db7.address() : "",
                                .registry_transport = registries ? std::move(transport) : nullptr})
                 .value();
    // A real node replaces the server after leaving a cluster. The rig only records the call.
    server->api().stop_accepting = [this] {
      control->Call("/StopAccepting", {}, Payload(), [](const Result<Payload>&) {});
    };
    server->Start();
    server->http_server().Listen(listener);
  }

  void SetManager(bool active) {
    if (std::exchange(is_manager, active) == active) return;
    if (!active) return server->DetachManager();
    NodeInfo self;
    self.node_id = "me";
    self.hostname = "host";
    server->AttachManager(control, std::move(self), &pool);
  }

  void AnswerAsDb7(const std::string& call, FakeConnection& connection) {
    std::unique_lock lock(mutex);
    const std::string answer = answers.at(call);
    lock.unlock();
    if (!answer.starts_with("HTTP")) {
      connection.Answer(call == "POST /containers/create" ? 201 : 200,
                        call.starts_with("HEAD") ? "" : answer, "Api-Version: 1.41\r\n");
      return;
    }
    connection.Write(answer);
    connection.CloseAfter();
  }

  const bool own;
  std::mutex mutex;
  std::map<std::string, std::string> answers;  // guarded by mutex
  FakeEngine db7;
  FakeEngine db8;
  ListedPool pool;
  const std::unique_ptr<Runtime> runtime = MakeRuntime({.threads = 1});
  const std::shared_ptr<MemoryControl> control = std::make_shared<MemoryControl>();
  ScriptedMembership membership{*control};
  NodeTasks tasks;
  UnreachedRegistries* registries = nullptr;  // owned by the server
  bool is_manager = false;
  std::unique_ptr<ApiServer> server;
  sockaddr_un address{};
  socklen_t address_size = sizeof address;
};

std::string Response::Unchunked() const {
  if (!head.contains("chunked")) return body;
  std::string out;
  for (std::size_t at = 0; at < body.size() && body.find('\n', at) != std::string::npos;) {
    const std::size_t size = std::strtoul(&body[at], nullptr, 16);
    at = body.find('\n', at) + 1;
    out += body.substr(at, size);
    at += size + 2;
  }
  return out;
}

ApiRig::ApiRig(Engine engine, Registry registry)
    : parts_(std::make_unique<Parts>(engine, registry)) {
  Reset();
}

ApiRig::~ApiRig() = default;

void ApiRig::Reset() {
  parts_->control->Reset();
  if (parts_->registries != nullptr) parts_->registries->silent = false;
  SetEngines(parts_->own ? 0 : 2);
  SetStanding(Standing::kManager);
  parts_->membership.Reset();
  const std::lock_guard lock(parts_->mutex);
  parts_->answers = UsualAnswers();
}

void ApiRig::Stop() { parts_->server->Stop(); }

void ApiRig::SetStanding(Standing standing) {
  SetMembership(NodeThatIs(standing));
  parts_->SetManager(standing == Standing::kManager);
}

void ApiRig::SetMembership(Membership::Now now) { parts_->membership.Set(std::move(now), true); }

void ApiRig::SetObject(const std::string& type, const std::string& text) {
  parts_->control->SetObject(type, text);
}

void ApiRig::OnCall(const std::string& method, CallHandler handler) {
  parts_->control->OnCall(method, std::move(handler));
}

std::vector<std::string> ApiRig::TakeCalls() { return parts_->control->TakeCalls(); }

void ApiRig::KeepStreamsOpen() { parts_->control->KeepStreamsOpen(); }

void ApiRig::AwaitOpenStreams(std::size_t count) { parts_->control->AwaitOpenStreams(count); }

NodeTasks& ApiRig::tasks() { return parts_->tasks; }

Api& ApiRig::api() { return parts_->server->api(); }

void ApiRig::SetEngines(std::size_t count) {
  ChangePool([&](std::vector<PooledEngine>& listed) {
    listed = parts_->pool.possible;
    listed.resize(std::min(count, listed.size()));
  });
}

void ApiRig::ChangePool(const std::function<void(std::vector<PooledEngine>&)>& change) {
  const std::lock_guard lock(parts_->pool.mutex);
  change(parts_->pool.listed);
}

FakeEngine& ApiRig::db7() { return parts_->db7; }

FakeEngine& ApiRig::db8() { return parts_->db8; }

void ApiRig::SetAnswer(const std::string& call, std::string answer) {
  const std::lock_guard lock(parts_->mutex);
  parts_->answers.at(call) = std::move(answer);
}

std::string ApiRig::UsualAnswer(const std::string& call) { return UsualAnswers().at(call); }

void ApiRig::SetEndOfEvents(Status status) { parts_->control->SetEndOfEvents(std::move(status)); }

void ApiRig::SilenceRegistries() { parts_->registries->silent = true; }

void ApiRig::AwaitRegistryRequests(std::size_t count) { parts_->registries->Await(count); }

const std::string& ApiRig::EngineAddress() const { return parts_->db7.address(); }

int ApiRig::Send(std::string_view line, std::string_view body, std::string_view headers) const {
  const auto has = [line](const char* path) { return line.find(path) != line.npos; };
  Standing fitting = Standing::kManager;
  if (has("/swarm/init") || has("/swarm/join")) fitting = Standing::kOutside;
  if (has("/swarm/leave")) fitting = Standing::kWorker;
  if (has("/swarm/unlock") && !has("/swarm/unlockkey")) fitting = Standing::kLocked;
  parts_->membership.Set(NodeThatIs(fitting), false);
  const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  SWARM_CHECK(
      connect(fd, reinterpret_cast<const sockaddr*>(&parts_->address), parts_->address_size) == 0,
      "the server listens");
  const std::size_t space = std::min(line.find(' '), line.size());
  const std::string request = Escaped(line.substr(0, space)) + " " +
                              Escaped(line.substr(std::min(space + 1, line.size()))) +
                              " HTTP/1.1\r\nHost: docker\r\nConnection: close\r\nContent-Length: " +
                              std::to_string(body.size()) + "\r\n" + std::string(headers) + "\r\n" +
                              std::string(body);
  (void)!send(fd, request.data(), request.size(), MSG_NOSIGNAL);
  return fd;
}

Response ApiRig::Ask(std::string_view line, std::string_view body, std::string_view headers) const {
  return Receive(Send(line, body, headers));
}

Response ApiRig::Receive(int connection) {
  constexpr std::string_view kLength = "Content-Length: ";
  Response out;
  std::size_t length = std::string::npos;
  std::array<char, 16384> bytes;
  // Stop at the body's length, because a tunnelled engine does not close the connection. Retry
  // reads, because libFuzzer's timer interrupts them.
  for (ssize_t got = 0;
       out.body.size() < length &&
       (got = TEMP_FAILURE_RETRY(read(connection, bytes.data(), bytes.size()))) > 0;) {
    out.body.append(bytes.data(), static_cast<std::size_t>(got));
    const std::size_t end = out.head.empty() ? out.body.find("\r\n\r\n") : std::string::npos;
    if (end == std::string::npos) continue;
    out.head = out.body.substr(0, end + 2);
    out.body.erase(0, end + 4);
    if (const std::size_t at = out.head.find(kLength); at != std::string::npos) {
      length = std::strtoul(&out.head[at + kLength.size()], nullptr, 10);
    }
  }
  close(connection);
  if (out.head.starts_with("HTTP/1.1 ")) out.status = std::atoi(&out.head[9]);
  return out;
}

}  // namespace swarm::dockerapi::test
