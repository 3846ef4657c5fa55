// Runs one executor program behind the plugin executor-external, without a node.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "conformance/access_client.h"
#include "conformance/executor_suite.h"
#include "fakes/instance_context.h"
#include "fakes/router.h"
#include "fakes/task_networks.h"
#include "images/images.h"
#include "swarm_executor.pb.h"
#include "swarmd/v1/plugins.pb.h"

namespace swarm::conformance {

struct ProgramSetup {
  std::vector<std::string> command{};
  std::string image{};  // the image of all tasks; it needs `sh` and `sleep`
  Duration timeout = std::chrono::seconds(20);
  Duration start_timeout = std::chrono::minutes(10);
  Logger log{};
};

// The logs that a task has written so far.
struct Output {
  std::vector<LogLine> lines;
  std::optional<Status> end;

  std::vector<std::string> texts() const;
};

// A file that exists only in the container image that the rig provides. A program gets that image
// if its Description lists the field `root` as supported.
inline constexpr const char* kImageFile = "/conformance/from-image";

// Constructing the rig does not wait for the program. Call Describe for that.
class ProgramRig final : public ThreadedRig {
 public:
  explicit ProgramRig(ProgramSetup setup);
  ~ProgramRig() override;

  Executor& executor() override { return *static_cast<Executor*>(executor_->role()); }
  bool Restart() override {
    return RestartAfter([] {});
  }
  // Restarts the plugin and the program, and runs `meanwhile` while both are stopped.
  bool RestartAfter(const std::function<void()>& meanwhile);
  void RunForever(pb::ContainerSpec& container) override { Shell(container, "exec sleep 3600"); }
  void ExitWith(pb::ContainerSpec& container, int code) override;
  void IgnoreStop(pb::ContainerSpec& container) override;
  void FailToStart(pb::ContainerSpec& container) override;
  void Shell(pb::ContainerSpec& container, const std::string& script) const;

  // Waits until the program has started for the first time. An error says why it does not answer.
  Result<pb::NodeDescription> Describe();
  // Returns the program's description of itself.
  swarmd::executor::v1::Description ProgramDescription();
  // Calls the program directly, bypassing the plugin's controllers, and returns its answer.
  Result<swarmd::executor::v1::HealthResult> CheckHealth(const std::string& task_id,
                                                         const std::string& script,
                                                         Duration timeout);
  // State does what `swarmctl plugin ls` does, and Replace what `swarmctl plugin restart` does.
  swarmd::v1::Plugin State();
  Status Replace();
  // Sends the signal to the program's process group, and waits until the restarted program answers.
  bool SignalAndAwaitNext(int signal);

  // Reads the task's logs into `output` for as long as the result exists. Access `output` only
  // inside Until.
  std::shared_ptr<void> Read(Controller& task, bool follow, std::int64_t tail, std::int64_t since,
                             const std::shared_ptr<Output>& output);
  Output ReadAll(Controller& task, std::int64_t tail = 0, std::int64_t since = 0);

  const std::string& folder() const { return folder_; }
  // Set the fake's public members before the first task starts.
  fakes::FakeTaskNetworks& networks() { return networks_; }

 private:
  void Open();
  void Close();
  Result<Payload> CallPlugins(const std::string& method, Payload request);

  const ProgramSetup setup_;
  const std::unique_ptr<Runtime> runtime_;
  const std::unique_ptr<Network> network_;
  std::string folder_;
  fakes::MemoryRouter router_;
  fakes::FakeTaskNetworks networks_;
  std::unique_ptr<images::Images> images_;
  ExecutorParameters parameters_;
  fakes::FakeContext context_;
  std::unique_ptr<Instance> service_;
  std::unique_ptr<Instance> executor_;
};

// Returns a factory for ExecutorSuite. Its rigs wait until the program answers.
ExecutorFactory FactoryOf(const ProgramSetup& setup);

}  // namespace swarm::conformance
