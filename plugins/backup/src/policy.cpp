#include "policy.h"

#include "model/option_check.h"

namespace swarm::backup {
namespace {

template <class Value>
std::optional<Value> ParsedLabel(const model::Service& service,
                                 const option::Option<std::string_view>& label,
                                 model::OptionCheck& check) {
  const auto text = service.Get(label);
  if (!text) return std::nullopt;
  const Result<Value> value = Value::Parse(std::string(*text));
  if (value.ok()) return *value;
  check.Refuse(label, value.status().message());
  return std::nullopt;
}

}  // namespace

Policy PolicyOf(const pb::ServiceSpec& spec) {
  const model::Service service = model::Of(spec);
  model::OptionCheck check(service, "backup");
  Policy policy;
  policy.enabled = service.Get(option::kBackup);
  if (ParsedLabel<cron::Expression>(service, option::kBackupSchedule, check))
    policy.schedule = service.Value(option::kBackupSchedule);
  policy.keep = ParsedLabel<Retention>(service, option::kBackupKeep, check);
  policy.dump = service.Value(option::kBackupDump);
  if (const auto path = service.Get(option::kBackupDumpPath)) {
    if (policy.dump.empty()) {
      check.Refuse(option::kBackupDumpPath, "it has no effect without swarm.backup.dump");
    } else if (const auto mount = service.MountAt(*path)) {
      policy.dump_path = mount->target();
    } else {
      check.Refuse(option::kBackupDumpPath,
                   "name the path in the container at which the service mounts the dumped volume");
    }
  }
  policy.check = service.Value(option::kBackupCheck);
  policy.check_timeout = service.Value(option::kBackupCheckTimeout);
  if (service.Get(option::kBackupMaxPause) == Duration::zero())
    check.Refuse(option::kBackupMaxPause, "use more than 0, or swarm.backup.dump");
  policy.error = check.Finish();
  return policy;
}

}  // namespace swarm::backup
