// The descriptor of `rebalancer`.
#include "swarm/plugin.h"

#include <iterator>

#include "automation/label_admission.h"
#include "model/options.h"
#include "policy.h"
#include "rebalancer.h"
#include "swarm/component.h"
#include "swarm/fingerprint.h"
#include "swarm/known_labels.h"

namespace {

using swarm::SettingType;

constexpr std::int64_t kSecond = 1'000'000'000;

constexpr swarm::SettingDescriptor kSettings[] = {
    {"only_labelled", SettingType::kBool, "false",
     "Move only the tasks of services with the label swarm.rebalance=true. An entry that omits "
     "this key means false."},
    {"moves", SettingType::kInteger, "2", "How many tasks move at the same time.", 1, 1000},
    {"pause", SettingType::kDuration, "10s", "Minimum time between the starts of two moves.",
     kSecond, 86'400 * kSecond},
    {"steady", SettingType::kDuration, "1m",
     "How long a node must have been ready before it gets tasks, and how old a task must be before "
     "it moves.",
     kSecond, 86'400 * kSecond},
    {"patience", SettingType::kDuration, "10m",
     "How long a task may take to start on its new node. After that, the move is abandoned.",
     10 * kSecond, 86'400 * kSecond},
    {"difference", SettingType::kInteger, "2",
     "Nodes whose numbers of tasks differ by less than this count as equally loaded.", 2,
     1'000'000},
};

swarm::Result<std::unique_ptr<swarm::Instance>> Create(swarm::InstanceContext& host) {
  const swarm::Settings& settings = host.settings();
  const swarm::rebalancer::Options options{
      static_cast<std::size_t>(settings.GetInteger("moves")),
      settings.GetDuration("pause"),
      settings.GetDuration("steady"),
      settings.GetDuration("patience"),
      static_cast<std::uint64_t>(settings.GetInteger("difference")),
      host.Find<swarm::constraint::PlacementAffinity>(),
      settings.GetBool("only_labelled")};
  return swarm::MakeComponent(
      host, {"rebalancer", {swarm::Table::kNode, swarm::Table::kService, swarm::Table::kTask}},
      [options](swarm::ComponentContext& context) {
        return std::make_unique<swarm::rebalancer::Rebalancer>(context, options);
      });
}

swarm::Result<std::unique_ptr<swarm::Instance>> CreateAdmission(swarm::InstanceContext& /*host*/) {
  return std::unique_ptr<swarm::Instance>(
      std::make_unique<swarm::automation::LabelAdmission>(&swarm::rebalancer::CheckLabels));
}

swarm::Result<std::unique_ptr<swarm::Instance>> CreateLabels(swarm::InstanceContext& /*host*/) {
  return swarm::option::DeclareOptionsOf("rebalancer");
}

constexpr swarm::UnitDescriptor kUnits[] = {
    {"component/1", swarm::Scope::kLeader, "store/1", "orchestrator,scheduler", &Create},
    {swarm::Admission::kRole, swarm::Scope::kNode, "", "", &CreateAdmission},
    {swarm::KnownLabels::kRole, swarm::Scope::kNode, "", "", &CreateLabels},
};

}  // namespace

SWARM_PLUGIN(rebalancer) = {SWARM_PLUGIN_HEADER,      "rebalancer",
                            swarm::kSdkVersion,       "Rebalances tasks after nodes return or join",
                            swarm::Maturity::kStable, kSettings,
                            std::size(kSettings),     kUnits,
                            std::size(kUnits)};
