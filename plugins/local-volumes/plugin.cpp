// The descriptor of `local-volumes`.
#include "swarm/plugin.h"

#include <iterator>

#include "automation/label_admission.h"
#include "claims.h"
#include "copies.h"
#include "model/options.h"
#include "placement.h"
#include "project_node.h"
#include "reports.h"
#include "second_writers.h"
#include "swarm/fingerprint.h"
#include "swarm/gateway.h"
#include "swarm/known_labels.h"
#include "swarm/problems.h"
#include "users.h"
#include "volume_catalog.h"
#include "volume_service.h"

namespace swarm::local_volumes {
namespace {

constexpr std::int64_t kSecond = 1'000'000'000;

constexpr SettingDescriptor kSettings[] = {
    {"interval", SettingType::kDuration, "5m",
     "Longest time between two requests for a node's volumes. A node is also asked when its tasks "
     "start or end.",
     kSecond, 86'400 * kSecond},
};

class VolumeAffinity final : public Provides<constraint::PlacementAffinity> {
 public:
  static Result<std::unique_ptr<VolumeAffinity>> Create(InstanceContext&) {
    return std::make_unique<VolumeAffinity>();
  }
  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override { done(); }
  constraint::Affinity AffinityOf(const Task& task, const Reader& store) const noexcept override {
    return AffinityToVolumes(task, store, ties_);
  }
  constraint::Affinity HomeOf(const Task& task, const Reader& store) const noexcept override {
    return HomeOfTask(task, store, ties_);
  }
  Status OnAssigned(Task& task, Transaction& tx) const noexcept override {
    RecordProjectNode(tx, task, ties_);
    ExpectData(tx, &task);
    MarkStrictWriter(tx, &task);
    return ClaimMounts(tx, task);
  }

  // Returns the TieCache of the VolumeAffinity instance, which the plugin's other units require.
  static Result<TieCache*> FindTies(InstanceContext& host) {
    for (void* provider : host.FindAll(kRole)) {
      auto* own =
          dynamic_cast<VolumeAffinity*>(static_cast<constraint::PlacementAffinity*>(provider));
      if (own != nullptr) return &own->ties_;
    }
    return Status(Code::kFailedPrecondition, "the plugin's unit placement-affinity/1 does not run");
  }

 private:
  mutable TieCache ties_;
};

class VolumeAdmission final : public Provides<Admission> {
 public:
  explicit VolumeAdmission(const TieCache& ties) : ties_(ties) {}
  static Result<std::unique_ptr<VolumeAdmission>> Create(InstanceContext& host) {
    SWARM_ASSIGN_OR_RETURN(const TieCache* ties, VolumeAffinity::FindTies(host));
    return std::make_unique<VolumeAdmission>(*ties);
  }
  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override { done(); }
  Status Check(const ServiceRequest& request) noexcept override {
    SWARM_RETURN_IF_ERROR(labels_.Check(request));
    if (request.objects == nullptr) return Status::Ok();
    SWARM_RETURN_IF_ERROR(mount_count_.Check(request));
    return CheckNoSecondWriter(*request.objects, ties_, request.spec, request.stored);
  }

 private:
  const TieCache& ties_;
  automation::LabelAdmission labels_{&CheckLabels};
  automation::LabelAdmission mount_count_{&CheckMountCount};
};

Result<std::unique_ptr<Instance>> CreateService(InstanceContext& host) {
  Gateway* gateway = FindGateway(host);
  auto own = gateway != nullptr ? gateway->OpenChannel() : nullptr;
  if (!own) return Status(Code::kFailedPrecondition, "this plugin can run only inside a node");
  SWARM_ASSIGN_OR_RETURN(TieCache * ties, VolumeAffinity::FindTies(host));
  return MakeComponent(
      host, {"local-volumes", {Table::kNode, Table::kService, Table::kTask, Table::kResource}},
      [&host, own, ties, admissions = host.FindAll(Admission::kRole)](ComponentContext& context) {
        return std::make_unique<VolumeService>(context, host, own, admissions, *ties);
      });
}

Result<std::unique_ptr<Instance>> CreateLabels(InstanceContext&) {
  return option::DeclareOptionsOf("local-volumes");
}

Result<std::unique_ptr<Instance>> CreateProblemCheck(InstanceContext& /*host*/) {
  return DeclareProblems(UnreadableCopies(), &FindMissingVolumes, &FindDataLeftBehind);
}

constexpr UnitDescriptor kUnits[] = {
    {"component/1", Scope::kLeader, "store/1", "", &CreateService},
    // VolumeAffinity must outlive the store, which may still run a transaction of the last
    // scheduler.
    UnitOf<VolumeAffinity>(Scope::kNode),
    UnitOf<VolumeAdmission>(Scope::kNode, constraint::PlacementAffinity::kRole),
    {KnownLabels::kRole, Scope::kNode, "", "", &CreateLabels},
    {ProblemCheck::kRole, Scope::kNode, "", "", &CreateProblemCheck},
    UnitOf<VolumeCatalog>(Scope::kNode),
};

}  // namespace
}  // namespace swarm::local_volumes

SWARM_PLUGIN(local_volumes) = {
    SWARM_PLUGIN_HEADER,
    "local-volumes",
    swarm::kSdkVersion,
    "Keeps tasks with the volumes on their nodes, and moves such volumes",
    swarm::Maturity::kAlpha,
    swarm::local_volumes::kSettings,
    std::size(swarm::local_volumes::kSettings),
    swarm::local_volumes::kUnits,
    std::size(swarm::local_volumes::kUnits)};
