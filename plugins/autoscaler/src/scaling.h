// What a service's labels say about how many replicas it needs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/runtime.h"
#include "swarm/status.h"
#include "swarmkit/v1/specs.pb.h"

namespace swarm::autoscaler {

namespace pb = ::docker::swarmkit::v1;

inline constexpr std::string_view kPrefix = "swarm.autoscale";

enum class Resource : unsigned char { kNone, kCpu, kMemory };

// A number that grows with the load. The service needs number / target replicas.
struct Metric {
  std::string label;  // that asks for it
  std::string query;
  double target = 1;
  bool by_task = false;                 // one number for each task, and the sum counts
  Resource resource = Resource::kNone;  // kNone: the user has written the query
  bool reported = false;                // the nodes' reports answer in place of the query
};

struct Scaling {
  std::uint64_t min = 1;
  std::uint64_t max = 1;
  Duration cooldown{};
  std::vector<Metric> metrics;  // whichever needs most decides
};

// What labels do not say.
struct Defaults {
  Duration cooldown{};
  Duration window{};     // that usage is measured over
  std::string selector;  // more matchers for cAdvisor's series: `cluster="a"`
};

// Nothing if the service is not to be scaled. An error if its labels are wrong.
Result<std::optional<Scaling>> ReadScaling(const pb::ServiceSpec& spec, const Defaults& defaults);

}  // namespace swarm::autoscaler
