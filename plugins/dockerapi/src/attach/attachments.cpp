#include "attach/attachments.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "attachment/start_gate.h"
#include "base/json.h"
#include "engines/engines.h"
#include "swarm/bind.h"
#include "swarm/files.h"

namespace swarm::dockerapi {
namespace {

// A busy engine may report a container as running for this long after its process has exited.
constexpr Duration kEngineLag = std::chrono::seconds(10);
// The gate program begins to wait at its pipe at once, unless the container is paused.
constexpr Duration kGateTimeout = std::chrono::seconds(30);
constexpr Backoff kProcessPolling(std::chrono::milliseconds(2), std::chrono::seconds(1));
constexpr std::size_t kShortIdLength = 12;

std::string ProcessFolder(const StandaloneContainer& container) {
  return "/proc/" + std::to_string(container.pid);
}

Status CheckProcessIsRunning(const StandaloneContainer& container) {
  return attachment::CheckProcess(ProcessFolder(container), container.id);
}

ConnectRequest ConnectRequestFor(const StandaloneContainer& container,
                                 const TaskAddresses& addresses) {
  ConnectRequest out{
      {}, ProcessFolder(container) + "/ns/net", {container.id.substr(0, kShortIdLength)}};
  if (container.hostname != out.names.front()) out.names.push_back(container.hostname);
  out.task.set_id(container.id);
  out.task.mutable_annotations()->set_name(container.name);
  out.task.mutable_spec()->mutable_attachment()->set_container_id(container.id);
  for (std::size_t i = 0; i < addresses.size(); ++i) {
    pb::NetworkAttachment& network = *out.task.add_networks() = addresses[i].attachment;
    for (const std::string& alias : container.overlays[i].aliases) network.add_aliases(alias);
  }
  return out;
}

// Updates the container's /etc/hosts. Applications advertise the address of their own hostname, so
// the hostname must not resolve to the address on the stand-in.
Status UpdateHosts(const StandaloneContainer& container, const std::vector<std::string>& before,
                   const std::vector<std::string>& now) {
  std::map<std::string, std::string> replacements;
  for (const std::string& address : before) replacements[address] = "";
  for (std::size_t i = 0; i < now.size(); ++i) {
    replacements.erase(now[i]);
    replacements[container.overlays[i].stand_in_address] = now[i];
  }
  const std::string hosts = attachment::ReadContainerFile(container.hosts_path);
  const std::string wanted = ReplaceHostAddresses(hosts, replacements);
  return wanted == hosts ? Status() : attachment::WriteContainerFile(container.hosts_path, wanted);
}

}  // namespace

Attachments::Attachments(Parts parts)
    : parts_(std::move(parts)),
      gates_folder_(parts_.state_dir.empty()
                        ? ""
                        : std::filesystem::absolute(parts_.state_dir).string() + "/gates"),
      random_(parts_.runtime.NewRandom()) {}

Attachments::~Attachments() { parts_.tasks.SetListener(nullptr); }

void Attachments::Start() {
  if (!parts_.engines.own() || gates_folder_.empty()) return;
  parts_.tasks.SetListener(Bind(std::weak_ptr(parts_.scope.loop()), std::weak_ptr(alive_),
                                [this](const std::string& container) {
                                  NotifyChange();
                                  if (!container.empty()) return ScheduleSync(container);
                                  if (in_use_) ScheduleSweep(true);
                                }));
  if (parts_.runtime.files().Exists(gates_folder_)) BeginWatch();
}

Future<Status> Attachments::NextChange() {
  Future<Status> changed;
  waiting_.emplace_back(changed.Callback());
  return changed;
}

void Attachments::NotifyChange() {
  for (const auto& wake : std::exchange(waiting_, {})) wake(Status());
}

Async<Attachments::Lock> Attachments::LockContainer(std::string id) {
  while (!locked_.insert(id).second) {
    const Future<Status> changed = NextChange();
    (void)co_await changed;
  }
  Lock lock(this, [id](Attachments* self) {
    self->locked_.erase(id);
    self->NotifyChange();
  });
  co_return lock;
}

Async<Result<StandaloneContainer>> Attachments::Inspect(const std::string& name) {
  const Request request = MakeRequest("GET", "/containers/" + name + "/json");
  const engine::Reply reply = co_await parts_.engines.own()->Send(request, kLongTimeout);
  if (!reply.ok()) co_return reply.status;
  StandaloneContainer container = ReadStandaloneContainer(base::ParseJson(reply.body));
  if (container.id.empty()) co_return parts_.engines.own()->Unreadable(reply);
  co_return container;
}

void Attachments::ScheduleSync(const std::string& id) {
  if (scheduled_.insert(id).second) parts_.scope.Spawn(SyncOrRetry(id));
}

Async<Status> Attachments::SyncOrRetry(std::string id) {
  const Lock lock = co_await LockContainer(id);
  scheduled_.erase(id);
  const Status synced = co_await Sync(id);
  if (synced.ok()) {
    retries_.erase(id);
    co_return Status();
  }
  Retry& retry = retries_[id];
  retry.timer = parts_.scope.loop()->After(retry.backoff.Next(), [this, id] { ScheduleSync(id); });
  // The agent starts a little later than this plugin.
  const bool starting = !parts_.tasks.active() && retry.backoff.failures() < 6;
  if (!starting && !std::exchange(retry.logged, true)) {
    parts_.logger.Warn("A container waits for its overlay networks",
                       {{"container", id}, {"error", synced.message()}});
  }
  co_return Status();
}

Async<Status> Attachments::Sync(const std::string& id) {
  StandaloneContainer container;
  const SteadyTime deadline = parts_.runtime.clock().SteadyNow() + kEngineLag;
  for (Backoff polling = kProcessPolling;;) {
    auto inspected = co_await Inspect(id);
    if (!inspected.ok() && inspected.status().code() != Code::kNotFound)
      co_return inspected.status();
    container = inspected.ok() ? *std::move(inspected) : StandaloneContainer();
    container.id = id;
    if (container.pid == 0) container.overlays.clear();
    if (container.overlays.empty()) break;
    const Status runs = CheckProcessIsRunning(container);
    if (runs.ok()) break;
    if (parts_.runtime.clock().SteadyNow() > deadline) co_return runs;
    (void)co_await Pause(parts_.scope, polling.Next());
  }
  SWARM_CO_ASSIGN_OR_RETURN(const TaskAddresses addresses, co_await Allocate(container));
  if (addresses.empty()) {
    SWARM_CO_RETURN_IF_ERROR(co_await Disconnect(container));
  } else {
    const Status connected = co_await Connect(container, addresses);
    // Ignore the error if the container has exited: the engine's event triggers the next Sync.
    if (!connected.ok()) co_return CheckProcessIsRunning(container).ok() ? connected : Status();
  }
  // Release the container's old addresses only now that it has stopped using them.
  for (const TaskAddress& held : parts_.tasks.OfContainer(id)) {
    const auto same = [&held](const TaskAddress& used) { return used.task_id == held.task_id; };
    if (std::ranges::none_of(addresses, same)) Release(held.task_id);
  }
  co_return co_await OpenGate(container);
}

Async<Status> Attachments::Connect(const StandaloneContainer& container,
                                   const TaskAddresses& addresses) {
  ConnectRequest request = ConnectRequestFor(container, addresses);
  Connection connection{container.started_at + " " + container.name, {}};
  for (const TaskAddress& address : addresses) {
    connection.request += " " + address.task_id;
    connection.addresses.push_back(WithoutPrefixLength(address.address()));
  }
  Connection& known = connections_[container.id];  // stays valid while the lock is held
  if (known.request != connection.request) {
    known.request.clear();
    const Future<Result<ConnectedTask>> connected;
    const bool asked = parts_.tasks.WithNetworks([&](TaskNetworks& networks) {
      networks.Connect(std::move(request), connected.Callback());
    });
    if (!asked) co_return Status(Code::kUnavailable, "this node is stopping");
    const Result<ConnectedTask> result = co_await connected;
    if (!result.ok()) co_return result.status();
    parts_.tasks.WithNetworks([&](TaskNetworks& networks) { networks.Announce(container.id); });
  }
  const Connection before = std::exchange(known, std::move(connection));
  co_return UpdateHosts(container, before.addresses, known.addresses);
}

Async<Status> Attachments::Disconnect(const StandaloneContainer& container) {
  const auto known = connections_.extract(container.id);
  // Without a known connection, an earlier run of swarmd may still have connected the container.
  if (known.empty() && parts_.tasks.OfContainer(container.id).empty()) co_return Status();
  const Future<Status> disconnected;
  const bool asked = parts_.tasks.WithNetworks([&](TaskNetworks& networks) {
    networks.Disconnect(container.id, [done = disconnected.Callback()] { done(Status()); });
  });
  if (asked) (void)co_await disconnected;
  if (known.empty() || container.pid == 0) co_return Status();
  co_return UpdateHosts(container, known.mapped().addresses, {});
}

Async<Status> Attachments::OpenGate(const StandaloneContainer& container) {
  const std::string pipe = gates_folder_ + "/" + container.gate + "/pipe";
  // Skip the container of a task. Its executor opens its gate, which is not in `gates_folder_`.
  if (container.pid == 0 || container.gate.empty() || !parts_.runtime.files().Exists(pipe)) {
    co_return Status();
  }
  const SteadyTime deadline = parts_.runtime.clock().SteadyNow() + kGateTimeout;
  for (Backoff polling = kProcessPolling; parts_.runtime.clock().SteadyNow() < deadline;) {
    // After a quick restart, a new process waits at the gate, and it is not connected yet.
    if (!CheckProcessIsRunning(container).ok()) co_return Status();
    SWARM_CO_ASSIGN_OR_RETURN(const bool opened, attachment::OpenGate(pipe, container.started_at));
    if (opened) co_return Status();
    (void)co_await Pause(parts_.scope, polling.Next());
  }
  co_return Status(Code::kDeadlineExceeded, "the process of container " + container.name +
                                                " did not get ready to join its networks");
}

}  // namespace swarm::dockerapi
