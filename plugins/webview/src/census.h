// A copy of the parts of the manager's task counts that one request needs. The copy is made on the
// loop of task_counts::Monitor, which keeps the counts, so that the answer can be built on the web
// view's loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>

#include "task_counts/tally.h"
#include "task_counts/verdict.h"

namespace swarm::webview {

struct Census {
  struct OfService {
    task_counts::Verdict verdict;
    task_counts::CountsByState states = {};
  };
  struct OfNode {
    std::uint64_t running = 0;
    std::uint64_t waiting = 0;
  };

  // With `only_service`, only that service's health is computed.
  static Census Take(const task_counts::Tally& tally, const View& view, WallTime now,
                     const std::optional<std::string>& only_service = {});

  // Keyed by service ID and by node ID.
  std::unordered_map<std::string, OfService> services;
  std::unordered_map<std::string, OfNode> nodes;
};

}  // namespace swarm::webview
