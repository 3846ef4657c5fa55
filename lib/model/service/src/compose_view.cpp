#include "model/compose_view.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>

#include "base/strings.h"
#include "conditions/task_status.h"

namespace swarm::model {
namespace {

// Bounds the work for a list of overlapping ranges.
constexpr std::size_t kMostExposedPorts = 3 * std::size_t{65'535};

std::optional<std::uint16_t> ExposedNumber(std::string_view text) {
  std::uint16_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || number == 0) return std::nullopt;
  return number;
}

}  // namespace

std::string_view KeyInCompose(const Workload& service) {
  const std::string_view name =
      service.IsOneOff() ? service.Value(option::kRunOf) : std::string_view(service.name());
  const std::string prefix = service.stack() + "_";
  return prefix.size() > 1 && name.starts_with(prefix) ? name.substr(prefix.size()) : "";
}

// The tasks of global services have no slot, and the slots of jobs begin at 0.
std::uint64_t NumberInCompose(const pb::Task& task) {
  return Of(task).IsJob() ? task.slot() + 1 : std::max<std::uint64_t>(task.slot(), 1);
}

std::string NameInCompose(const pb::Task& task) {
  const Workload service = Of(task);
  const std::string_view key = KeyInCompose(service);
  if (key.empty() || service.IsOneOff()) return "";
  return fmt::format("{}-{}-{}", service.stack(), key, NumberInCompose(task));
}

bool HasNameInCompose(const pb::Task& task, std::string_view name) {
  return !name.empty() &&
         (name == Of(task).Value(option::kContainerName) || name == NameInCompose(task));
}

void AddComposeLabels(const pb::Task& task, std::map<std::string, std::string>* labels) {
  const Workload service = Of(task);
  const std::string_view key = KeyInCompose(service);
  if (key.empty()) return;
  labels->emplace("com.docker.compose.project", service.stack());
  labels->emplace("com.docker.compose.service", key);
  labels->emplace("com.docker.compose.oneoff", service.IsOneOff() ? "True" : "False");
  if (!service.IsOneOff())
    labels->emplace("com.docker.compose.container-number", std::to_string(NumberInCompose(task)));
}

ContainerState ContainerStateOf(const pb::Task& task, bool node_is_down) {
  const pb::TaskState observed = task.status().state();
  if (observed == pb::ORPHANED) return ContainerState::kDead;
  if (observed > pb::RUNNING) return ContainerState::kExited;
  // A task stays in STARTING until its first health check passes, so look at the PID too.
  if (observed < pb::RUNNING && task.status().container().pid() == 0)
    return ContainerState::kCreated;
  return node_is_down ? ContainerState::kDead : ContainerState::kRunning;
}

const char* WordOf(ContainerState state) {
  constexpr const char* kWords[] = {"created", "running", "exited", "dead"};
  return kWords[static_cast<std::size_t>(state)];
}

std::string_view ContainerHealth(const pb::Task& task, ContainerState state, bool has_check) {
  if (!has_check || state != ContainerState::kRunning) return "none";
  using conditions::TaskReason;
  const TaskReason reason = conditions::ReasonOfError(task.status().err());
  // A task that has passed its health check may still be unready because its port is closed.
  const bool has_failed_check = task.status().state() == pb::RUNNING
                                    ? reason == TaskReason::kUnhealthyButKept
                                    : reason == TaskReason::kUnhealthySinceStart;
  if (has_failed_check) return "unhealthy";
  return task.status().state() == pb::RUNNING ? "healthy" : "starting";
}

std::string ContainerStatusText(const pb::Task& task, ContainerState state, std::string_view health,
                                std::string_view node_name, std::chrono::nanoseconds age) {
  const std::string since = RoughDuration(age);
  switch (state) {
    case ContainerState::kCreated:
      return "Created";
    case ContainerState::kExited:
      return fmt::format("Exited ({}) {} ago", task.status().container().exit_code(), since);
    case ContainerState::kDead:
      return fmt::format("Dead (node {} went down)", node_name);
    default:
      if (health == "none") return "Up " + since;
      return fmt::format("Up {} ({}{})", since, health == "starting" ? "health: " : "", health);
  }
}

std::string RoughDuration(std::chrono::nanoseconds duration) {
  using namespace std::chrono_literals;
  if (duration < 1s) return "Less than a second";
  if (duration < 2s) return "1 second";
  if (duration < 1min) return fmt::format("{} seconds", duration / 1s);
  if (duration < 2min) return "About a minute";
  if (duration < 1h) return fmt::format("{} minutes", duration / 1min);
  const auto hours = std::chrono::round<std::chrono::hours>(duration).count();
  const auto days = hours / 24;
  if (hours == 1) return "About an hour";
  if (days < 2) return fmt::format("{} hours", hours);
  if (days < 14) return fmt::format("{} days", days);
  if (days < 60) return fmt::format("{} weeks", days / 7);
  return days < 730 ? fmt::format("{} months", days / 30) : fmt::format("{} years", days / 365);
}

std::optional<ExposedPorts> ParseExposedPorts(std::string_view text) {
  ExposedPorts out;
  std::size_t count = 0;
  for (const std::string& item : base::Split(text, ',')) {
    const std::size_t slash = item.find('/');
    const std::string_view range = std::string_view(item).substr(0, slash);
    const auto first = ExposedNumber(range.substr(0, range.find('-')));
    const auto last = ExposedNumber(range.substr(range.find('-') + 1));
    auto protocol = pb::PortConfig::TCP;
    if (!first || !last || *last < *first ||
        (slash != item.npos &&
         !pb::PortConfig::Protocol_Parse(base::ToUpper(item.substr(slash + 1)), &protocol)))
      return std::nullopt;
    count += *last - *first + 1U;
    if (count > kMostExposedPorts) return std::nullopt;
    for (std::uint32_t number = *first; number <= *last; ++number) out.emplace(number, protocol);
  }
  return out;
}

ExposedPorts ExposedPortsOf(const pb::Task& task) {
  ExposedPorts out = ParseExposedPorts(Of(task).Value(option::kExpose)).value_or(ExposedPorts());
  for (const pb::PortConfig& port : task.endpoint().ports())
    out.emplace(port.target_port(), port.protocol());
  return out;
}

}  // namespace swarm::model
