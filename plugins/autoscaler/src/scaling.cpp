#include "scaling.h"

#include <chrono>
#include <cmath>
#include <limits>
#include <utility>

#include "automation/labels.h"
#include "base/units.h"
#include "numbers.h"
#include "prometheus.h"

namespace swarm::autoscaler {
namespace {

constexpr std::uint64_t kMostReplicas = 100'000;
constexpr Duration kLongestCooldown = std::chrono::hours(24);
constexpr double kNanos = 1e9;

std::optional<double> Positive(std::string_view text) {
  const std::optional<double> value = ReadNumber(text);
  return value && std::isfinite(*value) && *value > 0 ? value : std::nullopt;
}

// Parses a percentage of `whole`, such as "70%". Returns nullopt if `whole` is 0.
std::optional<double> Share(std::string_view text, double whole) {
  if (!text.ends_with('%')) return std::nullopt;
  const auto percent = Positive(text.substr(0, text.size() - 1));
  const double share = percent.value_or(0) / 100 * whole;
  // Refuse 0, because the load is divided by the result. A tiny percentage can round to 0.
  return share > 0 ? std::optional(share) : std::nullopt;
}

// "400MB" is refused, because it is ambiguous: Docker reads MB as 2^20 bytes, but Prometheus users
// as 10^6.
std::optional<double> Bytes(std::string_view text) {
  if (!text.ends_with("iB")) return Positive(text);
  const std::int64_t bytes = base::ParseSize(text, base::SizeSyntax::kConfig).value_or(0);
  return bytes > 0 ? std::optional(static_cast<double>(bytes)) : std::nullopt;
}

std::string Quoted(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    out += c == '\n' ? ' ' : c;
  }
  return out + '"';
}

// Returns cAdvisor's series of a service's containers.
std::string Series(const char* name, const pb::ServiceSpec& spec, const Defaults& defaults) {
  std::string out = std::string(name) + "{container_label_com_docker_swarm_service_name=" +
                    Quoted(spec.annotations().name());
  if (!defaults.selector.empty()) out += "," + defaults.selector;
  return out + "}[" +
         std::to_string(std::chrono::ceil<std::chrono::seconds>(defaults.window).count()) + "s]";
}

std::string ByTask(const std::string& expression) {
  return "sum by (" + std::string(kTaskLabel) + ") (" + expression + ")";
}

class Reader {
 public:
  Reader(const pb::ServiceSpec& spec, const Defaults& defaults)
      : spec_(spec), defaults_(defaults), labels_(spec, kPrefix) {}

  Result<std::optional<Scaling>> Read() {
    if (!labels_.any()) return std::optional<Scaling>();
    ReadRange();
    ReadCpu();
    ReadMemory();
    ReadQuery();
    scaling_.cooldown = labels_.Time("cooldown", kLongestCooldown).value_or(defaults_.cooldown);
    SWARM_RETURN_IF_ERROR(labels_.Finish());
    SWARM_RETURN_IF_ERROR(CheckCombination());
    return std::optional<Scaling>(std::move(scaling_));
  }

 private:
  Status Wrong(const std::string& why) const {
    return {Code::kInvalidArgument, "service " + spec_.annotations().name() + " " + why};
  }

  void ReadRange() {
    const auto min = labels_.Count("min", 0, kMostReplicas);
    const auto max = labels_.Count("max", 1, kMostReplicas);
    has_range_ = min && max;
    scaling_.min = min.value_or(1);
    scaling_.max = max.value_or(1);
  }

  void ReadCpu() {
    const auto text = labels_.Text("cpu");
    if (!text) return;
    const auto& resources = spec_.task().resources();
    const std::int64_t nanos = resources.limits().nano_cpus() > 0
                                   ? resources.limits().nano_cpus()
                                   : resources.reservations().nano_cpus();
    const auto target =
        text->ends_with('%') ? Share(*text, static_cast<double>(nanos) / kNanos) : Positive(*text);
    if (!target) {
      labels_.Refuse("cpu",
                     "use a number of CPUs for each task, such as 0.5, or a percentage of the "
                     "service's CPU limit or reservation, such as 70%");
      return;
    }
    AddByTask("cpu", Resource::kCpu,
              "rate(" + Series("container_cpu_usage_seconds_total", spec_, defaults_) + ")",
              *target);
  }

  void ReadMemory() {
    const auto text = labels_.Text("memory");
    if (!text) return;
    const auto& resources = spec_.task().resources();
    const std::int64_t bytes = resources.limits().memory_bytes() > 0
                                   ? resources.limits().memory_bytes()
                                   : resources.reservations().memory_bytes();
    const auto target =
        text->ends_with('%') ? Share(*text, static_cast<double>(bytes)) : Bytes(*text);
    if (!target) {
      labels_.Refuse("memory",
                     "use the memory of each task, such as 400MiB, or a percentage of the "
                     "service's memory limit or reservation, such as 80%");
      return;
    }
    AddByTask(
        "memory", Resource::kMemory,
        "avg_over_time(" + Series("container_memory_working_set_bytes", spec_, defaults_) + ")",
        *target);
  }

  void ReadQuery() {
    const auto query = labels_.Text("query");
    const auto target = labels_.Number("target");
    has_query_ = query.has_value();
    query_incomplete_ = has_query_ != target.has_value();
    if (query && target) {
      scaling_.metrics.push_back({labels_.NameOf("query"), *query, *target, false});
    }
  }

  void AddByTask(std::string_view name, Resource resource, const std::string& expression,
                 double target) {
    scaling_.metrics.push_back({labels_.NameOf(name), ByTask(expression), target, true, resource});
  }

  Status CheckCombination() const {
    if (!spec_.has_replicated()) return Wrong("cannot be scaled, because it is not replicated");
    if (!has_range_) {
      return Wrong("needs the labels swarm.autoscale.min and swarm.autoscale.max to be scaled");
    }
    if (scaling_.min > scaling_.max) {
      return Wrong("has a higher swarm.autoscale.min than swarm.autoscale.max");
    }
    if (query_incomplete_) {
      return Wrong("needs both swarm.autoscale.query and swarm.autoscale.target, or neither");
    }
    if (scaling_.metrics.empty()) {
      return Wrong(
          "needs one of the labels swarm.autoscale.cpu, swarm.autoscale.memory and "
          "swarm.autoscale.query to be scaled");
    }
    if (scaling_.min == 0 && !has_query_) {
      return Wrong(
          "has the label swarm.autoscale.min with 0; without a swarm.autoscale.query nothing "
          "could tell when it is needed again, so use 1");
    }
    return Status::Ok();
  }

  const pb::ServiceSpec& spec_;
  const Defaults& defaults_;
  automation::Labels labels_;
  Scaling scaling_;
  bool has_range_ = false;
  bool has_query_ = false;
  bool query_incomplete_ = false;
};

}  // namespace

Result<std::optional<Scaling>> ReadScaling(const pb::ServiceSpec& spec, const Defaults& defaults) {
  return Reader(spec, defaults).Read();
}

}  // namespace swarm::autoscaler
