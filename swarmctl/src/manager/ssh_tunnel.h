// A tunnel to a manager on another machine, through the local ssh program.
#pragma once

#include <sys/types.h>

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <vector>
#include "base/child_process.h"
#include "base/fd.h"
#include "cli/environment.h"
#include "manager/ssh_sharing.h"
#include "swarm/status.h"

namespace swarm::ctl {

inline constexpr std::string_view kSshScheme = "ssh://";
// The local path of each tunnel begins with this.
inline constexpr std::string_view kTunnelPathPrefix = "/proc/self/fd/";

struct SshAddress {
  std::string destination;  // "[USER@]HOST"
  std::string port;         // if empty, ssh's configuration decides
  std::string target;       // on that machine: the path of a socket, or "HOST:PORT"
};

// Parses "ssh://[USER@]HOST[:PORT][/TARGET]". With a grant, the default target is the manager's TCP
// port. Otherwise it is the manager's control socket.
Result<SshAddress> ParseSshAddress(const std::string& text, bool with_grant);

// Returns the ssh command line that runs `remote` on the machine, without a terminal.
std::vector<std::string> SshCommand(const SshAddress& address,
                                    const std::vector<std::string>& options,
                                    const std::string& remote);
// Returns a hint such as "check that `ssh HOST true` works".
std::string SshHint(const SshAddress& address);

struct SshOptions {
  std::function<bool()> timed_out = [] { return false; };  // ends the wait for the login
  bool interactive = true;  // ssh may ask questions, and its messages are shown
};

// Threading: [blocking].
class SshTunnel {
 public:
  static Result<std::unique_ptr<SshTunnel>> Open(const SshAddress& address,
                                                 const SshOptions& options,
                                                 const Environment& environment);
  ~SshTunnel();

  // Returns the path of a local socket that is forwarded to the target.
  std::string path() const;
  bool HasEnded() const;

 private:
  explicit SshTunnel(const SshAddress& address) : sharing_(address) {}
  Status OpenShared(const SshAddress& address, const SshOptions& options,
                    const Environment& environment);
  Status OpenForOneCommand(const SshAddress& address, const SshOptions& options,
                           const Environment& environment);
  Status Start(const SshAddress& address, const SshOptions& options, std::vector<std::string> more);
  void Stop();
  Status AwaitLogin(const SshOptions& options, const Environment& environment) const;

  SshSharing sharing_;
  // The argument of ssh's -L, if the forwarding belongs to this tunnel alone. It is empty if later
  // commands use the socket too.
  std::string own_forwarding_;
  base::ChildProcess child_;  // ssh, or empty if an earlier command's login is reused
  base::Fd input_;            // closing this ends ssh, even if swarmctl is killed
  base::Fd output_;
  base::Fd socket_;
};

}  // namespace swarm::ctl
