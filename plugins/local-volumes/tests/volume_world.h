// A test fixture: three simulated nodes with the plugin local-volumes, and the real orchestrator
// and scheduler.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <set>

#include "claims.h"
#include "constraint/affinity.h"
#include "fakes/world.h"
#include "plans.h"
#include "reports.h"
#include "users.h"
#include "volume_catalog.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_local_volumes, swarm_plugin_allocator,
    swarm_plugin_scheduler, swarm_plugin_orchestrator;

namespace swarm::local_volumes {

using api::VolumeNotice;
using testing::AllOf;
using testing::HasSubstr;
using testing::IsEmpty;
using Edit = std::function<void(pb::ServiceSpec&)>;
using NodeIds = std::multiset<std::string>;

inline Edit Constrain(const std::string& constraint) {
  return [constraint](pb::ServiceSpec& spec) {
    spec.mutable_task()->mutable_placement()->clear_constraints();
    spec.mutable_task()->mutable_placement()->add_constraints(constraint);
  };
}
inline Edit WithLabel(const std::string& key, const std::string& value) {
  return
      [=](pb::ServiceSpec& spec) { (*spec.mutable_annotations()->mutable_labels())[key] = value; };
}
inline void ForceUpdate(pb::ServiceSpec& spec) {
  spec.mutable_task()->set_force_update(spec.task().force_update() + 1);
}
inline pb::Mount& FirstMount(pb::ServiceSpec& spec) {
  return *spec.mutable_task()->mutable_container()->mutable_mounts(0);
}
inline NodeVolume Listed(const std::string& name, std::uint64_t bytes = 0) {
  NodeVolume volume;
  volume.set_name(name);
  volume.set_executor("oci");
  volume.mutable_created_at()->set_seconds(1);
  volume.mutable_size()->set_disk_bytes(bytes);
  return volume;
}
inline Result<Plan> ForgetNow(Transaction& tx, const api::LocalVolumeRequest& request) {
  return Forget(tx, request, {});
}

class LocalVolumesTest : public testing::Test {
 protected:
  void SetUp() override {
    world_.AddCluster();
    for (const char* id : {"n1", "n2", "n3"}) AddNode(id, id);
    affinity_ = *swarm_plugin_local_volumes.units[1].create(world_.context());
    world_.context().roles[constraint::PlacementAffinity::kRole] = {affinity_->role()};
    world_.context().roles[service_data::Catalog::kRole] = {catalog_.role()};
    world_.Start(swarm_plugin_allocator);
    world_.Start(swarm_plugin_scheduler);
    world_.Start(swarm_plugin_orchestrator);
    world_.RunAssignedTasks();
  }
  void AddNode(const std::string& id, const std::string& hostname) {
    world_.AddNode(id, [&](pb::Node& node) {
      node.mutable_description()->set_hostname(hostname);
      node.mutable_description()->mutable_resources()->set_memory_bytes(100);
      auto& labels = *node.mutable_description()->mutable_engine()->mutable_labels();
      labels["swarm.local-volumes"] = "1";
      labels["swarm.executors"] = "oci";
      labels["swarm.allow.by.oci"] = "";
    });
  }
  void AdvanceTime() { world_.sim().RunFor(std::chrono::seconds(30)); }
  void Add(const std::string& id, int replicas, const std::vector<std::string>& names,
           const Edit& edit = {}) {
    world_.AddService(id, replicas, [&](pb::Service& service) {
      for (const std::string& name : names) {
        auto& mount = *service.mutable_spec()->mutable_task()->mutable_container()->add_mounts();
        mount.set_type(pb::Mount::VOLUME);
        mount.set_source(name);
      }
      if (edit) edit(*service.mutable_spec());
    });
    AdvanceTime();
  }
  // Adds a service without a constraint, and makes its task start on n1.
  void AddOnN1(const std::string& id, const std::vector<std::string>& names,
               const Edit& edit = {}) {
    for (const char* other : {"n2", "n3"}) SetAvailability(other, pb::NodeSpec::PAUSE);
    Add(id, 1, names, edit);
    for (const char* other : {"n2", "n3"}) SetAvailability(other, pb::NodeSpec::ACTIVE);
  }
  void Update(const std::string& id, const Edit& edit) {
    world_.UpdateService(id, edit);
    AdvanceTime();
  }
  void SetAvailability(const std::string& id, pb::NodeSpec::Availability value) {
    world_.EditNode(id, [=](pb::Node& node) { node.mutable_spec()->set_availability(value); });
    AdvanceTime();
  }
  void SetState(const std::string& id, pb::NodeStatus::State state) {
    world_.EditNode(id, [=](pb::Node& node) { node.mutable_status()->set_state(state); });
    AdvanceTime();
  }
  // Acts as if the node had listed these volumes. `before` is the store at the time of the request.
  void Report(const std::string& node, const std::vector<NodeVolume>& list, ViewPtr before = {}) {
    if (!before) before = world_.view();
    VolumesByName listed;
    for (const NodeVolume& volume : list) listed[volume.name()] = volume;
    for (TransactionFn& write :
         Reconcile(before, *before->Get<pb::Node>(node), listed, {}, may_have_rebooted_)) {
      world_.Write(std::ref(write));
    }
    AdvanceTime();
  }
  // Runs `begin`, and then completes the operation without copying files. Returns the error, or "".
  std::string Operate(const std::function<Result<Plan>(Transaction&)>& begin) {
    Status status;
    world_.store().writer()->Update(
        [&](Transaction& tx) -> Status {
          SWARM_ASSIGN_OR_RETURN(plan_, begin(tx));
          return Status::Ok();
        },
        [&](const Result<Index>& result) { status = result.status(); });
    AdvanceTime();
    if (!status.ok()) return status.message();
    world_.Write([&](Transaction& tx) {
      for (const Copy& copy : FindCopies(tx, Locked(""))) SWARM_RETURN_IF_ERROR(Unlock(tx, copy));
      return Switch(tx, plan_, WallTime());
    });
    AdvanceTime();
    return "";
  }
  std::string Move(const std::string& name, const std::string& to) {
    api::MoveLocalVolumeRequest request;
    request.set_name(name);
    request.set_target_node_id(to);
    return Operate([&](Transaction& tx) -> Result<Plan> {
      SWARM_ASSIGN_OR_RETURN(Plan plan, BeginMove(tx, request));
      for (const Copy& source : plan.sources) SWARM_RETURN_IF_ERROR(StopUsers(tx, source, {}));
      return plan;
    });
  }
  std::string Import(const std::string& name) {
    api::ImportLocalVolumeRequest request;
    request.set_name(name);
    return Operate([&](Transaction& tx) { return BeginImport(tx, request, {}); });
  }
  std::string Call(decltype(&BeginRemove) begin, const std::string& name,
                   const std::string& node = "") {
    api::LocalVolumeRequest request;
    request.set_name(name);
    request.set_node_id(node);
    return Operate([&](Transaction& tx) { return begin(tx, request); });
  }

  // Returns the node of each slot's task, or "" for a task that waits.
  std::vector<std::string> Places(const std::string& id) {
    std::vector<std::string> out;
    for (const TaskPtr& task : world_.Tasks(id)) {
      if (IsWanted(*task)) out.push_back(task->node_id);
    }
    return out;
  }
  NodeIds Spread(const std::string& id) {
    const auto places = Places(id);
    return {places.begin(), places.end()};
  }
  std::string Place(const std::string& id) { return Places(id).at(0); }
  std::string Error(const std::string& id) { return world_.Wanted(id).at(0)->status.err; }
  std::string Notice(const std::string& id, VolumeNotice::Kind kind) {
    api::ListVolumeNoticesRequest request;
    request.add_service_ids(id);
    const auto response = ListNotices(*world_.view(), request);
    for (const VolumeNotice& notice : response.notices()) {
      if (notice.kind() == kind) return notice.text();
    }
    return "";
  }

  std::unique_ptr<Instance> affinity_;
  VolumeCatalog catalog_;
  fakes::World world_;
  Plan plan_;
  bool may_have_rebooted_ = false;
};

}  // namespace swarm::local_volumes
