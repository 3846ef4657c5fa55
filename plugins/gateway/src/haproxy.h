// The HAProxy process of this node. It outlives swarmd, and the next swarmd finds it by its socket.
// Threading: [blocking], one caller at a time.
#pragma once

#include <sys/types.h>

#include <string>
#include <utility>
#include <vector>

#include "base/fd.h"
#include "haproxy_config.h"
#include "listeners.h"
#include "swarm/status.h"

namespace swarm::gateway {

class StartFiles;

struct HaproxyOptions {
  std::string folder;  // absolute; it holds only the socket
  std::string program;
  std::string user;
  std::vector<std::string> addresses;  // at which it listens; none: all
};

// The value for kHealthyUntilKey.
std::string HealthyUntil(bool healthy);

class Haproxy {
 public:
  explicit Haproxy(HaproxyOptions options) : options_(std::move(options)) {}

  bool Runs();
  // A process that runs passes its ports to the new one, and ends after its last connection. If the
  // new one fails, it goes on. The error says what the operator can do.
  Status Start(const WantedSites& wanted = {});
  // Sends a command to the runtime API, and returns the answer without the blank lines at its end.
  // DeadlineExceeded if the process is silent for 5 seconds.
  Result<std::string> Ask(const std::string& command) const;
  // Both free the ports. After Drain, requests that are under way can still end.
  void Drain();
  void Kill();
  // Whether Runs has yet to reap a process that this one has started.
  bool HasChildren() const { return !children_.empty(); }
  // It changes with the program, its configuration and the options.
  std::string Fingerprint(const WantedSites& wanted) const;
  // Whether an upgrade has replaced the program or a library of the process.
  bool HasReplacedCode() const;

 private:
  base::Fd Connect() const;
  Status Spawn(const Listeners& listeners, const StartFiles& files, std::optional<UserIds> ids,
               const WantedSites& wanted, pid_t earlier);
  Status AwaitStart(pid_t child, const base::Fd& output);
  bool Signal(int signal);

  const HaproxyOptions options_;
  pid_t pid_ = 0;                // of the process that was last seen at the socket
  std::vector<pid_t> children_;  // that are yet to be reaped
};

}  // namespace swarm::gateway
