// The descriptor of `schedules`.
#include "swarm/plugin.h"

#include <iterator>

#include "automation/label_admission.h"
#include "cron/zone.h"
#include "hung_runs.h"
#include "model/options.h"
#include "schedule.h"
#include "schedules.h"
#include "swarm/component.h"
#include "swarm/fingerprint.h"
#include "swarm/known_labels.h"

namespace {

using swarm::SettingType;

constexpr std::int64_t kSecond = 1'000'000'000;

constexpr swarm::SettingDescriptor kSettings[] = {
    {"zone", SettingType::kString, "UTC", "Default time zone of schedules, such as Europe/Berlin."},
    {"on_time", SettingType::kDuration, "1m",
     "A run that begins at most this much after its time counts as on time. A later run counts as "
     "missed.",
     10 * kSecond, 86'400 * kSecond},
};

swarm::Result<std::unique_ptr<swarm::Instance>> Create(swarm::InstanceContext& host) {
  swarm::schedules::Options options{host.settings().GetString("zone"),
                                    host.settings().GetDuration("on_time")};
  const auto zone = swarm::cron::Zone::Find(options.zone);
  if (!zone.ok()) return zone.status().WithContext("setting zone");
  return swarm::MakeComponent(
      host, {"schedules", {swarm::Table::kService}},
      [options,
       author = swarm::automation::Author(host, "schedules")](swarm::ComponentContext& context) {
        return std::make_unique<swarm::schedules::Schedules>(context, options, author);
      });
}

swarm::Result<std::unique_ptr<swarm::Instance>> CreateAdmission(swarm::InstanceContext& host) {
  return std::unique_ptr<swarm::Instance>(std::make_unique<swarm::automation::LabelAdmission>(
      [zone = host.settings().GetString("zone")](const swarm::pb::ServiceSpec& spec) {
        return swarm::schedules::ReadSchedule(spec, zone).status();
      }));
}

swarm::Result<std::unique_ptr<swarm::Instance>> CreateLabels(swarm::InstanceContext& /*host*/) {
  return swarm::option::DeclareOptionsOf("schedules");
}

swarm::Result<std::unique_ptr<swarm::Instance>> CreateProblemCheck(swarm::InstanceContext& host) {
  return swarm::DeclareProblems(swarm::schedules::HungRuns(host.settings().GetString("zone")));
}

constexpr swarm::UnitDescriptor kUnits[] = {
    {"component/1", swarm::Scope::kLeader, "store/1", "orchestrator", &Create},
    {swarm::Admission::kRole, swarm::Scope::kNode, "", "", &CreateAdmission},
    {swarm::KnownLabels::kRole, swarm::Scope::kNode, "", "", &CreateLabels},
    {swarm::ProblemCheck::kRole, swarm::Scope::kNode, "", "", &CreateProblemCheck},
};

}  // namespace

SWARM_PLUGIN(schedules) = {
    SWARM_PLUGIN_HEADER,      "schedules",
    swarm::kSdkVersion,       "Runs jobs and restarts services on the schedules in their labels",
    swarm::Maturity::kStable, kSettings,
    std::size(kSettings),     kUnits,
    std::size(kUnits)};
