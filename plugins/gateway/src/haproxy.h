// The HAProxy process of this node. It outlives swarmd, and the next swarmd finds it by its socket.
// Threading: [blocking], one caller at a time.
#pragma once

#include <sys/types.h>

#include <string>
#include <utility>
#include <vector>

#include "base/child_process.h"
#include "base/fd.h"
#include "haproxy_config.h"
#include "listeners.h"
#include "swarm/status.h"

namespace swarm::gateway {

class StartFiles;

struct HaproxyOptions {
  std::string folder;  // an absolute path; the folder holds only the socket
  std::string program;
  std::string user;
  std::vector<std::string> addresses;  // to listen on; if empty, all addresses
};

// Returns the value to store under kHealthyUntilKey.
std::string HealthyUntil(bool healthy);

class Haproxy {
 public:
  explicit Haproxy(HaproxyOptions options) : options_(std::move(options)) {}

  bool IsRunning();
  // Starts a new process. A running process hands over its ports, and exits after its last
  // connection closes; it keeps serving if the new process fails. An error says what the operator
  // can do.
  Status Start(const WantedSites& wanted = {});
  // Sends a command to the runtime API, and returns the answer without trailing blank lines. Fails
  // with DeadlineExceeded if the process does not answer for 5 seconds.
  Result<std::string> Ask(const std::string& command) const;
  // Both stop the process and free the ports. Drain lets requests in progress finish.
  void Drain();
  void Kill();
  // Returns whether IsRunning still has to reap a process that this object started.
  bool HasChildren() const { return !children_.empty(); }
  // Returns a digest that changes with the program, its configuration and the options.
  std::string Fingerprint(const WantedSites& wanted) const;
  // Returns whether an upgrade has replaced the program or a library of the process.
  bool HasReplacedCode() const;

 private:
  base::Fd Connect() const;
  Status Spawn(const Listeners& listeners, const StartFiles& files, std::optional<UserIds> ids,
               const WantedSites& wanted, pid_t earlier);
  Status AwaitStart(base::ChildProcess child, const base::Fd& output);
  bool Signal(int signal);

  const HaproxyOptions options_;
  pid_t pid_ = 0;                             // of the process that was last seen at the socket
  std::vector<base::ChildProcess> children_;  // child processes that are not reaped yet
};

}  // namespace swarm::gateway
