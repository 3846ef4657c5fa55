// A simulated manager that hosts one plugin that serves rpc methods, such as a dispatcher or a
// control API. It runs in virtual time with a store in memory, and the test makes the calls.
//
//   fakes::Manager manager({&swarm_plugin_my_control}, kControlRole);
//   manager.Start();
//   auto nodes = manager.Call(pb::Control::kListNodes, {});
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "fakes/instance_context.h"
#include "fakes/members.h"
#include "fakes/memory_consensus.h"
#include "fakes/reference_store.h"
#include "fakes/repeating_store.h"
#include "fakes/router.h"
#include "swarm/method.h"
#include "swarm/simulation.h"

namespace swarm::fakes {

struct PluginUnderTest {
  const PluginDescriptor* descriptor = nullptr;
  // The settings that differ from their defaults, as texts like those in the YAML file.
  SettingReader::Texts settings{};
  // How long the plugin may gather changes before it writes or sends them. This much virtual time
  // passes after each step of a test.
  Duration delay{};
  // Adds any further roles that the plugin requires. The context already has store/1 and
  // consensus/1.
  std::function<void(FakeContext&)> prepare{};
};

// If a write is refused, or the plugin does not start or stop, the test program aborts with the
// reason. Threading: everything on the simulation's thread.
class Manager {
 public:
  // The manager runs only those units of the plugin that have `role`.
  Manager(const PluginUnderTest& plugin, std::string_view role)
      : plugin_(*plugin.descriptor), role_(role), delay_(plugin.delay) {
    context.router_part = &router;
    context.values =
        SettingReader::Read({plugin_.settings, plugin_.setting_count}, plugin.settings);
    context.node_info.node_id = "manager";
    context.node_info.advertise_address = "10.0.0.1:4242";
    context.Provide<Store>(kStoreRole, repeating_);
    context.Provide<Consensus>(kConsensusRole, members);
    if (plugin.prepare) plugin.prepare(context);
    sim.Settle();
  }
  Manager(const Manager&) = delete;
  Manager& operator=(const Manager&) = delete;
  ~Manager() {
    Stop();
    loop_->Stop();
    store.consensus().Stop();
  }

  void Start() {
    for (const UnitDescriptor& unit : std::span(plugin_.units, plugin_.unit_count)) {
      if (unit.role != role_) continue;
      instances.push_back(*unit.create(context));
      std::optional<Status> started;
      instances.back()->Start([&started](Status status) { started = std::move(status); });
      SWARM_CHECK(sim.RunUntil([&started] { return started.has_value(); }, kPatience),
                  "the plugin's Start calls done");
      SWARM_CHECK(started->ok(), started->message().c_str());
    }
    SWARM_CHECK(!instances.empty(), "the plugin has a unit with the role under test");
    Settle();
  }
  void Stop() {
    for (; !instances.empty(); instances.pop_back()) {
      bool stopped = false;
      instances.back()->Stop([&stopped] { stopped = true; });
      SWARM_CHECK(sim.RunUntil([&stopped] { return stopped; }, kPatience),
                  "the plugin's Stop calls done");
      sim.Settle();
    }
  }
  // Lets the plugin react to what has happened.
  void Settle() {
    if (delay_ > Duration::zero()) sim.RunFor(delay_);
    sim.Settle();
  }

  // --- objects ---

  void Write(TransactionFn fn) {
    Status written(Code::kUnknown, "the write has not ended");
    store.writer()->Update(std::move(fn),
                           [&written](const Result<Index>& done) { written = done.status(); });
    Settle();
    SWARM_CHECK(written.ok(), written.message().c_str());
  }
  template <class Object>
  void Put(const Object& object) {
    Write([&object](Transaction& tx) { return tx.Create(std::make_shared<Object>(object)); });
  }
  template <class Object, class Fn>
  void Edit(const std::string& id, Fn edit) {
    Write([&](Transaction& tx) {
      auto object = std::make_shared<Object>(*tx.Get<Object>(id));
      edit(*object);
      return tx.Update(std::move(object));
    });
  }
  void PutTask(Task task) {
    if (!task.spec) task.spec = std::make_shared<pb::TaskSpec>();
    if (!task.service_annotations) task.service_annotations = std::make_shared<pb::Annotations>();
    Write([&task](Transaction& tx) { return tx.CreateTask(std::make_shared<Task>(task)); });
  }
  void PutTask(const pb::Task& task) { PutTask(TaskFromProto(task)); }
  void EditTask(const std::string& id, const std::function<void(Task&)>& edit) {
    Write([&](Transaction& tx) {
      auto task = std::make_shared<Task>(*tx.GetTask(id));
      edit(*task);
      return tx.UpdateTask(std::move(task));
    });
  }
  template <class Object>
  std::shared_ptr<const Object> Stored(const std::string& id) {
    return store.Read()->Get<Object>(id);
  }

  // --- calls ---

  // `worker` is the ID of the calling node. If it is empty, the call comes over the control socket.
  template <class Request, class Response>
  Result<Response> Call(UnaryMethod<Request, Response> method,
                        const std::type_identity_t<Request>& request,
                        const std::string& worker = "") {
    return Call<Response>(method.path, request, worker);
  }
  template <class Request, class Response>
  std::unique_ptr<Received<Response>> Open(ServerStreamMethod<Request, Response> method,
                                           const std::type_identity_t<Request>& request,
                                           const std::string& worker = "") {
    return Open<Response>(method.path, request, worker);
  }
  // These take a path, or the short name of a SwarmKit method, such as "Dispatcher/Heartbeat".
  template <class Response, class Request>
  Result<Response> Call(const std::string& method, const Request& request,
                        const std::string& worker = "") {
    const auto call = NewCall(method, worker);
    const auto answer = std::make_shared<std::optional<Result<Payload>>>();
    router.Call(call, Payload::Of(request),
                [answer](Result<Payload> reply) { *answer = std::move(reply); });
    Settle();
    if (!*answer) return Status(Code::kInternal, "no answer");
    call->End();
    SWARM_RETURN_IF_ERROR((*answer)->status());
    // Serialise and parse the answer as a real connection would. This checks that borrowed parts of
    // the answer are serialised correctly too.
    SWARM_ASSIGN_OR_RETURN(const auto parsed,
                           Payload::FromBytes((**answer)->Bytes()).template As<Response>());
    return *parsed;
  }
  template <class Message, class Request>
  std::unique_ptr<Received<Message>> Open(const std::string& method, const Request& request,
                                          const std::string& worker = "") {
    auto received = std::make_unique<Received<Message>>(NewCall(method, worker));
    router.Open(received->Serve(Payload::Of(request), loop_));
    Settle();
    return received;
  }

  Simulation sim{7};
  Runtime& runtime = sim.AddMachine("manager").runtime();
  ReferenceStore store{runtime};
  FakeMembers members;
  MemoryRouter router;
  FakeContext context{runtime};
  std::vector<std::unique_ptr<Instance>> instances;

 private:
  static constexpr Duration kPatience = std::chrono::minutes(1);

  static std::shared_ptr<MemoryCall> NewCall(const std::string& method, const std::string& worker) {
    const bool local = worker.empty();
    return std::make_shared<MemoryCall>(
        method.starts_with('/') ? method : "/docker.swarmkit.v1." + method,
        Identity{local ? "manager" : worker, "cluster", {local ? "swarm-manager" : "swarm-worker"}},
        local ? Listener::kLocal : Listener::kRemote);
  }

  const PluginDescriptor& plugin_;
  const std::string role_;
  const Duration delay_;
  // A real store may run a transaction twice, so this store always does.
  RepeatingStore repeating_{store};
  const std::shared_ptr<Loop> loop_ = runtime.NewLoop("calls", LoopKind::kShared);
};

}  // namespace swarm::fakes
