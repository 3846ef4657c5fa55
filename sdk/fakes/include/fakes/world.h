// A small cluster for tests of components: a store in memory, objects made in one line, and nodes
// that pretend to run tasks. Everything happens in virtual time.
//
//   fakes::World world;
//   world.Start(swarm_plugin_my_component, {{"lifetime", "2h"}});
//   world.AddService("web", 3);
//   EXPECT_TRUE(world.Until([&] { return world.Running("web").size() == 3; }));
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "fakes/instance_context.h"
#include "fakes/reference_store.h"
#include "swarm/component.h"
#include "swarm/simulation.h"

namespace swarm::fakes {

using ServicePtr = std::shared_ptr<const pb::Service>;

// If a write is refused, or a component does not start, the test program aborts with the reason.
// Threading: everything on the simulation's thread.
class World {
 public:
  explicit World(std::uint64_t seed = 1);
  ~World();

  Simulation& sim() { return sim_; }
  Runtime& runtime() { return machine_.runtime(); }
  Machine& machine() { return machine_; }
  ReferenceStore& store() { return store_; }
  ViewPtr view() { return store_.Read(); }

  // Returns the context that components get. It provides the store. Add any other roles that they
  // require.
  FakeContext& context() { return context_; }

  // Runs one transaction, and then runs the simulation until it is idle.
  void Write(const std::function<Status(Transaction&)>& fn);
  // Makes Write return as soon as it has committed, so that a test can observe every step that
  // follows.
  void DoNotSettle() { settle_ = false; }

  // Starts the plugin's first unit, as a manager does when it becomes the leader. `settings` lists
  // the settings that differ from their defaults, as texts like those in the YAML file.
  void Start(const PluginDescriptor& plugin, const SettingReader::Texts& settings = {});
  // Starts a component that is not packaged as a plugin.
  void Start(ComponentOptions options,
             Function<std::unique_ptr<ComponentLogic>(ComponentContext& context)> make);
  // Stops all components in reverse order, as a manager does when it loses leadership.
  void Stop();
  // Runs the simulation until the condition holds. Returns false if `limit` of virtual time passes
  // first.
  bool Until(const std::function<bool()>& condition, Duration limit = std::chrono::minutes(1));

  // --- objects ---
  void AddCluster(std::function<void(pb::Cluster&)> edit = {});
  void AddNode(const std::string& id, std::function<void(pb::Node&)> edit = {});
  void EditNode(const std::string& id, std::function<void(pb::Node&)> edit);
  void RemoveNode(const std::string& id);
  // Adds a container service with the image "image". It is replicated unless `edit` changes that.
  void AddService(const std::string& id, std::uint64_t replicas,
                  std::function<void(pb::Service&)> edit = {});
  // Updates the spec as the control API does: keeps the previous spec, and raises the version.
  void UpdateService(const std::string& id, std::function<void(pb::ServiceSpec&)> edit);
  void RemoveService(const std::string& id);
  void AddTask(const std::string& id, const std::string& service_id,
               std::function<void(Task&)> edit = {});
  void EditTask(const std::string& id, std::function<void(Task&)> edit);
  void SetState(const std::string& id, pb::TaskState state);

  ServicePtr Service(const std::string& id) { return view()->Get<pb::Service>(id); }
  TaskPtr GetTask(const std::string& id) { return view()->GetTask(id); }
  // These return a service's tasks, sorted by slot and then by id.
  std::vector<TaskPtr> Tasks(const std::string& service_id);
  // Returns only the tasks whose desired state is RUNNING or earlier.
  std::vector<TaskPtr> Wanted(const std::string& service_id);
  std::vector<TaskPtr> Running(const std::string& service_id);

  // From now on, moves every task to its desired state, as if a node ran it. Tasks for which
  // `fails` returns true fail instead of running. This needs no nodes and no scheduler.
  void RunTasks(std::function<bool(const Task&)> fails = {});
  // Like RunTasks, but only for tasks that are assigned to a node that is up.
  void RunAssignedTasks(std::function<bool(const Task&)> fails = {});

 private:
  class Runner;
  struct Started {
    FakeContext context;
    std::unique_ptr<Instance> instance;
  };
  void StartInstance(Function<Result<std::unique_ptr<Instance>>(InstanceContext& context)> create);

  Simulation sim_;
  Machine& machine_;
  ReferenceStore store_;
  FakeContext context_;
  std::vector<std::unique_ptr<Started>> components_;
  std::unique_ptr<Runner> runner_;
  bool settle_ = true;
};

}  // namespace swarm::fakes
