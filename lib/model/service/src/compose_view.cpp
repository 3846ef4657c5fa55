#include "model/compose_view.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>

#include "base/strings.h"

namespace swarm::model {
namespace {

// Bounds the work for a list of overlapping ranges.
constexpr std::size_t kMostExposedPorts = 3 * std::size_t{65'535};

// Returns "db" for the service shop_db and for its one-off jobs, or "".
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

std::optional<std::uint16_t> ExposedNumber(std::string_view text) {
  std::uint16_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || number == 0) return std::nullopt;
  return number;
}

}  // namespace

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
