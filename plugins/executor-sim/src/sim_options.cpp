#include "sim_options.h"

#include <charconv>
#include <utility>

#include "base/units.h"

namespace swarm::executor_sim {
namespace {

constexpr std::string_view kPrefix = "sim.";

Result<Duration> ParseDuration(std::string_view text) {
  if (const auto value = base::ParseDuration(text, base::DurationSyntax::kConfig)) return *value;
  return Status(Code::kInvalidArgument,
                "\"" + std::string(text) + "\" is not a duration such as 250ms, 1.5s or 2h");
}

Status ReadDuration(std::string_view text, std::optional<Duration>& out) {
  SWARM_ASSIGN_OR_RETURN(out, ParseDuration(text));
  return Status::Ok();
}

Result<int> ParseInt(std::string_view text) {
  int value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) {
    return Status(Code::kInvalidArgument, "\"" + std::string(text) + "\" is not a number");
  }
  return value;
}

Status ReadCpus(std::string_view text, std::optional<double>& out) {
  double value = -1;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), value);
  if (parsed.ptr != text.data() + text.size() || !(value >= 0 && value <= 1000)) {
    return {Code::kInvalidArgument, "\"" + std::string(text) + "\" is not a number from 0 to 1000"};
  }
  out = value;
  return Status::Ok();
}

Status ReadSize(std::string_view text, std::optional<std::int64_t>& out) {
  out = base::ParseSize(text, base::SizeSyntax::kConfig);
  if (out) return Status::Ok();
  return {Code::kInvalidArgument, "\"" + std::string(text) + "\" is not a size such as 64MiB"};
}

Status Apply(std::string_view key, const std::string& value, Overrides& out) {
  if (key == "prepare-delay") return ReadDuration(value, out.prepare);
  if (key == "start-delay") return ReadDuration(value, out.start);
  if (key == "run") return ReadDuration(value, out.run);
  if (key == "stop-delay") return ReadDuration(value, out.stop);
  if (key == "unhealthy-after") return ReadDuration(value, out.unhealthy_after);
  if (key == "cpu") return ReadCpus(value, out.cpus);
  if (key == "memory") return ReadSize(value, out.memory);
  if (key == "busy-for") return ReadDuration(value, out.busy_for);
  if (key == "resolve-error") return out.resolve_error = value, Status::Ok();
  if (key == "prepare-error") return out.prepare_error = value, Status::Ok();
  if (key == "start-error") return out.start_error = value, Status::Ok();
  if (key == "stop-error") return out.stop_error = value, Status::Ok();
  if (key == "log") return out.log.text = value, Status::Ok();
  if (key == "log-error") return out.log.error = value, Status::Ok();
  if (key == "log-interval") {
    SWARM_ASSIGN_OR_RETURN(out.log.interval, ParseDuration(value));
    return Status::Ok();
  }
  if (key == "log-lines" || key == "log-stderr") {
    SWARM_ASSIGN_OR_RETURN(const int number, ParseInt(value));
    if (number < 0) return {Code::kInvalidArgument, "\"" + value + "\" is below 0"};
    (key == "log-lines" ? out.log.lines : out.log.stderr_every) = number;
    return Status::Ok();
  }
  if (key == "exit" || key == "stop-exit" || key == "prepare-retries") {
    SWARM_ASSIGN_OR_RETURN(const int number, ParseInt(value));
    if (key == "exit") out.exit_code = number;
    if (key == "stop-exit") out.stop_exit_code = number;
    if (key == "prepare-retries") out.prepare_retries = number;
    return Status::Ok();
  }
  return {Code::kInvalidArgument,
          "no such label; known are sim.prepare-delay, sim.start-delay, sim.run, sim.stop-delay, "
          "sim.unhealthy-after, sim.exit, sim.stop-exit, sim.prepare-retries, sim.resolve-error, "
          "sim.prepare-error, sim.start-error, sim.stop-error, sim.log, sim.log-lines, "
          "sim.log-interval, sim.log-stderr, sim.log-error, sim.cpu, sim.memory, sim.busy-for"};
}

}  // namespace

SimOptions OptionsFromSettings(const Settings& settings) {
  SimOptions out;
  out.hostname = settings.GetString("hostname");
  out.os = settings.GetString("os");
  out.architecture = settings.GetString("architecture");
  out.cpus = settings.GetInteger("cpus");
  out.memory_bytes = settings.GetInteger("memory");
  out.labels = settings.GetStringMap("labels");
  out.prepare = {settings.GetDuration("prepare_min"), settings.GetDuration("prepare_max")};
  out.start = {settings.GetDuration("start_min"), settings.GetDuration("start_max")};
  out.run = {settings.GetDuration("run_min"), settings.GetDuration("run_max")};
  out.stop = {settings.GetDuration("stop_min"), settings.GetDuration("stop_max")};
  out.unhealthy_after = settings.GetDuration("unhealthy_after");
  out.task_millicpus = settings.GetInteger("task_millicpus");
  out.task_memory = settings.GetInteger("task_memory");
  out.prepare_failures = settings.GetInteger("prepare_failures");
  out.start_failures = settings.GetInteger("start_failures");
  out.run_failures = settings.GetInteger("run_failures");
  out.failure_exit_code = static_cast<int>(settings.GetInteger("failure_exit_code"));
  return out;
}

Result<std::shared_ptr<const Overrides>> OverridesFromTask(const pb::Task& task) {
  std::shared_ptr<Overrides> out;
  for (const auto& [name, value] : task.spec().container().labels()) {
    if (!name.starts_with(kPrefix)) continue;
    if (!out) out = std::make_shared<Overrides>();
    const Status applied = Apply(std::string_view(name).substr(kPrefix.size()), value, *out);
    if (!applied.ok()) return applied.WithContext("label " + name);
  }
  return std::shared_ptr<const Overrides>(std::move(out));
}

}  // namespace swarm::executor_sim
