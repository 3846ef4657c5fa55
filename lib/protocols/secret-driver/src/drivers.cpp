#include "secret_driver/drivers.h"

#include <sys/stat.h>

#include <algorithm>
#include <mutex>
#include <utility>

#include "base/encoding.h"
#include "base/json.h"
#include "kit/http.h"

namespace swarm::secret_driver {
namespace {

using Json = nlohmann::json;

constexpr const char* kCapability = "secretprovider";
constexpr std::size_t kLargestValue = 511'999;  // the same limit as for stored secrets
// The timeout is short, because tasks wait for their secrets, and a node's first set of assignments
// waits for all of its secrets.
constexpr Duration kDriverTimeout = std::chrono::seconds(5);

http::Request PluginRequest(const std::string& socket, const std::string& method,
                            const Json& body) {
  http::Request out;
  out.method = "POST";
  out.socket = socket;
  out.url = "http://plugin" + method;
  out.headers = {{"Accept", "application/vnd.docker.plugins.v1.2+json"},
                 {"Content-Type", "application/json"}};
  if (!body.is_null()) out.body = base::WriteJson(body);
  return out;
}

// Returns the plugin's JSON answer, or the error that it reports.
Result<Json> ParseAnswer(Result<http::Reply> reply) {
  if (!reply.ok()) return reply.status();
  Json json = base::ParseJson(reply->body);
  const bool object = json.is_object();
  const auto error = object ? json.find("Err") : json.end();
  if (object && error != json.end() && error->is_string() &&
      !error->get_ref<std::string&>().empty())
    return Status(Code::kUnknown, error->get<std::string>());
  if (reply->status != 200)
    return Status(Code::kUnknown, "it answers with HTTP status " + std::to_string(reply->status));
  if (!object) return Status(Code::kUnknown, "its answer is not a JSON object");
  return json;
}

Status CheckCapability(const Json& activated) {
  const auto found = activated.find("Implements");
  const bool good = found != activated.end() && found->is_array() &&
                    std::find(found->begin(), found->end(), kCapability) != found->end();
  return good ? Status::Ok()
              : Status(
                    Code::kFailedPrecondition,
                    "it is not a secret driver: it does not implement " + std::string(kCapability));
}

Result<Value> ReadValue(const Json& answer) {
  Value out;
  const auto value = answer.find("Value");
  if (value != answer.end() && value->is_string()) {
    auto data = base::DecodeBase64(value->get_ref<const std::string&>());
    if (!data) return Status(Code::kUnknown, "its value is not in base64");
    out.data = *std::move(data);
  }
  if (out.data.empty() || out.data.size() > kLargestValue) {
    return Status(Code::kUnknown, "its value has " + std::to_string(out.data.size()) +
                                      " bytes; 1 to " + std::to_string(kLargestValue) +
                                      " are possible");
  }
  const auto once = answer.find("DoNotReuse");
  out.for_one_task = once != answer.end() && once->is_boolean() && once->get<bool>();
  return out;
}

template <class Labels>
Json LabelsOf(const Labels& labels) {
  Json out = Json::object();
  for (const auto& [key, value] : labels) out[key] = value;
  return out;
}

// Empty fields are omitted, as in a Docker Engine's request.
Json GetSecretBody(const pb::SecretSpec& secret, const Task& task) {
  const pb::ContainerSpec& container = task.spec->container();
  Json all = {{"SecretName", secret.annotations().name()},
              {"SecretLabels", LabelsOf(secret.annotations().labels())},
              {"ServiceHostname", container.hostname()},
              {"ServiceID", task.service_id},
              {"ServiceName", task.service_annotations->name()},
              {"ServiceLabels", LabelsOf(task.service_annotations->labels())},
              {"TaskID", task.id},
              {"TaskName", TaskName(task)},
              {"TaskImage", container.image()},
              {"NodeID", task.node_id}};
  Json out = Json::object();
  for (auto& [key, value] : all.items()) {
    const bool none = value.is_string() ? value.get_ref<std::string&>().empty() : value.empty();
    if (!none) out[key] = std::move(value);
  }
  if (!task.endpoint || !task.endpoint->has_spec()) return out;
  const pb::EndpointSpec& spec = task.endpoint->spec();
  Json& endpoint = out["ServiceEndpointSpec"] = Json::object();
  if (spec.mode() != 0) endpoint["Mode"] = static_cast<int>(spec.mode());
  for (const pb::PortConfig& port : spec.ports()) {
    Json one = Json::object();
    if (!port.name().empty()) one["Name"] = port.name();
    if (port.protocol() != 0) one["Protocol"] = static_cast<int>(port.protocol());
    if (port.target_port() != 0) one["TargetPort"] = port.target_port();
    if (port.published_port() != 0) one["PublishedPort"] = port.published_port();
    if (port.publish_mode() != 0) one["PublishMode"] = static_cast<int>(port.publish_mode());
    endpoint["Ports"].push_back(std::move(one));
  }
  return out;
}

}  // namespace

Result<std::string> SocketOf(const std::string& driver, const std::string& folder) {
  const std::string socket = folder + "/" + driver + ".sock";
  struct stat found{};
  const bool plain = !driver.contains('/');
  if (plain && stat(socket.c_str(), &found) == 0 && S_ISSOCK(found.st_mode)) return socket;
  const std::string where =
      plain ? "It has to listen on " + socket + ", on every manager."
            : "Plugins that an engine manages cannot be used; run it as a separate process.";
  return Status(Code::kNotFound, "plugin \"" + driver + "\" not found\n" + where);
}

// The thread starts with the first request, because few clusters have such secrets.
class Drivers::Caller {
 public:
  explicit Caller(Runtime& runtime) : runtime_(runtime) {}

  // The plugin may have restarted since the last request, so each request first activates it.
  void Ask(const std::string& socket, Json question, Function<void(Result<Value>)> done) {
    Send(PluginRequest(socket, "/Plugin.Activate", nullptr),
         [this, socket, question = std::move(question),
          done = std::move(done)](Result<http::Reply> reply) mutable {
           const auto activated = ParseAnswer(std::move(reply));
           const Status able = activated.ok() ? CheckCapability(*activated) : activated.status();
           if (!able.ok()) return done(able);
           Send(PluginRequest(socket, "/SecretProvider.GetSecret", question),
                [done = std::move(done)](Result<http::Reply> answer) mutable {
                  const auto read = ParseAnswer(std::move(answer));
                  done(read.ok() ? ReadValue(*read) : read.status());
                });
         });
  }

 private:
  void Send(http::Request request, Function<void(Result<http::Reply>)> done) {
    const std::lock_guard lock(mutex_);
    if (!transport_) transport_ = http::MakeTransport(runtime_, {"secrets", "", kDriverTimeout});
    transport_->Send(std::move(request), std::move(done));
  }

  Runtime& runtime_;
  std::mutex mutex_;
  std::unique_ptr<http::Transport> transport_;  // guarded by mutex_ until it is created
};

Drivers::Drivers(Runtime& runtime, std::string folder)
    : folder_(std::move(folder)), caller_(std::make_unique<Caller>(runtime)) {}

Drivers::~Drivers() = default;

void Drivers::Ask(const pb::SecretSpec& secret, const Task& task,
                  Function<void(Result<Value>)> done) {
  const std::string& name = secret.driver().name();
  const auto socket = SocketOf(name, folder_);
  if (!socket.ok()) return done(socket.status());
  caller_->Ask(*socket, GetSecretBody(secret, task),
               [name, done = std::move(done)](auto value) mutable {
                 if (!value.ok()) return done(value.status().WithContext("plugin " + name));
                 done(std::move(value));
               });
}

}  // namespace swarm::secret_driver
