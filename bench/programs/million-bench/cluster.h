// The processes of one run: a manager, and groups of agents.
// Threading: one thread, except for the channel.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "../../support/calls.h"
#include "agents.h"
#include "swarm/network.h"

namespace swarm::bench {

using Steady = std::chrono::steady_clock;

inline double SecondsSince(Steady::time_point start) {
  return std::chrono::duration<double>(Steady::now() - start).count();
}

// Calls `done` every `pause` until it returns true. After `limit` seconds, returns an error that
// names `what`.
Status Await(const std::string& what, std::int64_t limit, Duration pause,
             const std::function<Result<bool>()>& done);

// The value of kGroupLabel for the agents that LoseAgents kills.
inline constexpr const char* kLost = "lost";

class Cluster {
 public:
  // `build` has bin/swarmd and bin/swarmctl. `folder` is new, and is removed at the end. `limit` is
  // the timeout of each wait, in seconds.
  Cluster(std::string build, std::string folder, std::int64_t limit);
  ~Cluster();
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  // Returns once the manager answers.
  Status StartManager();
  void KillManager();
  // Returns without waiting for the agents to join.
  Status StartAgents(std::int64_t count, const std::string& group_label);
  void LoseAgents();
  // Runs swarmctl, and returns how many seconds it took.
  Result<double> Swarmctl(const std::vector<std::string>& arguments) const;
  // Returns an error if a process has exited by itself.
  Status CheckProcesses() const;

  // Each start of the manager creates a new channel.
  const std::shared_ptr<Channel>& control() const { return control_; }
  pid_t manager() const { return manager_; }
  std::string log_path() const { return folder_ + "/log"; }
  // These two return CPU time, including that of killed processes.
  double ManagerCpuSeconds() const;
  double AgentCpuSeconds() const;
  // These return sums over the living agents.
  std::int64_t InSession() const;
  std::int64_t SessionsOpened() const;
  std::int64_t TasksReceived(std::size_t image) const;

 private:
  struct Group {
    pid_t pid;
    std::string group_label;
    const AgentCounters* counters;
  };

  std::string socket() const { return folder_ + "/swarmd.sock"; }

  const std::string build_;
  const std::string folder_;
  const std::int64_t timeout_seconds_;
  const std::unique_ptr<Network> network_;
  std::shared_ptr<Channel> control_;
  pid_t manager_ = -1;
  std::vector<Group> groups_;
  double killed_manager_seconds_ = 0;
  double killed_agent_seconds_ = 0;
  std::string token_;
  std::string roots_pem_;
};

}  // namespace swarm::bench
