// A real Docker Engine for one test: own socket, folders, network namespace and cgroup; it can be
// stopped, killed, frozen and started again. Nothing of it outlives the test process, even when
// that is killed. Needs root.
#pragma once

#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "engine_client/reactor.h"
#include "support/guardian.h"
#include "support/process.h"
#include "swarm/runtime.h"

namespace swarm::test {

enum class EngineRelease {
  kInstalled,  // Debian's docker.io, as this machine has it
  kNewer,      // as tools/newer-engine has fetched it
};
// What a suite's engines are that it says nothing about: ctest runs some suites with each release.
EngineRelease UsualRelease();
// For clusters of several engines: the newer one in the stage newer-engine, else the installed one.
EngineRelease NewestRelease();

class DockerEngine {
 public:
  // Why there can be no engine on this machine; nothing when there can.
  static std::optional<std::string> Unavailable(EngineRelease release = UsualRelease());

  // Nothing runs until Start.
  explicit DockerEngine(EngineRelease release = UsualRelease());
  ~DockerEngine();

  // Whether it answers, within two minutes, with an image busybox:latest; `arguments` are added
  // to dockerd's, now and in later starts. log() tells more.
  bool Start(const std::vector<std::string>& arguments = {});
  // In good order: containers end, unless dockerd was started with --live-restore.
  void Stop();
  // As a crash: the containers run on.
  void Kill();
  // It neither answers nor ends (SIGSTOP), until Thaw.
  void Freeze();
  void Thaw();
  // Nothing passes between it and the test, until Join. Its unix socket goes on working.
  void Cut();
  void Join();
  bool running() { return process_ && process_->running(); }

  std::string socket() const { return folder_ + "/docker.sock"; }
  std::string address() const { return "unix://" + socket(); }
  // The engine's own address in its namespace, reachable from the test.
  const std::string& ip() const { return ip_; }
  // The test's own address on the way there, where a manager can listen for the engine.
  const std::string& outside_ip() const { return outside_ip_; }
  // To be put before a command line, so that it runs on the engine's host. The engine need not run.
  std::vector<std::string> OnItsHost() const {
    return {"nsenter", "--net=/run/netns/" + namespace_};
  }
  // Gives the engine a second interface; its address, or nothing when that fails. Before ConnectTo.
  std::string AddInterface();
  // From now on both reach each other, and whatever listens on this machine.
  bool ConnectTo(const DockerEngine& other);
  // Where dockerd keeps its run-time files, such as swarm/control.sock.
  std::string exec_root() const { return folder_ + "/exec"; }
  std::string folder() const { return folder_; }
  std::string log() const { return ReadText(folder_ + "/dockerd.log"); }

  engine::Client& client() { return *client_; }
  engine::Reactor& reactor() { return *reactor_; }
  // One call, waited for.
  engine::Reply Call(engine::Request request);
  // The engine's list of containers, those that ended too, with all these labels ("key=value").
  std::vector<nlohmann::json> Containers(const std::vector<std::string>& labels = {});
  // An image with every program of busybox, `version` in /version, and the program `serve`, which
  // runs until it is told to stop.
  bool MakeImage(const std::string& name, const std::string& version,
                 const std::string& change = "ENV PATH=/bin");
  // The client of the engine's release.
  Finished Docker(const std::vector<std::string>& arguments);
  // The same client, for a server elsewhere: "unix://..." in the folder for temporary files.
  Finished DockerAt(const std::string& address, const std::vector<std::string>& arguments);

 private:
  bool MakeNamespace();
  bool Connect(const std::string& outside, const std::string& outside_ip);
  bool RouteTo(const DockerEngine& other) const;
  bool Answers();
  // To be put before a command line, so that it runs where the engine's programs are.
  std::vector<std::string> AmongItsFiles() const;

  const EngineRelease release_;
  std::string folder_;
  std::string namespace_;
  std::string ip_;
  std::string second_ip_;
  std::string outside_ip_;
  std::unique_ptr<Guardian> guardian_;
  std::vector<std::string> arguments_;
  std::unique_ptr<Runtime> runtime_;
  std::unique_ptr<engine::Reactor> reactor_;
  std::unique_ptr<engine::Client> client_;
  std::unique_ptr<Process> process_;
};

}  // namespace swarm::test
