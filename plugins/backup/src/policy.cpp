#include "policy.h"

#include <algorithm>
#include "automation/labels.h"
#include "volumes/max_pause.h"
#include "volumes/task_mounts.h"

namespace swarm::backup {
namespace {

template <class Value>
std::optional<Value> ParsedLabel(automation::Labels& labels, std::string_view name) {
  const auto text = labels.Text(name);
  if (!text) return std::nullopt;
  const Result<Value> value = Value::Parse(*text);
  if (value.ok()) return *value;
  labels.Refuse(name, value.status().message());
  return std::nullopt;
}

}  // namespace

Policy PolicyOf(const pb::ServiceSpec& spec) {
  automation::Labels labels(spec, kPrefix);
  Policy policy;
  policy.enabled = labels.Flag("");
  if (ParsedLabel<cron::Expression>(labels, "schedule"))
    policy.schedule = labels.Text("schedule").value_or("");
  policy.keep = ParsedLabel<Retention>(labels, "keep");
  policy.dump = labels.Text("dump").value_or("");
  if (const auto path = labels.Text("dump-path")) {
    const auto is_there = [&path](const pb::Mount& mount) {
      return volumes::CleanPath(mount.target()) == volumes::CleanPath(*path);
    };
    if (policy.dump.empty()) {
      labels.Refuse("dump-path", "it has no effect without swarm.backup.dump");
    } else if (std::ranges::none_of(spec.task().container().mounts(), is_there)) {
      labels.Refuse("dump-path",
                    "name the path in the container at which the service mounts the dumped volume");
    } else {
      policy.dump_path = volumes::CleanPath(*path);
    }
  }
  policy.check = labels.Text("check").value_or("");
  policy.check_timeout =
      labels.Time("check-timeout", std::chrono::hours(1)).value_or(std::chrono::minutes(2));
  if (labels.Time("max-pause", volumes::kLongestPause) == Duration::zero())
    labels.Refuse("max-pause", "use more than 0, or swarm.backup.dump");
  policy.error = labels.Finish();
  return policy;
}

}  // namespace swarm::backup
