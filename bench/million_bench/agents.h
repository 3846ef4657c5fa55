// One process with many agents. Each is the real plugin with a simulated executor, and has its own
// key, certificate and TLS connection. None keeps a task log: real nodes have a disk each.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>

#include "swarm/status.h"

namespace swarm::bench {

// The images of the large services, before and after their update.
inline constexpr std::array<std::string_view, 2> kImages = {"large:1", "large:2"};
// An engine label of every agent.
inline constexpr const char* kFateLabel = "fate";
// The process finds its AgentCounters in this descriptor.
inline constexpr int kCountersDescriptor = 3;

// Shared with the benchmark's main process, which so follows the agents without asking the manager.
struct AgentCounters {
  std::atomic<std::int64_t> in_session;
  std::atomic<std::int64_t> sessions_opened;
  std::array<std::atomic<std::int64_t>, kImages.size()> tasks_received;

  // The memory stays until the process ends.
  static Result<AgentCounters*> Map(int descriptor);
};

struct AgentGroup {
  std::string address;  // of the manager
  std::string token;
  std::string roots_pem;
  std::string fate;
  std::int64_t count = 0;
};

// Returns only if an agent cannot join. Otherwise they run until the process is killed.
Status RunAgents(const AgentGroup& group);

}  // namespace swarm::bench
