#include "decision.h"

#include <algorithm>
#include <cmath>

namespace swarm::autoscaler {
namespace {

constexpr double kMaxRecommendation = 1e9;

Status NoSamplesError(const Metric& metric) {
  if (metric.reported) {
    return {
        Code::kNotFound,
        metric.label +
            ": no running task of the service is measured yet; `swarmctl stats` shows which are"};
  }
  // The autoscaler has generated this query, so the message does not mention it to the user.
  if (metric.by_task) {
    return {
        Code::kNotFound,
        metric.label +
            ": Prometheus has no recent samples of the service's tasks; run cAdvisor on each node, "
            "and let Prometheus scrape it, or give the autoscaler the setting usage_from: nodes"};
  }
  return {
      Code::kNotFound,
      metric.label + ": Prometheus has no recent samples; check that the query finds something"};
}

Result<double> SingleSample(const Metric& metric, const Answer& answer) {
  if (answer.samples.empty()) return NoSamplesError(metric);
  if (answer.samples.size() == 1) return answer.samples[0].value;
  return Status(Code::kInvalidArgument, metric.label + ": the query gives " +
                                            std::to_string(answer.samples.size()) +
                                            " numbers instead of one; put it into sum()");
}

}  // namespace

Result<Recommendation> RecommendationOf(const Metric& metric, const Answer& answer,
                                        const ServiceState& present, double tolerance) {
  Recommendation out;
  double load = 0;
  if (metric.by_task) {
    std::size_t known = 0;
    for (const Sample& sample : answer.samples) {
      // The samples of stopped tasks stay in Prometheus for a while.
      if (!present.running.contains(sample.task_id)) continue;
      load += sample.value;
      ++known;
    }
    if (known == 0) return NoSamplesError(metric);
    out.complete = present.measured && known == present.running.size() && known >= present.replicas;
  } else {
    SWARM_ASSIGN_OR_RETURN(load, SingleSample(metric, answer));
  }
  // NaN means that there is no data: Prometheus yields it for a missing series.
  if (std::isnan(load)) return NoSamplesError(metric);
  if (!std::isfinite(load) || load < 0) {
    return Status(Code::kInvalidArgument, metric.label + ": the query's result is " +
                                              std::to_string(load) +
                                              "; it must be a number that is not negative");
  }
  const double needed = load / metric.target;
  const auto replicas = static_cast<double>(present.replicas);
  const bool close = std::abs(needed - replicas) <= tolerance * replicas;
  out.replicas = close
                     ? present.replicas
                     : static_cast<std::uint64_t>(std::ceil(std::min(needed, kMaxRecommendation)));
  return out;
}

std::uint64_t RecommendationHistory::Decide(const Scaling& scaling, const ServiceState& present,
                                            const Recommendation& recommendation, SteadyTime now) {
  // If samples are missing, the service may need all its present replicas.
  const std::uint64_t counted = recommendation.complete
                                    ? recommendation.replicas
                                    : std::max(recommendation.replicas, present.replicas);
  const std::uint64_t wanted = std::clamp(counted, scaling.min, scaling.max);
  if (!since_) since_ = now;
  while (!recommendations_.empty() && recommendations_.back().second <= wanted)
    recommendations_.pop_back();
  recommendations_.emplace_back(now, wanted);
  while (recommendations_.front().first < now - scaling.cooldown) recommendations_.pop_front();

  if (wanted > present.replicas) return now >= raised_until_ ? wanted : present.replicas;
  const bool long_enough = now - *since_ >= scaling.cooldown;
  return long_enough ? std::min(recommendations_.front().second, present.replicas)
                     : present.replicas;
}

}  // namespace swarm::autoscaler
