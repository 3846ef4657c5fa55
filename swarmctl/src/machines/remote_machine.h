// Installs and controls swarmd on another machine, through the user's ssh and sudo.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>
#include "base/ip_address.h"
#include "cli/command.h"
#include "cli/programs.h"
#include "machines/release_files.h"
#include "manager/ssh_tunnel.h"

namespace swarm::ctl {

// The folder for uploaded files. It is in the ssh user's home, where nobody else can replace them.
inline constexpr const char* kUploadFolder = ".swarmd-upload";

struct MachineFacts {
  enum class Kind : unsigned char { kEmpty, kArchive, kPackages, kOther };

  std::string architecture;  // amd64 or arm64
  Kind kind = Kind::kEmpty;
  std::string release;           // as in ReleaseFiles
  bool runs_release = false;     // the running swarmd is the installed release
  bool stop_ends_tasks = false;  // the configuration says `on_stop: leave`
  bool has_options = false;      // whether swarmd has flags, which may override its configuration
  bool in_docker_swarm = false;
  std::string node_id;  // node_id and cluster_id are empty outside a cluster
  std::string cluster_id;
  std::string hostname;
  std::vector<base::IpAddress> addresses;
  std::string firewall;  // "ufw" or "firewalld", if one of them is active
};

struct PortProbe {
  bool closed = false;  // also false if the machine has no tool to test the port
  std::string from;     // the machine's address on that path; empty if it is unknown
};

// Threading: [blocking]. Errors name the machine.
class RemoteMachine {
 public:
  // Logs in and reads the MachineFacts, without changing anything. `password` is the last password
  // that sudo accepted on any machine. If sudo refuses it here, the user is prompted.
  static Result<RemoteMachine> Open(Invocation& run, const std::string& address,
                                    std::string* password);

  const std::string& address() const { return address_; }
  std::string host() const { return ssh_.destination.substr(ssh_.destination.rfind('@') + 1); }
  const MachineFacts& facts() const { return facts_; }
  Status ReadFacts();

  // Returns the files that fit this machine's CPU and its kind of installation (packages or
  // archive).
  Result<ReleaseFiles> FilesIn(ReleaseFolder& folder) const;
  Status Upload(const ReleaseFiles& files);
  // Uploads files from memory. `contents` is keyed by file name.
  Status Upload(const std::map<std::string, std::string>& contents);
  // Checks the machine, installs the uploaded files, and starts or restarts swarmd. The machine
  // itself unlocks a manager with `unlock_key`, even if the ssh connection is lost, because the key
  // may exist nowhere else.
  Status Install(const ReleaseFiles& files, const std::string& unlock_key = "");
  // Checks the machine, and starts the swarmd that is already installed.
  Status Start();
  // Lets the user reach the control socket without sudo, which a context requires.
  Status AllowUser();
  // Runs a function of remote.sh, and returns what it prints.
  Result<std::string> Call(const std::vector<std::string>& call) const;
  // Runs a function of remote.sh, and shows what it prints.
  Status Run(const std::vector<std::string>& call);
  // Tries a TCP connection from the machine to "HOST:PORT".
  PortProbe Probe(const std::string& address) const;

  // Say prints a line of progress, and Error builds an error. Both prefix the machine's name.
  void Say(const std::string& text) const;
  Status Error(const std::string& text) const;

 private:
  RemoteMachine(Invocation& run, std::string address, SshAddress ssh)
      : run_(&run), address_(std::move(address)), ssh_(std::move(ssh)), sharing_(ssh_) {}

  // Runs `command` on the machine, and returns its output. The user's login shell reads `command`,
  // so it must be valid in any shell.
  Result<std::string> Ssh(const std::string& command, Program program) const;
  Status BecomeRoot(std::string* password);
  std::string UnixTimeText() const;

  Invocation* run_;
  std::string address_;
  SshAddress ssh_;
  SshSharing sharing_;
  std::string user_;  // the user who logs in; empty for root
  std::string root_shell_ = "sh";
  std::string password_line_;
  MachineFacts facts_;
  // Warnings already shown. The installer and `swarmctl join` print the same warnings.
  std::set<std::string> shown_lines_;
};

}  // namespace swarm::ctl
