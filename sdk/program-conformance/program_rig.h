// The plugin executor-external around one program, without a node.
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
  std::string image{};  // of all tasks; it needs `sh` and `sleep`
  Duration timeout = std::chrono::seconds(20);
  Duration start_timeout = std::chrono::minutes(10);
  Logger log{};
};

// What a task has written so far.
struct Output {
  std::vector<LogLine> lines;
  std::optional<Status> end;

  std::vector<std::string> texts() const;
};

// A file that only the image has which the rig gives to a program that names `root`.
inline constexpr const char* kImageFile = "/conformance/from-image";

// It does not wait for the program unless told to.
class ProgramRig final : public ThreadedRig {
 public:
  explicit ProgramRig(ProgramSetup setup);
  ~ProgramRig() override;

  Executor& executor() override { return *static_cast<Executor*>(executor_->role()); }
  bool Restart() override {
    return RestartAfter([] {});
  }
  // `meanwhile` runs while neither the plugin nor the program does.
  bool RestartAfter(const std::function<void()>& meanwhile);
  void RunForever(pb::ContainerSpec& container) override { Shell(container, "exec sleep 3600"); }
  void ExitWith(pb::ContainerSpec& container, int code) override;
  void IgnoreStop(pb::ContainerSpec& container) override;
  void FailToStart(pb::ContainerSpec& container) override;
  void Shell(pb::ContainerSpec& container, const std::string& script) const;

  // Waits for the first program. An error says why it does not answer.
  Result<pb::NodeDescription> Describe();
  // What the program has said of itself.
  swarmd::executor::v1::Description Claims();
  // Calls the program past the plugin's controllers, and returns its answer.
  Result<swarmd::executor::v1::HealthResult> CheckHealth(const std::string& task_id,
                                                         const std::string& script,
                                                         Duration timeout);
  // As `swarmctl plugin ls` and `swarmctl plugin restart`.
  swarmd::v1::Plugin State();
  Status Replace();
  // Sends the signal to the program's process group, and waits until another program answers.
  bool SignalAndAwaitNext(int signal);

  // Reads into `output`, which belongs to Until, for as long as the result exists.
  std::shared_ptr<void> Read(Controller& task, bool follow, std::int64_t tail, std::int64_t since,
                             const std::shared_ptr<Output>& output);
  Output ReadAll(Controller& task, std::int64_t tail = 0, std::int64_t since = 0);

  const std::string& folder() const { return folder_; }
  // Set its public members before the first task.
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

// A rig whose program answers, for ExecutorSuite.
ExecutorFactory FactoryOf(const ProgramSetup& setup);

}  // namespace swarm::conformance
