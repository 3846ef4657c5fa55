// Fuzz targets for requests to Docker's API, and for the answers of the engines behind it.
#include <array>
#include <cstdio>
#include <future>
#include <memory>

#include "api.h"
#include "api_rig.h"
#include "base/json.h"
#include "clients.h"
#include "engine_client/client.h"
#include "engine_client/reactor.h"
#include "runtime/production.h"
#include "swarm/check.h"

namespace swarm::fuzz {
namespace {

using dockerapi::test::ApiRig;
using dockerapi::test::Response;

// Resets and returns the shared rig. After 1000 uses it creates a new rig, because fake engines
// remember every request and connection.
ApiRig& ResetRig() {
  static std::unique_ptr<ApiRig> rig;
  static unsigned uses = 0;
  if (uses++ % 1000 == 0) rig = std::make_unique<ApiRig>();
  rig->Reset();
  return *rig;
}

// `written_by_manager` is true if the manager wrote the body itself, so that no engine could have
// corrupted it.
void CheckResponse(const Response& response, bool written_by_manager) {
  if (!written_by_manager) return;
  const std::string internal = R"({"message":")" + std::string(dockerapi::kInternalError);
  SWARM_CHECK(!response.body.starts_with(internal), "no handler throws");
  const bool json = response.head.contains("Content-Type: application/json") &&
                    response.head.contains("Content-Length");
  // The manager's wrapping of a value may make the body too deeply nested for ParseJson.
  SWARM_CHECK(!json || response.body.empty() || nlohmann::json::accept(response.body),
              "clients can read an answer");
}

constexpr const char* kContainer =
    R"({"Image":"web","Env":["affinity:image==~web","constraint:a==b","reschedule:x"],)"
    R"("Labels":{"a":"b"},"HostConfig":{"Memory":5,"CpuPeriod":1,"CpuQuota":1,"Links":["web:w"],)"
    R"("NetworkMode":"db7/local","Binds":["local:/v"],"Mounts":[{"Type":"volume","Source":"v"}],)"
    R"("PortBindings":{"81/tcp":[{"HostPort":"81"}]}},)"
    R"("NetworkingConfig":{"EndpointsConfig":{"local":{}}}})";

// A client's `request`, and one `call` to an engine that it causes. That call's answer is fuzzed.
struct EngineCallCase {
  const char* call;
  const char* request = call;  // if null, the engine client reads the call's frames
  const char* body = "";
  bool written_by_manager = true;
};
constexpr EngineCallCase kEngineCallCases[] = {
    {"GET /info"},
    {"GET /info", "POST /build", "", false},
    {"GET /containers/json"},
    {"GET /containers/json", R"(GET /containers/json?filters={"since":["web"]})"},
    {"GET /containers/web/json", "GET /containers/web/json?size=1"},
    {"GET /containers/web/json", "GET /containers/web/logs", "", false},
    {"GET /containers/web/logs", nullptr},
    {"POST /containers/prune"},
    {"GET /exec/web/json", "POST /exec/web/start", "", false},
    {"GET /images/json"},
    {"GET /images/web/json", "DELETE /images/web"},
    {"DELETE /images/web"},
    {"POST /images/create"},
    {"HEAD /_ping", "POST /images/create"},
    {"GET /networks"},
    {"POST /networks/prune"},
    {"GET /volumes"},
    {"GET /volumes/local", "GET /volumes/local", "", false},
    {"GET /system/df"},
    {"GET /events", "GET /events?until=1"},
    {"GET /_ping", nullptr},
    {"GET /info", "POST /containers/create", kContainer},
    {"GET /containers/json", "POST /containers/create", kContainer},
    {"GET /containers/web/json", "POST /containers/create", kContainer},
    {"GET /images/json", "POST /containers/create", kContainer},
    {"GET /networks", "POST /containers/create", kContainer},
    {"GET /volumes", "POST /containers/create", kContainer},
    {"POST /containers/create", "POST /containers/create", kContainer, false}};

std::string WithBody(const std::string& line, const std::string& body) {
  return line + "\n" + body;
}

// Reads a container's log frames from the engine at `address`. It uses a new client, which first
// asks for the engine's version.
void ReadFrames(const std::string& address) {
  const auto runtime = MakeRuntime({.threads = 1});
  const auto reactor = engine::Reactor::Make(*runtime).value();
  engine::ClientOptions options;
  options.address = engine::ParseAddress(address).value();
  const auto client = reactor->NewClient(std::move(options)).value();
  std::promise<void> ended;
  engine::FrameStream stream;
  stream.frame = [](const engine::Frame&) {};
  stream.done = [&ended](const engine::Reply&) { ended.set_value(); };
  const auto call = client->Stream(engine::Request::Get("/containers/web/logs"), std::move(stream));
  ended.get_future().wait();
  client->Stop();
}

}  // namespace

void DockerRoute(std::string_view input) {
  ApiRig& rig = ResetRig();
  if (input.starts_with('-')) {
    rig.SetEngines(0);
    input.remove_prefix(1);
  }
  const std::string_view line = input.substr(0, input.find('\n'));
  const Response response = rig.Ask(line, input.substr(line.size()));
  CheckResponse(response, true);
  if (line.starts_with("GET /") || line.starts_with("POST /") || line.starts_with("DELETE /")) {
    SWARM_CHECK(response.status != 0, "a request gets an answer");
  }
  if (line.starts_with("GET") || response.status / 100 != 2) return;
  // An object that was accepted must also be readable.
  for (const char* kind :
       {"services", "nodes", "secrets", "configs", "networks", "volumes", "swarm"}) {
    if (line.find(kind) != line.npos) CheckResponse(rig.Ask(std::string("GET /") + kind), true);
  }
}

std::vector<std::string> DockerRouteSeeds() {
  const std::string service =
      R"({"Name":"w","Labels":{"a":"b"},"TaskTemplate":{"Runtime":"container","ContainerSpec":)"
      R"({"Image":"i:1","Env":["A=1"],"StopGracePeriod":5,"Secrets":[{"SecretID":"web"}],"Mounts":)"
      R"([{"Type":"tmpfs","TmpfsOptions":{"Options":[["uid","1"]]}}]},"Resources":{"Limits":)"
      R"({"Pids":1}},"Placement":{"Platforms":[{"OS":"linux"}]}},"Mode":{"Replicated":{"Replicas":2}},)"
      R"("UpdateConfig":{"MaxFailureRatio":0.5},"Networks":[{"Target":"web"}],)"
      R"("EndpointSpec":{"Ports":[{"Protocol":"tcp","TargetPort":80}]}})";
  const std::string payload =
      R"({"Name":"web","Labels":{"com.docker.stack.namespace":"s"},"Data":"aGk="})";
  return {
      "GET /v1.43/_ping",
      "HEAD /version",
      "GET /info",
      "-GET /info",
      "GET /system/df",
      "GET /distribution/a/b:1/json",
      WithBody("POST /auth", R"({"username":"a","serveraddress":"b"})"),
      WithBody("POST /services/create", service),
      WithBody("POST /v1.29/services/create", service),
      WithBody("POST /services/web/update?version=1", service),
      "POST /services/web/update?version=1&rollback=previous",
      R"(GET /services?status=1&filters={"label":{"stack=shop":true},"mode":["global"]})",
      "GET /services/we?insertDefaults=1",
      "DELETE /services/web",
      "GET /services/web/logs?stdout=1&timestamps=1&details=1&since=5.5&tail=9223372036854775807",
      R"(GET /tasks?filters={"service":["web"],"node":["w"],"desired-state":["running"]})",
      "GET /tasks/web",
      R"(GET /nodes?filters={"role":["manager"]})",
      "DELETE /nodes/web?force=1",
      WithBody("POST /nodes/web/update?version=1", R"({"Role":"worker","Availability":"drain"})"),
      WithBody("POST /secrets/create", payload),
      WithBody("POST /configs/web/update?version=1", payload),
      R"(GET /secrets?filters={"names":["web"]})",
      WithBody(
          "-POST /networks/create",
          R"({"Name":"n","Scope":"swarm","IPAM":{"Config":[{"Subnet":"10.0.0.0/8"}]},"ConfigFrom":{"Network":"c"}})"),
      WithBody("POST /networks/create", R"({"Name":"db7/n","Labels":{"a":"b"}})"),
      R"(GET /networks?filters={"name":["w"]})",
      "DELETE /networks/local",
      R"(POST /networks/prune?filters={"label":["a"],"until":["24h"]})",
      WithBody("POST /networks/local/connect", R"({"Container":"web"})"),
      WithBody(
          "POST /volumes/create",
          R"({"Name":"v","ClusterVolumeSpec":{"AccessMode":{"Scope":"multi","MountVolume":{}}}})"),
      WithBody("PUT /volumes/web?version=1", R"({"Spec":{"Availability":"drain"}})"),
      "GET /volumes/local",
      "GET /swarm/unlockkey",
      WithBody("POST /swarm/update?version=1",
               R"({"Dispatcher":{"HeartbeatPeriod":5},"CAConfig":{}})"),
      WithBody("POST /swarm/init",
               R"({"ListenAddr":"","Spec":{"EncryptionConfig":{"AutoLockManagers":true}}})"),
      WithBody("POST /swarm/join", R"({"RemoteAddrs":["[::1]:2377"],"JoinToken":"t"})"),
      WithBody("POST /swarm/unlock", R"({"UnlockKey":"k"})"),
      "POST /swarm/leave",
      R"(-GET /events?filters={"service":["web"]})",
      "GET /events?since=1&until=-9223372035",
      WithBody("POST /containers/create?name=n", kContainer),
      R"(GET /containers/json?limit=1&filters={"before":["web"],"node":["db7"]})",
      "GET /containers/db7/web/json",
      "GET /containers/web/logs",
      "POST /containers/web/rename?name=n",
      "POST /commit?container=web",
      "POST /images/create?fromImage=web",
      "DELETE /images/web",
      "GET /images/get?names=web&names=b"};
}

void EngineAnswer(std::string_view input) {
  if (input.empty()) return;
  const EngineCallCase& call_case =
      kEngineCallCases[static_cast<unsigned char>(input[0]) % std::size(kEngineCallCases)];
  ApiRig& rig = ResetRig();
  rig.SetAnswer(call_case.call, std::string(input.substr(1)));
  if (call_case.request == nullptr) return ReadFrames(rig.EngineAddress());
  const Response response = rig.Ask(call_case.request, call_case.body);
  // Unless the request is tunnelled to the engine, the manager itself must write a status line.
  SWARM_CHECK(response.status != 0 || !call_case.written_by_manager, "a request gets an answer");
  CheckResponse(response, call_case.written_by_manager);
  // The manager caches this answer. Overwrite it with the usual one, so that later inputs are not
  // affected.
  if (call_case.call == std::string_view("GET /info")) ResetRig().Ask("GET /info");
}

std::vector<std::string> EngineAnswerSeeds() {
  std::vector<std::string> out;
  char number = 0;
  for (const EngineCallCase& call_case : kEngineCallCases) {
    const std::string body = ApiRig::UsualAnswer(call_case.call);
    out.push_back(number + body);
    std::array<char, 24> size{};
    std::snprintf(size.data(), size.size(), "%zx\r\n", body.size());
    out.push_back(number + std::string("HTTP/1.1 ") +
                  (number % 4 == 3
                       ? "404 Not Found\r\n\r\n"
                         R"({"message":"No such image"})"
                       : "200 OK\r\nApi-Version: 1.41\r\nTransfer-Encoding: chunked\r\n\r\n" +
                             (size.data() + body) + "\r\n0\r\n\r\n"));
    ++number;
  }
  return out;
}

}  // namespace swarm::fuzz
