// The descriptor of the plugin gateway.
#include "swarm/plugin.h"

#include <cstring>
#include <iterator>

#include "base/bundled.h"
#include "domain_admission.h"
#include "gateway_records.h"
#include "machine_check/check.h"
#include "machine_check/probes.h"
#include "model/options.h"
#include "node_units.h"
#include "protection_advisor.h"
#include "site_keeper.h"
#include "swarm/fingerprint.h"
#include "swarm/known_labels.h"
#include "swarm/problems.h"

namespace swarm::gateway {
namespace {

Result<std::unique_ptr<Instance>> CreateLabels(InstanceContext&) {
  return option::DeclareOptionsOf("gateway");
}

Result<std::unique_ptr<Instance>> CreateAdmission(InstanceContext&) {
  return std::unique_ptr<Instance>(std::make_unique<DomainAdmission>());
}

Result<std::unique_ptr<Instance>> CreateKeeper(InstanceContext& host) {
  return MakeComponent(host, SiteKeeper::Options(), [&host](ComponentContext& context) {
    return std::make_unique<SiteKeeper>(context, host.router(), MakeAcmeClient(host.runtime()));
  });
}

constexpr SettingDescriptor kSettings[] = {
    {"haproxy", SettingType::kString, "/usr/sbin/haproxy", "Path of HAProxy, 2.6 or later."},
    {"user", SettingType::kString, "haproxy",
     "The user that the proxy runs as. It cannot be root."},
    {"addresses", SettingType::kStringList, "[]",
     "IP addresses on which the proxy listens on ports 80 and 443. Empty: all addresses of this "
     "machine."},
};

Result<std::unique_ptr<Instance>> CreateProblemCheck(InstanceContext& /*host*/) {
  return DeclareProblems(&FindCertificateProblems, kAlertsRecord.Unreadable(),
                         kHostRecords.Unreadable(), kSettingsRecord.Unreadable(),
                         kStateRecord.Unreadable());
}

void CheckMachine(const Settings& settings, machine_check::Report& report) {
  const std::string loss = ", so this node cannot serve domains; ";
  const std::string program = base::Bundled(settings.GetString("haproxy"));
  if (::access(program.c_str(), X_OK) != 0)
    return report.Warn(program + " is missing" + loss + "install the package haproxy");
  if (!report.thorough) return;
  if (strverscmp(machine_check::VersionOf(program, "-v").c_str(), "HAProxy version 2.6") < 0)
    report.Warn(program + " fails or is too old" + loss + "install HAProxy 2.6 or later");
  std::vector<std::string> addresses = settings.GetStringList("addresses");
  if (addresses.empty()) addresses.emplace_back();
  for (const std::string& address : addresses) {
    for (const std::uint16_t port : {80, 443}) {
      if (const auto conflict = machine_check::ConflictAt({address, port}, report.state_dir))
        report.Warn(*conflict + loss + "free the port, or set the gateway's `addresses`");
    }
  }
}

constexpr UnitDescriptor kUnits[] = {
    UnitOf<NodeGateway>(Scope::kNode, "", "agent,network-overlay"),
    UnitOf<WorkerLink>(Scope::kNode, own_tasks::Departure::kRole),
    UnitOf<ManagerLink>(Scope::kManager, own_tasks::Departure::kRole),
    {"component/1", Scope::kLeader, "store/1", "", &CreateKeeper},
    {Admission::kRole, Scope::kNode, "", "", &CreateAdmission},
    {KnownLabels::kRole, Scope::kNode, "", "", &CreateLabels},
    {ProblemCheck::kRole, Scope::kNode, "", "", &CreateProblemCheck},
    machine_check::UnitFor<&CheckMachine>(),
    UnitOf<ProtectionAdvisor>(Scope::kNode),
};

}  // namespace
}  // namespace swarm::gateway

SWARM_PLUGIN(gateway) = {SWARM_PLUGIN_HEADER,
                         "gateway",
                         swarm::kSdkVersion,
                         "Serves the domains of services with HTTPS on every node",
                         swarm::Maturity::kAlpha,
                         swarm::gateway::kSettings,
                         std::size(swarm::gateway::kSettings),
                         swarm::gateway::kUnits,
                         std::size(swarm::gateway::kUnits)};
