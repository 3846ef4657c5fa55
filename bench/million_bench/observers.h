// What goes on beside a phase, each on a thread of its own: a watch of the nodes, and small
// services.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "../support/calls.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::bench {

// Which nodes a manager has ever taken for DOWN. Threading: [blocking].
class NodeWatch {
 public:
  struct Down {
    std::set<std::string> lost;
    std::set<std::string> alive;
  };

  ~NodeWatch() { End(); }
  // Once for each start of the manager.
  Status Begin(Channel& control);
  void End();
  // From now on, nodes with the fate kLost are rightly DOWN.
  void ExpectLoss() { losing_ = true; }
  // An error if the watch has ended by itself, and so may have missed some.
  Result<Down> down() const;

 private:
  Status ReadMessage();
  void Note(const pb::Node& node);

  std::shared_ptr<ClientStream> stream_;
  std::thread reader_;
  std::atomic<bool> losing_ = false;
  mutable std::mutex mutex_;  // guards the rest
  Down down_;
  Status ended_;
};

// Runs one small service after the other, with a second between them.
class SmallServices {
 public:
  SmallServices(std::shared_ptr<Channel> control, std::int64_t limit);
  // Waits for the one that is under way. Returns the seconds of each, in ascending order.
  Result<std::vector<double>> End();

 private:
  std::vector<double> seconds_;
  Status status_;
  std::jthread thread_;
};

}  // namespace swarm::bench
