// Reads the autoscaling settings from a service's labels.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "swarm/runtime.h"
#include "swarm/status.h"
#include "swarmkit/v1/specs.pb.h"

namespace swarm::autoscaler {

namespace pb = ::docker::swarmkit::v1;

enum class Resource : unsigned char { kNone, kCpu, kMemory };

// A number that grows with the load. The service needs number / target replicas.
struct Metric {
  std::string label;  // the label that configures this metric
  std::string query;
  double target = 1;
  bool by_task = false;                 // the query yields one number per task; the sum counts
  Resource resource = Resource::kNone;  // kNone if the user has written the query
  bool reported = false;                // read from the nodes' reports instead of Prometheus
};

struct Scaling {
  std::uint64_t min = 1;
  std::uint64_t max = 1;
  Duration cooldown{};
  std::vector<Metric> metrics;  // the metric that needs the most replicas decides
};

// The values that apply where the labels say nothing.
struct Defaults {
  Duration cooldown{};
  Duration window{};  // the period over which usage is measured
  // Additional Prometheus label matchers for cAdvisor's series, such as `cluster="a"`.
  std::string selector;
};

// Returns nullopt if the service is not autoscaled, and an error if its labels are invalid.
Result<std::optional<Scaling>> ReadScaling(const pb::ServiceSpec& spec, const Defaults& defaults);

}  // namespace swarm::autoscaler
