// Changes several services at once, each as soon as those that it must follow are ready.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/command.h"
#include "lifecycle/dependencies.h"
#include "wait/convergence.h"

namespace swarm::ctl {

// What is done to each service.
class ServiceChange {
 public:
  enum class Reach : std::uint8_t {
    kNothing,
    kDone,
    kReady,  // also healthy, or complete if it is a job
  };

  virtual ~ServiceChange() = default;
  // It is called again if it fails for lack of a leader, or because the service has changed.
  virtual Status Begin(const Observation& seen) = 0;
  // `needs_ready` says that somebody waits for kReady.
  virtual Result<Reach> Check(const Observation& seen, bool needs_ready) = 0;
  // A word such as "stopping", for the report of an interrupted command.
  virtual const char* activity() const = 0;
};

struct ChangeOrder {
  Dependencies after = {};  // only those count that are among the changed services
  bool awaits_ready = false;
  std::optional<Duration> limit = {};
};

// A service that is removed meanwhile is skipped. After an error or an interrupt, the message says
// which services are still changing, and which are untouched.
Status ChangeInOrder(Invocation& run, const std::vector<pb::Service>& services,
                     const ChangeOrder& order, ServiceChange& change);

}  // namespace swarm::ctl
