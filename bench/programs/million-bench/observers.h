// Observers that run during a phase, each on its own thread. One watches the nodes, and the other
// measures how long a new service with one task takes to run.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "../../support/calls.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::bench {

// Records which nodes the manager has ever marked DOWN. Threading: [blocking].
class NodeWatch {
 public:
  struct Down {
    std::set<std::string> lost;   // killed by the benchmark
    std::set<std::string> alive;  // marked DOWN although their agents were running
  };

  ~NodeWatch() { End(); }
  // Call it after each start of the manager.
  Status Begin(Channel& control);
  void End();
  // From now on, nodes whose kGroupLabel is kLost are expected to be DOWN.
  void ExpectLoss() { loss_expected_ = true; }
  // Returns an error if the watch has ended by itself, and so may have missed nodes.
  Result<Down> down() const;

 private:
  Status ReadMessage();
  void RecordIfDown(const pb::Node& node);

  std::shared_ptr<ClientStream> stream_;
  std::thread reader_;
  std::atomic<bool> loss_expected_ = false;
  mutable std::mutex mutex_;  // guards the rest
  Down down_;
  Status end_status_;
};

// Runs one small service after the other, with a second between them.
class SmallServices {
 public:
  SmallServices(std::shared_ptr<Channel> control, std::int64_t limit);
  // Waits for the current service. Returns the seconds that each service took, in ascending order.
  Result<std::vector<double>> End();

 private:
  std::vector<double> seconds_;
  Status status_;
  std::jthread thread_;
};

}  // namespace swarm::bench
