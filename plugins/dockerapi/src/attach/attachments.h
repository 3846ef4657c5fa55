// Keeps the standalone containers of this node's engine on their overlay networks.
//
// The engine knows which networks a container wants (container_json.h), and the agent knows which
// addresses the container has. Sync reconciles the two for one container. It runs after each
// request, event or task that concerns the container, so nothing has to be stored here.
//
// A *gate* is a small program that runs before a container's command. It waits at a named pipe
// until the container is connected. A *stand-in* is the engine's bridge network that represents an
// overlay network. A *sweep* removes the stand-ins and gates that no container uses.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "attach/container_json.h"
#include "attach/node_tasks.h"
#include "coroutines/async.h"
#include "swarm/backoff.h"

namespace swarm::dockerapi {

class Engines;
class Manager;

// Threading: [loop]. Destroy it only after all coroutines have ended.
class Attachments {
 public:
  struct Parts {
    AsyncScope& scope;
    Runtime& runtime;
    Logger logger;
    Engines& engines;
    Manager& manager;
    NodeTasks& tasks;
    std::string state_dir;  // The node's state directory. If empty, no container is connected.
  };
  explicit Attachments(Parts parts);
  ~Attachments();
  void Start();

  NodeTasks& tasks() const { return parts_.tasks; }
  // Returns the overlay networks that tasks or containers of this node are on.
  std::vector<pb::Network> NodeNetworks() const { return parts_.tasks.Networks(); }
  // Whether a container has ever joined an overlay network here.
  bool in_use() const { return in_use_; }

  // LockContainer waits for exclusive access to a container. Destroying the Lock releases it.
  using Lock = std::shared_ptr<void>;
  Async<Lock> LockContainer(std::string id);
  // Locks the stand-ins and gates. Those that no container uses are removed after the release.
  Async<Lock> LockStandIns();

  // Returns the attachable overlay network with this name or id, or nothing if the engine should
  // resolve the name itself. Fails for an overlay network that containers cannot join.
  Async<Result<std::optional<pb::Network>>> FindOverlay(const std::string& name);

  // CreateStandIn and AddGate require LockStandIns.
  Async<Status> CreateStandIn(const pb::Network& network);
  // Creates a pipe, and edits the create request `body` so that the container waits at that pipe.
  Status AddGate(const Json& image, Json* body);

  // Fails with NotFound if the node's engine has no such container.
  Async<Result<StandaloneContainer>> Inspect(const std::string& name);
  // Allocate and Sync require LockContainer. Allocate returns an address for each overlay network.
  Async<Result<TaskAddresses>> Allocate(const StandaloneContainer& container);
  Async<Status> Sync(const std::string& id);
  // Runs Sync soon, and retries it until it succeeds.
  void ScheduleSync(const std::string& id);

 private:
  struct Connection {
    std::string request;                 // identifies the last connect, to detect changes
    std::vector<std::string> addresses;  // without the length of the prefix
  };
  struct Retry {
    Backoff backoff{std::chrono::milliseconds(250), std::chrono::seconds(15)};
    std::unique_ptr<Timer> timer;
    bool logged = false;
  };

  // allocation.cpp: calls to the managers
  Async<Result<pb::Network>> LookUpNetwork(const std::string& name);
  Async<Result<TaskAddress>> Attach(const std::string& container_id, const OverlayEndpoint& wanted);
  void Release(const std::string& task_id);
  Async<Status> Detach(std::string task_id);

  // attachments.cpp: connecting one container
  Async<Status> SyncOrRetry(std::string id);
  Async<Status> Connect(const StandaloneContainer& container, const TaskAddresses& addresses);
  Async<Status> Disconnect(const StandaloneContainer& container);
  Async<Status> OpenGate(const StandaloneContainer& container);
  Future<Status> NextChange();
  void NotifyChange();

  // engine_watch.cpp: the engine's events, and sweeps
  void BeginWatch();
  Async<Status> Watch();
  void OnEngineEvent(const Json& event);
  void ScheduleSweep(bool sync_all);
  Async<Status> Sweep();

  const Parts parts_;
  const std::string gates_folder_;  // the folder that has a folder for each container's pipe
  const std::unique_ptr<Random> random_;
  // Callbacks from other threads hold a weak pointer to this, and do not run once it has expired.
  const std::shared_ptr<int> alive_ = std::make_shared<int>();
  bool in_use_ = false;
  bool sweep_scheduled_ = false;
  bool sync_all_ = false;  // whether the next sweep syncs all containers
  std::set<std::string> locked_;
  std::vector<std::function<void(Status)>> waiting_;
  // The remaining members are keyed by container id.
  std::set<std::string> scheduled_;
  std::map<std::string, Retry> retries_;
  std::map<std::string, Connection> connections_;
};

}  // namespace swarm::dockerapi
