// How many tasks services and nodes have, and in which states. Counts what changes, so that showing
// a page needs no look at all tasks.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>

#include "swarm/store.h"

namespace swarm::webview {

// Of the tasks that are to run, or to complete as jobs do.
struct Share {
  std::size_t running = 0;
  std::size_t waiting = 0;  // on their way there
};

class Tally {
 public:
  // Forgets what it had.
  void Begin(const View& view);
  void Apply(const Commit& commit);

  Share OfService(const std::string& id) const { return Find(services_, id); }
  Share OfNode(const std::string& id) const { return Find(nodes_, id); }
  // Tasks by state; states without tasks are left out.
  const std::map<pb::TaskState, std::size_t>& states() const { return states_; }

 private:
  using Shares = std::unordered_map<std::string, Share>;
  static Share Find(const Shares& shares, const std::string& id);
  static void Count(Shares& shares, const std::string& id, std::size_t Share::*what, bool add);
  void Count(const Task& task, bool add);

  Shares services_;
  Shares nodes_;
  std::map<pb::TaskState, std::size_t> states_;
};

}  // namespace swarm::webview
