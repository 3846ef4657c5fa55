#include "api_rig.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <condition_variable>
#include <cstdio>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <vector>

#include "api.h"
#include "fake_engine.h"
#include "guide.h"
#include "membership.h"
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

class CannedStream final : public ClientStream {
 public:
  CannedStream(Payload message, Status end)
      : messages_{std::move(message), Payload()}, end_(std::move(end)) {}
  void Send(Payload, Function<void(bool)> done) noexcept override { done(true); }
  void CloseSend() noexcept override {}
  void Cancel() noexcept override {}
  void Read(Function<void(Result<std::optional<Payload>>)> done) noexcept override {
    if (messages_.empty() && !end_.ok()) return done(end_);
    std::optional<Payload> next;
    if (!messages_.empty()) {
      next = std::move(messages_.front());
      messages_.pop_front();
    }
    done(std::move(next));
  }

 private:
  std::deque<Payload> messages_;
  const Status end_;
};

// Takes any specification, and shows it from then on. It finds its way by the names of methods and
// fields, so new ones need no code here.
class MemoryControl final : public Channel {
 public:
  void Reset() {
    const std::lock_guard lock(mutex_);
    objects_.clear();
    Add<pb::Node>();
    Add<pb::Service>();
    Add<pb::Secret>();
    Add<pb::Config>();
    Add<pb::Network>();
    Add<pb::Volume>();
    Add<pb::Cluster>();
    auto task = std::make_unique<pb::Task>();
    task->set_id("web");
    (*task->mutable_service_annotations()->mutable_labels())["stack"] = "shop";
    objects_.push_back(std::move(task));
    end_of_events_.reset();
  }

  void SetEndOfEvents(Status status) {
    const std::lock_guard lock(mutex_);
    end_of_events_ = std::move(status);
  }

  std::shared_ptr<PendingCall> Call(std::string_view method, CallOptions, Payload request,
                                    Function<void(Result<Payload>)> done) noexcept override {
    done(Handle(std::string(method.substr(method.rfind('/') + 1)), request));
    return nullptr;
  }

  std::shared_ptr<ClientStream> Open(std::string_view method,
                                     CallOptions options) noexcept override {
    if (method.ends_with("Logs")) {
      pb::SubscribeLogsMessage logs;
      logs.add_messages()->set_data("out\n");
      return std::make_shared<CannedStream>(Payload::Of(std::move(logs)), Status::Ok());
    }
    pb::WatchMessage watch;
    auto* event = watch.add_events();
    event->set_action(pb::WATCH_ACTION_CREATE);
    event->mutable_object()->mutable_service()->set_id("web");
    const Status usual(options.timeout ? Code::kDeadlineExceeded : Code::kUnavailable, "the end");
    const std::lock_guard lock(mutex_);
    return std::make_shared<CannedStream>(Payload::Of(std::move(watch)),
                                          end_of_events_.value_or(usual));
  }

 private:
  template <class Object>
  void Add() {
    auto object = std::make_unique<Object>();
    object->set_id("web");
    object->mutable_spec()->mutable_annotations()->set_name("web");
    (*object->mutable_spec()->mutable_annotations()->mutable_labels())["stack"] = "shop";
    objects_.push_back(std::move(object));
  }

  static std::shared_ptr<Message> New(const std::string& name) {
    const auto* type = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(
        "docker.swarmkit.v1." + name);
    if (type == nullptr) return nullptr;
    return std::shared_ptr<Message>(
        google::protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New());
  }

  // Null if it has no such field.
  static Message* PartOf(Message* message, const char* name) {
    const auto* field = message->GetDescriptor()->FindFieldByName(name);
    return field == nullptr ? nullptr : message->GetReflection()->MutableMessage(message, field);
  }

  static bool AsksForOtherId(Message* list) {
    const Message* filters = PartOf(list, "filters");
    if (filters == nullptr) return false;
    const auto* field = filters->GetDescriptor()->FindFieldByName("id_prefixes");
    const auto* reflection = filters->GetReflection();
    return reflection->FieldSize(*filters, field) > 0 &&
           !std::string_view("web").starts_with(reflection->GetRepeatedString(*filters, field, 0));
  }

  Result<Payload> Handle(const std::string& method, const Payload& payload) {
    const google::protobuf::LogSilencer about_text_that_is_no_utf8;
    const auto request = New(method + "Request");
    const auto response = New(method + "Response");
    if (!request || !response) return Payload();
    if (!request->ParseFromString(payload.Bytes())) return Status(Code::kInvalidArgument, "bad");
    const std::lock_guard lock(mutex_);
    for (const auto& object : objects_) {
      const auto* type = object->GetDescriptor();
      if (method.find(type->name()) == method.npos || AsksForOtherId(request.get())) continue;
      if (method.starts_with("Get") && request->GetReflection()->GetString(
                                           *request, request->GetDescriptor()->field(0)) != "web") {
        return Status(Code::kNotFound, "not found");
      }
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
    }
    return Payload::FromMessage(response);
  }

  std::mutex mutex_;  // guards the rest
  std::vector<std::unique_ptr<Message>> objects_;
  std::optional<Status> end_of_events_;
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

struct ObligingMembership final : Membership {
  Now Look() const noexcept override { return {standing, "me", ""}; }
  void Enter(Entrance, Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Unlock(std::string, Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Leave(Function<void(Status)> done) noexcept override { done(Status::Ok()); }

  Standing standing = Standing::kOutside;
};

struct ListedPool final : EnginePool {
  std::vector<PooledEngine> Engines() const noexcept override {
    return {all.begin(), all.begin() + static_cast<std::ptrdiff_t>(count.load())};
  }
  std::unique_ptr<Registration> Watch(Function<void(const PooledEngine&)>) noexcept override {
    return nullptr;
  }

  std::vector<PooledEngine> all;
  std::atomic<std::size_t> count = 0;
};

// So that the request line is one of HTTP, whatever the target holds.
std::string Escaped(std::string_view target) {
  std::string out;
  for (const char c : target) out += c > ' ' && c < 127 ? std::string(1, c) : http::Escape({&c, 1});
  return out;
}

}  // namespace

struct ApiRig::Parts {
  Parts() {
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
      pooled.node_id = "node" + std::to_string(pool.all.size());
      pooled.host = "me";
      pool.all.push_back(std::move(pooled));
    }
    // Binding no name gives the socket a free one that is no file.
    const int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    auto* name = reinterpret_cast<sockaddr*>(&address);
    address.sun_family = AF_UNIX;
    SWARM_CHECK(bind(listener, name, sizeof address.sun_family) == 0 &&
                    getsockname(listener, name, &address_size) == 0 &&
                    listen(listener, SOMAXCONN) == 0,
                "a test can listen");
    server.Listen(listener);
  }
  ~Parts() {
    api.Close();
    server.Stop();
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

  // The server would survive an exception here, but a test should not.
  void Receive(const std::shared_ptr<Exchange>& exchange) noexcept {
    const std::string& path = exchange->request().path;
    membership.standing = path == "/swarm/unlock"  ? Standing::kLocked
                          : path == "/swarm/leave" ? Standing::kWorker
                                                   : Standing::kOutside;
    if (!ChangeMembership(membership, *control, exchange)) Serve(api, exchange);
  }

  std::mutex mutex;
  std::map<std::string, std::string> answers;  // guarded by mutex
  FakeEngine db7{FakeEngine::Kind::kTcp};
  FakeEngine db8;
  ListedPool pool;
  ObligingMembership membership;
  const std::unique_ptr<Runtime> runtime = MakeRuntime({.threads = 1});
  const std::shared_ptr<MemoryControl> control = std::make_shared<MemoryControl>();
  UnreachedRegistries* const registries = new UnreachedRegistries;  // owned by `api`
  Api api{*runtime, control, NodeInfo{},
          Engines::Open(*runtime, {std::nullopt, "me", &pool, Logger()}).value(),
          std::make_unique<Registries>(*runtime, RegistryOptions(),
                                       std::unique_ptr<http::Transport>(registries))};
  PoolGuide guide{*api.engines};
  Server server{*runtime, [this](const std::shared_ptr<Exchange>& exchange) { Receive(exchange); },
                [this](const Request& request, std::function<void(Destination)> go) noexcept {
                  guide.Show(request, std::move(go));
                }};
  sockaddr_un address{};
  socklen_t address_size = sizeof address;
};

ApiRig::ApiRig() : parts_(std::make_unique<Parts>()) { Reset(); }

ApiRig::~ApiRig() = default;

void ApiRig::Reset() {
  parts_->control->Reset();
  parts_->registries->silent = false;
  SetEngines(2);
  const std::lock_guard lock(parts_->mutex);
  parts_->answers = UsualAnswers();
}

void ApiRig::SetEngines(std::size_t count) { parts_->pool.count = count; }

void ApiRig::SetAnswer(const std::string& call, std::string answer) {
  const std::lock_guard lock(parts_->mutex);
  parts_->answers.at(call) = std::move(answer);
}

std::string ApiRig::UsualAnswer(const std::string& call) { return UsualAnswers().at(call); }

void ApiRig::SetEndOfEvents(Status status) { parts_->control->SetEndOfEvents(std::move(status)); }

void ApiRig::SilenceRegistries() { parts_->registries->silent = true; }

void ApiRig::AwaitRegistryQuestions(std::size_t count) { parts_->registries->Await(count); }

const std::string& ApiRig::EngineAddress() const { return parts_->db7.address(); }

int ApiRig::Send(std::string_view line, std::string_view body) const {
  const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  SWARM_CHECK(
      connect(fd, reinterpret_cast<const sockaddr*>(&parts_->address), parts_->address_size) == 0,
      "the server listens");
  const std::size_t space = std::min(line.find(' '), line.size());
  const std::string request = Escaped(line.substr(0, space)) + " " +
                              Escaped(line.substr(std::min(space + 1, line.size()))) +
                              " HTTP/1.1\r\nHost: docker\r\nConnection: close\r\nContent-Length: " +
                              std::to_string(body.size()) + "\r\n\r\n" + std::string(body);
  (void)!send(fd, request.data(), request.size(), MSG_NOSIGNAL);
  return fd;
}

Response ApiRig::Ask(std::string_view line, std::string_view body) const {
  constexpr std::string_view kLength = "Content-Length: ";
  const int fd = Send(line, body);
  Response out;
  std::size_t length = std::string::npos;
  std::array<char, 16384> bytes;
  // An engine that the client was joined to does not close the connection.
  for (ssize_t got = 0;
       out.body.size() < length && (got = read(fd, bytes.data(), bytes.size())) > 0;) {
    out.body.append(bytes.data(), static_cast<std::size_t>(got));
    const std::size_t end = out.head.empty() ? out.body.find("\r\n\r\n") : std::string::npos;
    if (end == std::string::npos) continue;
    out.head = out.body.substr(0, end + 2);
    out.body.erase(0, end + 4);
    if (const std::size_t at = out.head.find(kLength); at != std::string::npos) {
      length = std::strtoul(&out.head[at + kLength.size()], nullptr, 10);
    }
  }
  close(fd);
  if (out.head.starts_with("HTTP/1.1 ")) out.status = std::atoi(&out.head[9]);
  return out;
}

}  // namespace swarm::dockerapi::test
