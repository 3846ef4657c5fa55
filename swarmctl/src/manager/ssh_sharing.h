// Shares one ssh connection to a machine between commands, by OpenSSH's ControlMaster.
#pragma once

#include <string>
#include <vector>

namespace swarm::ctl {

struct SshAddress;

// The user's own ControlMaster, ControlPath and ControlPersist apply. This class supplies only the
// options that the user has not set. Threading: [blocking].
class SshSharing {
 public:
  // Reads ssh's configuration for the address. It does not log in.
  explicit SshSharing(const SshAddress& address);

  // Returns the options with which ssh uses the shared connection, or becomes its master.
  const std::vector<std::string>& Options() const { return options_; }
  // Returns whether the connection outlives the ssh process that logged in.
  bool Persists() const { return persists_; }
  // Makes the next ssh log in again. Sessions on the current connection continue.
  void Detach() const;

  // Returns the path of a local socket that is forwarded to the address's target while the
  // connection lasts. Returns "" unless the connection persists.
  std::string ForwardedPath() const;
  // Makes the connection listen on ForwardedPath, unless it already does. Returns false on failure.
  bool Forward() const;
  // Cancels a forwarding, "SOCKET:TARGET", that an ssh process has left in the connection.
  void Cancel(const std::string& forwarding) const;

 private:
  void ChooseOptions(const std::string& configuration);
  // Sends a request to the shared connection. Returns whether it has succeeded.
  bool Control(const std::vector<std::string>& request) const;

  std::vector<std::string> machine_;  // the ssh arguments that name the machine
  std::string target_;
  std::string
      socket_prefix_;  // the path prefix of this machine's sockets; empty without a safe folder
  std::vector<std::string> options_;
  std::string control_path_;  // empty if the connection is not shared
  bool persists_ = false;
};

}  // namespace swarm::ctl
