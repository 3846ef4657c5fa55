// The members of a test's cluster: real swarmd processes and real Docker Engines.
#pragma once

#include <signal.h>

#include <map>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <utility>
#include <vector>

#include "support/process.h"

namespace swarm::test {

class DockerEngine;  // support/docker_engine.h

// A command line, or a part of one.
using Words = std::vector<std::string>;
Words operator+(Words first, const Words& second);

// The flag of `service create` that makes its command run as a process of the machine.
inline constexpr const char* kAsProcess = "--label=swarm.executor=process";

// Fails the test unless the program has exited with 0, and returns its output.
std::string Good(const Finished& finished);
// Runs a script with `sh -c` after the command prefix `place`, such as Member::OnItsHost(). The
// script must succeed. Returns its output.
std::string Shell(const Words& place, const std::string& script);

// Runs swarmctl against a control socket.
Finished Swarmctl(const std::string& socket, const Words& arguments);

struct HttpAnswer {
  int status = 0;  // 0 if there was no answer
  std::string body;
};

// The operations that swarmd and a Docker Engine have in common.
class Member {
 public:
  virtual ~Member() = default;

  const std::string& name() const { return name_; }
  // The address at which other nodes reach this member, as host:port.
  const std::string& address() const { return address_; }
  // The socket of the control API, and that of Docker's API.
  virtual std::string socket() const = 0;
  virtual std::string docker_socket() const = 0;
  virtual std::string state() const = 0;
  virtual std::string log() const = 0;
  virtual bool running() = 0;
  virtual std::string NodeId() = 0;
  // Returns a command prefix that runs a command on the member's host.
  virtual Words OnItsHost() const = 0;

  // These create a cluster or join one. Both start the member if it is not running, and return
  // whether it has entered the cluster.
  virtual bool CreateCluster() = 0;
  virtual bool Join(const std::string& address, const std::string& token) = 0;
  // Starts the member with its existing state, and returns whether it is ready.
  virtual bool Start() = 0;
  // Stops the member cleanly, and returns whether that worked.
  virtual bool Stop() = 0;
  virtual void Kill() = 0;

  // The command line of swarmctl, before its arguments. The first word is the program.
  Words CtlLine() const;
  // Replaces swarmctl by this program, which must find the member by itself. "" restores swarmctl.
  void UseCtl(std::string program) { ctl_program_ = std::move(program); }
  // Runs swarmctl against this member.
  Finished Ctl(const Words& arguments) const;
  // Like Ctl, for a command that must succeed. Returns its output.
  std::string GoodCtl(const Words& arguments) const;
  // Runs swarmctl with `--format json`. If there was no answer, the result is_discarded().
  nlohmann::json Json(const Words& arguments) const;
  // Runs the stock docker client against this member.
  virtual Finished Docker(const Words& arguments) = 0;
  std::string GoodDocker(const Words& arguments);
  // Sends one request to Docker's API with curl. A body is sent as JSON.
  HttpAnswer Api(const std::string& method, const std::string& path,
                 const std::string& body = "") const;

 protected:
  std::string name_;
  std::string address_;
  Words ctl_flags_;  // come before the arguments of each swarmctl
  std::string ctl_program_;
};

// A swarmd in a folder of its own. A test of a single node needs no TestCluster.
//
// Its YAML file has `version: 3`, as an installed one does. The built-in plugins differ only where
// they would reach beyond the node, and only in sections that the test's YAML leaves out. The
// executor is `process`, because `auto` looks for the machine's engine. A node without a host of
// its own has no overlay networks, and its web view has a free port.
class TestNode : public Member {
 public:
  // Nothing runs until Start. The state is in `state` if that is given.
  explicit TestNode(std::string state = "");
  // If the node still runs, this removes its services, waits for their tasks, and stops it.
  ~TestNode() override;

  // These settings apply from the next start on. Without ListenOn, no other node can find this
  // node.
  void ListenOn(std::string address) { address_ = std::move(address); }
  void RunThrough(Words prefix) { prefix_ = std::move(prefix); }
  void Configure(std::string yaml) { config_ = std::move(yaml); }
  // Without the key `version`, swarmd creates a cluster by itself at its first start.
  void OmitVersion() { omits_version_ = true; }

  // Starts swarmd with these further flags, and returns whether it has become ready. If the node
  // runs for the first time and waits for a cluster, this runs `swarmctl init`. Otherwise a node
  // that waits for a cluster, or to be unlocked, is not ready but goes on running.
  bool Start(const Words& flags);
  bool Start() override { return Start({}); }
  // Like Start, with the text of a YAML file, which applies to this start only.
  bool StartWithConfig(const std::string& yaml);
  // Like Start, but never runs `swarmctl init`. Returns whether the node runs, ready or waiting.
  bool Launch(const Words& flags = {});
  // These use `swarmctl init` and `swarmctl join`.
  bool CreateCluster() override;
  bool Join(const std::string& address, const std::string& token) override;
  // Starts the node with the flags with which it entered its cluster, as a systemd unit would.
  bool StartAsEntered() { return Start(entry_flags_); }
  bool Stop() override;
  void Kill() override;

  bool started() const { return process_ != nullptr; }
  bool running() override { return started() && process_->running(); }
  // Requires that the node was started.
  Process& process() { return *process_; }

  Finished Docker(const Words& arguments) override;
  // The variables that point Docker's clients at this node.
  std::map<std::string, std::string> DockerEnvironment() const;
  // Works only for a manager that belongs to a TestCluster.
  std::string NodeId() override;
  // Counts the rows of `task ls` whose observed state is `state`.
  int TasksIn(const std::string& state) const;

  Words OnItsHost() const override { return host_; }
  // The address of its host, without a port.
  std::string ip() const { return address_.substr(0, address_.rfind(':')); }
  // Only for a node with NodeOptions::engine or Host::kOwn.
  DockerEngine& engine() { return *engine_; }

  std::string socket() const override { return folder_ / "swarmd.sock"; }
  std::string docker_socket() const override { return folder_ / "swarmd-docker.sock"; }
  std::string state() const override { return state_.empty() ? folder_ / "state" : state_; }
  std::string log() const override { return ReadText(log_path()); }
  std::string log_path() const { return folder_ / "swarmd.log"; }
  const TemporaryFolder& folder() const { return folder_; }

 private:
  friend class TestCluster;
  enum class Outcome { kReady, kOutside, kNotReady };

  std::string Complete(std::string yaml) const;
  Outcome Run(const std::string& yaml, const Words& flags);
  bool StartAndInit(const std::string& yaml, const Words& flags);
  void End();

  TemporaryFolder folder_;
  const std::string state_;
  std::string config_;  // the text that Configure was given
  Words host_;
  Words prefix_;
  Words entry_flags_;
  bool omits_version_ = false;
  bool has_run_ = false;
  DockerEngine* engine_ = nullptr;
  std::unique_ptr<Process> process_;
};

// A stock Docker Engine as a member of the swarm. TestCluster::AddEngine makes one.
class TestEngine final : public Member {
 public:
  TestEngine(std::string name, DockerEngine& engine);

  bool CreateCluster() override;
  bool Join(const std::string& address, const std::string& token) override;
  // Returns once the engine answers. Its manager takes a little longer.
  bool Start() override;
  bool Stop() override;
  void Kill() override;
  bool running() override;

  Finished Docker(const Words& arguments) override;
  std::string NodeId() override { return Info("{{.Swarm.NodeID}}"); }
  // Returns the first line of `docker info --format FORMAT`.
  std::string Info(const std::string& format);

  Words OnItsHost() const override;
  DockerEngine& engine() { return engine_; }
  std::string socket() const override;
  std::string docker_socket() const override;
  std::string state() const override;
  std::string log() const override;

 private:
  DockerEngine& engine_;
  Words flags_{"-D"};  // for the first start only, because the engine remembers them
};

}  // namespace swarm::test
