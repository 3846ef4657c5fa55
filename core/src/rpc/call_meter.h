// Counts the calls of one method and how long they take, under the names that servers of gRPC give
// these numbers everywhere.
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <mutex>

#include "rpc/method_table.h"
#include "swarm/metrics.h"
#include "swarm/rpc.h"
#include "swarm/runtime.h"

namespace swarm::rpc {

// Threading: [any]. Outlives the calls. Numbers appear with the first call that they count.
class CallMeter {
 public:
  // `method` and the others outlive the meter.
  CallMeter(Metrics& metrics, const Clock& clock, const Method& method)
      : metrics_(metrics), clock_(clock), method_(method) {}

  // What stands in for the reply or the stream of a call that begins now.
  UnaryReply Watch(UnaryReply reply);
  ServerStreamPtr Watch(ServerStreamPtr stream);

 private:
  static constexpr std::size_t kCodes = static_cast<std::size_t>(Code::kUnauthenticated) + 1;
  class Running;
  class WatchedStream;

  MetricName Name(const char* name, const char* help) const;
  void Begin();
  void End(Code code, SteadyTime begun);

  Metrics& metrics_;
  const Clock& clock_;
  const Method& method_;
  std::once_flag first_;
  std::shared_ptr<Counter> started_;
  std::shared_ptr<Histogram> times_;
  struct Outcome {
    std::once_flag first;
    std::shared_ptr<Counter> count;
  };
  std::array<Outcome, kCodes> outcomes_;
};

}  // namespace swarm::rpc
