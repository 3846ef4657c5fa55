// Shares one ssh connection to a machine between commands, by OpenSSH's ControlMaster.
#pragma once

#include <string>
#include <vector>

namespace swarm::ctl {

struct SshAddress;

// The user's own ControlMaster, ControlPath and ControlPersist apply. This class supplies only
// those that the user has not set. Threading: [blocking].
class SshSharing {
 public:
  // Reads ssh's configuration for the address. It does not log in.
  explicit SshSharing(const SshAddress& address);

  // The options with which ssh uses the shared connection, or becomes that connection.
  const std::vector<std::string>& Options() const { return options_; }
  // Whether the connection outlives the ssh that has logged in.
  bool Persists() const { return persists_; }
  // The next ssh logs in anew. Sessions that use the present connection go on.
  void Detach() const;

  // The path of a socket that leads to the address's target for as long as the connection lasts.
  // Empty unless the connection persists.
  std::string ForwardedPath() const;
  // Has the connection listen at that path, unless it does already. Returns whether it listens.
  bool Forward() const;
  // Ends a forwarding, "SOCKET:TARGET", that an ssh has left in the connection.
  void Cancel(const std::string& forwarding) const;

 private:
  void ChooseOptions(const std::string& configuration);
  // Sends a request to the shared connection. Returns whether it has succeeded.
  bool Control(const std::vector<std::string>& request) const;

  std::vector<std::string> machine_;  // ssh's arguments that name it
  std::string target_;
  std::string stem_;  // of this machine's sockets; empty if there is no safe folder
  std::vector<std::string> options_;
  std::string control_path_;  // empty: the connection is not shared
  bool persists_ = false;
};

}  // namespace swarm::ctl
