// The descriptor of `backup`.
#include "automation/label_admission.h"
#include "backups.h"
#include "base/bundled.h"
#include "machine_check/check.h"
#include "machine_check/probes.h"
#include "model/options.h"
#include "problems.h"
#include "repository_service.h"
#include "restore.h"
#include "swarm/fingerprint.h"
#include "swarm/gateway.h"
#include "swarm/known_labels.h"

namespace swarm::backup {
namespace {

Result<std::unique_ptr<Instance>> CreateService(InstanceContext& host) {
  Gateway* gateway = FindGateway(host);
  auto own = gateway != nullptr ? gateway->OpenChannel() : nullptr;
  if (!own) return Status(Code::kFailedPrecondition, "this plugin can run only inside a node");
  return MakeComponent(host, {"backup", {Table::kSecret, Table::kService}},
                       [own, images = host.Find<images::LocalImages>()](ComponentContext& context) {
                         return std::make_unique<RepositoryService>(context, own, images);
                       });
}

Result<std::unique_ptr<Instance>> CreateAdmission(InstanceContext& /*host*/) {
  return std::unique_ptr<Instance>(std::make_unique<automation::LabelAdmission>(
      [](const pb::ServiceSpec& spec) { return PolicyOf(spec).error; }));
}

Result<std::unique_ptr<Instance>> CreateLabels(InstanceContext& /*host*/) {
  return option::DeclareOptionsOf("backup");
}

Result<std::unique_ptr<Instance>> CreateProblemCheck(InstanceContext& /*host*/) {
  return DeclareProblems(FindProblems, kSettings.Unreadable(), kStatuses.Unreadable(),
                         kRecovery.Unreadable(), kLastPolicies.Unreadable());
}

void CheckMachine(const Settings& /*settings*/, machine_check::Report& report) {
  if (!report.thorough ||
      !machine_check::VersionOf(base::BundledProgram("restic"), "version").empty())
    return;
  report.Warn(
      "restic is missing or fails, so this node cannot back up to a repository as a manager; "
      "install the package restic");
}

constexpr UnitDescriptor kUnits[] = {
    UnitOf<Backups>(Scope::kManager, "store/1,consensus/1"),
    UnitOf<BackupRestorer>(Scope::kNode),
    {"component/1", Scope::kLeader, "store/1", "", &CreateService},
    {Admission::kRole, Scope::kNode, "", "", &CreateAdmission},
    {KnownLabels::kRole, Scope::kNode, "", "", &CreateLabels},
    {ProblemCheck::kRole, Scope::kNode, "", "", &CreateProblemCheck},
    machine_check::UnitFor<&CheckMachine>(),
};

}  // namespace
}  // namespace swarm::backup

SWARM_PLUGIN(backup) = {SWARM_PLUGIN_HEADER,
                        "backup",
                        swarm::kSdkVersion,
                        "Backs up and restores the cluster's state and volumes",
                        swarm::Maturity::kStable,
                        nullptr,
                        0,
                        swarm::backup::kUnits,
                        std::size(swarm::backup::kUnits)};
