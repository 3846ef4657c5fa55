// The operations on one engine's containers, each a coroutine on one loop, and what they share: the
// event stream, pulls, and the knowledge which containers belong to a task.
//
// A container is found by the label that names its task, never by what this process remembers, so
// whatever happened to swarmd or to the engine, none is made twice.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "access.h"
#include "coroutines/async.h"
#include "engine_images.h"
#include "engine_volumes.h"
#include "event_stream.h"
#include "handle.h"
#include "image_loader.h"
#include "inspect.h"
#include "link.h"
#include "networking.h"
#include "options.h"
#include "payload.h"
#include "privileges/docker_socket.h"
#include "puller.h"
#include "reservations.h"
#include "swarm/executor.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "swarm/task_networks.h"

namespace swarm::executor_docker {

// For each question about the node.
inline constexpr Duration kDescribeTimeout = std::chrono::seconds(4);

// What the engine answered to the question for a task's container.
struct Look {
  engine::Reply reply;                // of the call that failed
  std::optional<ContainerView> view;  // nothing: there is none

  bool ok() const { return reply.ok(); }
};

// The engine's machine, if that is this one.
struct EngineMachine {
  // Null: payloads are written into containers.
  std::unique_ptr<PayloadStore> payloads = nullptr;
  // The node's own, for tasks that they carry. Null: the engine has all networks.
  TaskNetworks* networks = nullptr;
  // Path of the program swarm-gate. Empty: there is none.
  std::string gate = {};
  std::string proc = "/proc";
  // The cluster's images, which an engine on any machine can be given. Null: the node has none.
  images::Archives* archives = nullptr;
  privileges::SocketPaths docker_socket = {};
  std::string state_dir = {};  // empty: the executor has none
  const registry::NodeSettings* registries = nullptr;
};

// Threading: [loop] unless tagged.
class Core : public std::enable_shared_from_this<Core> {
 public:
  struct Parts {
    Runtime& runtime;
    Logger log;
    DockerOptions options;
    EngineMachine machine;
  };
  explicit Core(Parts parts);
  ~Core();

  // [main] `client` outlives the core's work, that is until Stop has returned.
  void Start(engine::Client& client);
  // [main] Lets go of all containers, which run on. Operations under way do not end. Idempotent.
  void Stop();
  // [any]
  const std::shared_ptr<Loop>& loop() const { return loop_; }
  AsyncScope& scope() { return scope_; }
  const DockerOptions& options() const { return parts_.options; }
  task_io::Pump& pump() { return pump_; }
  // After Start.
  engine::Client& client() { return link_->client(); }
  EngineVolumes& engine_volumes() { return *volumes_; }

  void Add(const HandlePtr& handle);
  // No operation is under way or follows. A removal that was begun is finished all the same, once
  // the engine can be reached.
  void Forget(Handle& handle);
  // The next Begin starts the task's container even if it has exited.
  void StartAgain(const std::string& task_id) { to_start_again_.insert(task_id); }
  void SetNode(std::string node_id) {
    volumes_->SetNode(node_id);
    node_id_ = std::move(node_id);
  }
  // The node's tasks as a manager has listed them all: what else is here of this node goes.
  void Retain(std::set<std::string> tasks);

  // An operation on a task's container.
  using Step = Async<StepResult> (Core::*)(Handle&);
  // What an operation does while the engine is away.
  enum class Patience : std::uint8_t {
    kNone,   // says so each time
    kTells,  // says so once, then waits
    kWaits,  // waits: nothing is wrong with the task
  };
  Async<StepResult> Persist(Handle& handle, Step step, Patience patience);
  Async<StepResult> Prepare(Handle& handle);
  Async<StepResult> Begin(Handle& handle);
  Async<StepResult> Wait(Handle& handle);
  Async<StepResult> Shutdown(Handle& handle);
  Async<StepResult> Terminate(Handle& handle);
  Async<StepResult> Remove(Handle& handle);
  // The task's container as it is now; also of a handle that was never added.
  Async<Look> Find(Handle& handle) { return Inspect(handle); }

  // The task's container as it was last seen, if it was in `state` then.
  Result<RunningContainer> Running(const Handle& handle, RunState state = RunState::kRunning);

  void Describe(Function<void(Result<pb::NodeDescription>)> done);

 private:
  Async<Look> Inspect(Handle& handle);
  // For what makes or starts something: never of an engine that is shutting down.
  Async<engine::Reply> Make(engine::Request request);
  // Of Prepare.
  Async<StepResult> Create(Handle& handle);
  // Null if the engine does not describe the image.
  Async<nlohmann::json> DescribeImage(std::string image);
  Async<swarmd::v1::PinImageResponse> AskForPin(swarmd::v1::PinImageRequest request);
  // Describes an inspected image for the leader. `image` may be null.
  Async<swarmd::v1::PinImageRequest> DescribeForPin(Handle& handle, nlohmann::json image);
  Async<ImageChoice> ChooseImage(Handle& handle);
  // Returns false if the leader has pinned the task's tag to another image meanwhile.
  Async<bool> OfferImage(Handle& handle, std::string image);
  // Returns false if it is to be tried again.
  Async<bool> AdoptImage(Handle& handle, std::string image_id);
  Async<StepResult> EnsureVolumes(Handle& handle);
  bool MayPull(const ImageChoice& image) const;
  Async<bool> NeedsPull(ImageChoice image);
  Async<bool> HasImage(std::string image);
  Async<StepResult> CreateFromCluster(Handle& handle, std::string id, Status pulled);
  // `image`: the name that the engine has for the task's image.
  Async<StepResult> SendCreate(Handle& handle, std::string image, Status pulled);
  Async<StepResult> Upload(Handle& handle);
  Async<Result<CreateContext>> ContextOf(Handle& handle);
  static StepResult NotCreated(const engine::Reply& reply, const Status& pulled,
                               const pb::Task& task);
  Async<Result<FileAccess>> AskFileAccess();
  // Of Begin.
  Status CheckSlotIsFree(const pb::Task& task) const;
  Async<StepResult> SendStart(Handle& handle);
  Async<StepResult> AwaitHealth(Handle& handle);
  // connect.cpp: of containers whose networks the node has.
  bool Connects(const pb::Task& task) const;
  static bool NeedsConnection(const Handle& handle, const ContainerView& container);
  bool HasBegun(const Handle& handle, const ContainerView& container) const;
  Async<StepResult> ConnectContainer(Handle& handle, const ContainerView& container);
  std::string ProcessOf(const ContainerView& container) const;  // its folder in /proc
  Async<Result<ConnectedTask>> ConnectNamespace(Handle& handle, const ContainerView& container);
  Async<StepResult> NotConnected(Handle& handle, const ContainerView& container, Status status);
  // shared_namespaces.cpp
  bool HasOwnNameFiles(const pb::Task& task) const;
  Async<Status> AddSharedNamespaces(const pb::Task& task, const CreateContext& context,
                                    nlohmann::json* body);
  Status WriteOwnNameFiles(const pb::Task& task, const ContainerView& container,
                           const ConnectedTask& connected) const;
  // Call it before a start. It may replace the container by a new one.
  Async<StepResult> FollowNamespaceNote(Handle& handle, const ContainerView& container);
  // Of the others.
  Async<StepResult> Unhealthy(Handle& handle, const ContainerView& container);
  Async<StepResult> SendStop(std::string container, std::chrono::seconds grace);
  // Somebody has started the container of a task that has ended.
  void StopAgain(Handle& handle, const std::string& container);
  Async<StepResult> SendRemove(std::string container, MountedVolumes mounted);

  // networks.cpp: networks that the engine has.
  std::vector<TaskNetwork> EngineNetworksOf(const pb::Task& task) const;
  struct NetworkLook {
    engine::Reply reply;
    std::vector<NetworkRow> rows;
  };
  Async<NetworkLook> ListNetworks(std::string filter, std::string value);
  Async<StepResult> EnsureNetworks(Handle& handle);
  Async<StepResult> EnsureNetwork(const TaskNetwork& network);
  Async<StepResult> ReplaceNetwork(const NetworkRow& old);
  Async<engine::Reply> DeleteNetwork(std::string id);
  Async<StepResult> ConnectNetworks(Handle& handle, std::set<std::string> connected);
  bool NeedsNetwork(const std::string& cluster_id) const;
  Async<bool> RemoveNetworks(Handle& handle);
  Async<bool> SweepNetworks();
  Async<bool> SweepLateNetworks();
  Async<bool> RemoveUnneeded(const NetworkRow& network);

  // Removes what is left behind, if there is anything and the engine is there.
  void BeginCleanUp();
  Async<bool> CleanUp();
  Async<bool> FinishRemovals();
  Async<bool> Sweep();
  Async<bool> CompareAll();
  // Looks after what no event tells of: Compose's containers, and copies of removed images.
  Async<bool> LookAround();
  // One comparison serves all reasons that come together.
  void CompareSoon();
  void OnConnected();
  void OnChanged(const std::string& task_id, const std::string& action);
  Async<Result<pb::NodeDescription>> AskDescription();
  // reservations.cpp
  Async<Reserved> AskOthers();

  Parts parts_;
  const std::unique_ptr<Random> random_;
  const std::shared_ptr<Loop> loop_;
  AsyncScope scope_;
  task_io::Pump pump_;
  std::unique_ptr<Link> link_;
  std::unique_ptr<EngineVolumes> volumes_;
  std::unique_ptr<AddedImages> added_;  // null without a state folder
  std::unique_ptr<Puller> puller_;
  std::unique_ptr<ImageLoader> loader_;         // null without the plugin images
  std::unique_ptr<ComposeContainers> compose_;  // null without a state folder
  std::shared_ptr<EngineImages> images_;        // null without the plugin images
  std::unique_ptr<EventStream> events_;
  std::multimap<std::string, HandlePtr, std::less<>> handles_;
  // Tasks that the agent has given up before their removal was done.
  std::map<std::string, HandlePtr> unfinished_;
  std::set<std::string> to_start_again_;  // task ids
  std::string node_id_;
  // Networks made here that bear no label of ours: the cluster's id of each, and the engine's.
  std::map<std::string, std::string> unmarked_networks_;
  std::optional<std::set<std::string>> retained_;  // since the last sweep that worked: nothing
  AsyncSlot clean_up_{scope_};
  AsyncSlot compare_{scope_};
  AsyncSlot look_around_{scope_};
  AsyncSlot late_sweep_{scope_};
  std::unique_ptr<Timer> compare_timer_;
};

// --- shared by the operations ---

// How a call to the engine went wrong, for the agent.
StepResult FailureOf(const engine::Reply& reply, const std::string& context);
// The same for a look at the container: whatever is wrong, it is not the container.
StepResult LookFailure(const engine::Reply& reply);
StepResult Fail(std::string text);

}  // namespace swarm::executor_docker
