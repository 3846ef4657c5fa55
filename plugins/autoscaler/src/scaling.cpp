#include "scaling.h"

#include <fmt/core.h>

#include <chrono>
#include <cmath>
#include <string_view>
#include <utility>

#include "base/units.h"
#include "model/option_check.h"
#include "numbers.h"
#include "prometheus.h"

namespace swarm::autoscaler {
namespace {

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

class Reader {
 public:
  Reader(const pb::ServiceSpec& spec, const Defaults& defaults)
      : service_(model::Of(spec)), defaults_(defaults), check_(service_, "autoscaler") {}

  Result<std::optional<Scaling>> Read() {
    if (!check_.any()) return std::optional<Scaling>();
    scaling_.min = service_.Value(option::kAutoscaleMin);
    scaling_.max = service_.Value(option::kAutoscaleMax);
    scaling_.cooldown = service_.Get(option::kAutoscaleCooldown).value_or(defaults_.cooldown);
    ReadCpu();
    ReadMemory();
    if (const auto query = service_.Get(option::kAutoscaleQuery)) {
      scaling_.metrics.push_back({fmt::format("label {}", option::kAutoscaleQuery.key),
                                  std::string(*query), service_.Value(option::kAutoscaleTarget)});
    }
    SWARM_RETURN_IF_ERROR(check_.Finish());
    SWARM_RETURN_IF_ERROR(CheckCombination());
    return std::optional<Scaling>(std::move(scaling_));
  }

 private:
  Status Wrong(std::string_view why) const {
    return {Code::kInvalidArgument, fmt::format("service {} {}", service_.name(), why)};
  }

  // Returns the limit of a resource, or else its reservation.
  double AmountOf(std::int64_t (pb::Resources::*amount)() const) const {
    const auto& resources = service_.task().resources();
    const std::int64_t limit = (resources.limits().*amount)();
    return static_cast<double>(limit > 0 ? limit : (resources.reservations().*amount)());
  }

  void ReadCpu() {
    const auto text = service_.Get(option::kAutoscaleCpu);
    if (!text) return;
    const auto target = text->ends_with('%')
                            ? Share(*text, AmountOf(&pb::Resources::nano_cpus) / kNanos)
                            : Positive(*text);
    if (!target) {
      return check_.Refuse(
          option::kAutoscaleCpu,
          "use a number of CPUs for each task, such as 0.5, or a percentage of the "
          "service's CPU limit or reservation, such as 70%");
    }
    scaling_.metrics.push_back({fmt::format("label {}", option::kAutoscaleCpu.key),
                                QueryByTask("rate", "container_cpu_usage_seconds_total"), *target,
                                true, Resource::kCpu});
  }

  void ReadMemory() {
    const auto text = service_.Get(option::kAutoscaleMemory);
    if (!text) return;
    const auto target =
        text->ends_with('%') ? Share(*text, AmountOf(&pb::Resources::memory_bytes)) : Bytes(*text);
    if (!target) {
      return check_.Refuse(option::kAutoscaleMemory,
                           "use the memory of each task, such as 400MiB, or a percentage of the "
                           "service's memory limit or reservation, such as 80%");
    }
    scaling_.metrics.push_back({fmt::format("label {}", option::kAutoscaleMemory.key),
                                QueryByTask("avg_over_time", "container_memory_working_set_bytes"),
                                *target, true, Resource::kMemory});
  }

  // Returns a query that applies `function` to one of cAdvisor's series of the service's
  // containers.
  std::string QueryByTask(std::string_view function, std::string_view series) const {
    std::string selector =
        "container_label_com_docker_swarm_service_name=" + Quoted(service_.name());
    if (!defaults_.selector.empty()) selector += "," + defaults_.selector;
    return fmt::format("sum by ({}) ({}({}{{{}}}[{}s]))", kTaskLabel, function, series, selector,
                       std::chrono::ceil<std::chrono::seconds>(defaults_.window).count());
  }

  Status CheckCombination() const {
    if (!service_.spec().has_replicated())
      return Wrong("cannot be scaled, because it is not replicated");
    if (!service_.Has(option::kAutoscaleMin) || !service_.Has(option::kAutoscaleMax)) {
      return Wrong("needs the labels swarm.autoscale.min and swarm.autoscale.max to be scaled");
    }
    if (scaling_.min > scaling_.max) {
      return Wrong("has a higher swarm.autoscale.min than swarm.autoscale.max");
    }
    const bool has_query = service_.Has(option::kAutoscaleQuery);
    if (has_query != service_.Has(option::kAutoscaleTarget)) {
      return Wrong("needs both swarm.autoscale.query and swarm.autoscale.target, or neither");
    }
    if (scaling_.metrics.empty()) {
      return Wrong(
          "needs one of the labels swarm.autoscale.cpu, swarm.autoscale.memory and "
          "swarm.autoscale.query to be scaled");
    }
    if (scaling_.min == 0 && !has_query) {
      return Wrong(
          "has the label swarm.autoscale.min with 0; without a swarm.autoscale.query nothing "
          "could tell when it is needed again, so use 1");
    }
    return Status::Ok();
  }

  const model::Service service_;
  const Defaults& defaults_;
  model::OptionCheck check_;
  Scaling scaling_;
};

}  // namespace

Result<std::optional<Scaling>> ReadScaling(const pb::ServiceSpec& spec, const Defaults& defaults) {
  return Reader(spec, defaults).Read();
}

}  // namespace swarm::autoscaler
