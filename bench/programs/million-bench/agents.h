// Runs many agents in one process. Each is the real plugin with a simulated executor, and has its
// own key, certificate and TLS connection. The agents do not save their tasks on disk, because they
// would share one disk, unlike real nodes.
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
// An engine label of every agent. Its value says whether the benchmark will kill the agent.
inline constexpr const char* kGroupLabel = "fate";
// Each process that runs agents inherits the memory file with its AgentCounters as this file
// descriptor.
inline constexpr int kCountersDescriptor = 3;

// Counters in memory that is shared with the benchmark's main process, so that it can follow the
// agents without asking the manager.
struct AgentCounters {
  std::atomic<std::int64_t> in_session;
  std::atomic<std::int64_t> sessions_opened;
  std::array<std::atomic<std::int64_t>, kImages.size()> tasks_received;

  // Maps the shared counters. They stay mapped until the process exits.
  static Result<AgentCounters*> Map(int descriptor);
};

struct AgentGroup {
  std::string address;  // of the manager
  std::string token;
  std::string roots_pem;
  std::string group_label;  // the value of the agents' kGroupLabel
  std::int64_t count = 0;
};

// Returns only if an agent cannot join. Otherwise the agents run until the process is killed.
Status RunAgents(const AgentGroup& group);

}  // namespace swarm::bench
