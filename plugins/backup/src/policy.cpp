#include "policy.h"

#include "automation/labels.h"
#include "volumes/max_pause.h"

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
  policy.schedule = ParsedLabel<cron::Expression>(labels, "schedule");
  policy.keep = ParsedLabel<Retention>(labels, "keep");
  policy.dump = labels.Text("dump").value_or("");
  policy.check = labels.Text("check").value_or("");
  policy.check_timeout =
      labels.Time("check-timeout", std::chrono::hours(1)).value_or(std::chrono::minutes(2));
  if (labels.Time("max-pause", volumes::kLongestPause) == Duration::zero())
    labels.Refuse("max-pause", "use more than 0, or swarm.backup.dump");
  policy.error = labels.Finish();
  return policy;
}

}  // namespace swarm::backup
