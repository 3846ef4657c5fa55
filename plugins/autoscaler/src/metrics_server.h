// Where numbers come from. Abstract, so that a test can stand in for a server.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/function.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::autoscaler {

// One number of an answer.
struct Sample {
  std::string task_id;  // empty: it belongs to no task
  double value = 0;
};

struct Answer {
  std::vector<Sample> samples;
  WallTime time;  // that the numbers are of
};

// Threading: [any].
class MetricsServer {
 public:
  using Answers = std::vector<Result<Answer>>;

  // Ends what is under way; `done` is then not called any more.
  virtual ~MetricsServer() = default;
  // Calls `done` once, on any thread, with an answer for each query in order; or with an error if
  // the server does not answer one of them. Several calls may be under way.
  virtual void Ask(std::vector<std::string> queries, Function<void(Result<Answers>)> done) = 0;
};

}  // namespace swarm::autoscaler
