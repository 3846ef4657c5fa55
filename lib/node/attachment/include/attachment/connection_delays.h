// Bridges the gap of a stop-first update. The first packet of a new TCP connection is dropped
// instead of refused, so the client's kernel sends it again and reaches the successor.
#pragma once

#include <chrono>
#include <string>

#include "swarm/export.h"
#include "swarm/function.h"

namespace swarm::attachment {

// Connections are refused again if a successor takes longer than this.
inline constexpr std::chrono::seconds kLongestGap{30};
// How long a program that has just started gets to open its ports.
inline constexpr std::chrono::seconds kTimeToListen{10};

// An optional interface of a network plugin (TaskNetworks). Threading: [any]; no call blocks, and
// `done` may run on any thread.
class SWARM_EXPORT ConnectionDelays {
 public:
  virtual ~ConnectionDelays() = default;
  // Called before Withdraw. Connections that the task no longer accepts wait for its successor on
  // this node, even after Disconnect. Does nothing if the successor is connected already.
  virtual void DelayForSuccessor(std::string task_id, std::string successor_id) noexcept = 0;
  // For `time` from now, connections to closed ports in the task's namespace wait.
  virtual void DelayAtClosedPorts(std::string task_id, std::chrono::seconds time,
                                  Function<void()> done) noexcept = 0;
};

}  // namespace swarm::attachment
