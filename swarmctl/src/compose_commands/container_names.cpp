#include "compose_commands/container_names.h"

#include <fmt/core.h>

#include "model/compose_view.h"

namespace swarm::ctl {
namespace {

std::string ContainerNameOf(const model::Workload& service, const std::string& ending) {
  const std::string_view chosen = service.Value(option::kContainerName);
  if (!chosen.empty()) return std::string(chosen);
  const std::string_view key = model::KeyInCompose(service);
  if (key.empty()) return fmt::format("{}-{}", service.name(), ending);
  return fmt::format("{}-{}-{}", service.stack(), key, ending);
}

}  // namespace

std::string ContainerName(const pb::Task& task) {
  const model::Workload service = model::Of(task);
  return ContainerNameOf(service, service.IsOneOff()
                                      ? "run-" + task.id().substr(0, 12)
                                      : std::to_string(model::NumberInCompose(task)));
}

std::string ContainerName(const pb::ServiceSpec& service, std::uint64_t number) {
  return ContainerNameOf(model::Of(service), std::to_string(number));
}

void PrintProgress(Invocation& run, std::string_view kind, std::string_view name,
                   std::string_view status) {
  const bool is_quiet = run.flags.Given("progress") && run.flags.String("progress") == "quiet";
  if (is_quiet) return;
  run.err += fmt::format(" {} {} {} \n", kind, Escaped(name), Escaped(status));
  run.Flush();
}

}  // namespace swarm::ctl
