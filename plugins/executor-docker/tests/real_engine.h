// The executor on a real Docker Engine.
#pragma once

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "conformance/executor_suite.h"
#include "docker_executor.h"
#include "names.h"
#include "runtime/production.h"
#include "support/docker_engine.h"

namespace swarm::executor_docker {

using nlohmann::json;
using test::DockerEngine;
using testing::HasSubstr;
using namespace std::chrono_literals;

// One engine for all tests of this program.
class Engine : public testing::Environment {
 public:
  static DockerEngine& Get() { return *engine_; }
  // Returns a path of swarm-gate that every release of the engine can see.
  static std::string Gate() { return engine_->folder() + "/swarm-gate"; }
  void SetUp() override {
    if (const auto why = DockerEngine::Unavailable()) {
      // GTEST_SKIP in an Environment would report all cases as passed.
      std::cerr << "skipped: " << *why << "\n";
      std::exit(77);
    }
    engine_ = std::make_unique<DockerEngine>();
    std::filesystem::copy_file(test::BuildDirectory() + "/bin/swarm-gate", Gate());
    ASSERT_TRUE(engine_->Start(Arguments())) << engine_->log();
  }
  void TearDown() override { engine_.reset(); }

 protected:
  // Returns the arguments of dockerd.
  virtual std::vector<std::string> Arguments() { return {"--live-restore"}; }

 private:
  static inline std::unique_ptr<DockerEngine> engine_;
};

inline DockerOptions OptionsOf(DockerEngine& engine) {
  DockerOptions out;
  out.engine.address = *engine::ParseAddress(engine.address());
  out.pull = PullPolicy::kMissing;
  out.payload_dir = engine.folder() + "/payloads";
  out.reconnect_maximum = 500ms;
  return out;
}

class EngineRig final : public conformance::ThreadedRig {
 public:
  // Without `client`, the executor uses the engine's Unix socket.
  explicit EngineRig(TaskNetworks* networks = nullptr,
                     std::optional<engine::ClientOptions> client = {})
      : runtime_(MakeRuntime()), networks_(networks), client_(std::move(client)) {
    Open();
  }
  ~EngineRig() override { StopExecutor(); }
  Executor& executor() override { return *executor_; }
  DockerExecutor& docker() { return *executor_; }
  bool Restart() override {
    StopExecutor();
    Open();
    return true;
  }
  void RunForever(pb::ContainerSpec& container) override {
    SetCommand(container, {"sleep", "3600"});
  }
  void ExitWith(pb::ContainerSpec& container, int code) override {
    SetCommand(container, {"sh", "-c", "exit " + std::to_string(code)});
  }
  void IgnoreStop(pb::ContainerSpec& container) override {
    RunForever(container);
    container.set_stop_signal("SIGWINCH");
  }
  void FailToStart(pb::ContainerSpec& container) override {
    SetCommand(container, {"/no/such/program"});
    // With an init process, the start would succeed, and the container would fail only afterwards.
    container.clear_init();
  }

 private:
  // Sets the command. It runs under an init process, because the first process of a container
  // ignores the signals that it has no handler for.
  static void SetCommand(pb::ContainerSpec& container, const std::vector<std::string>& words) {
    container.set_image("busybox");
    container.mutable_init()->set_value(true);
    for (const std::string& word : words) container.add_args(word);
  }
  void Open() {
    DockerOptions options = OptionsOf(Engine::Get());
    if (client_) options.engine = *client_;
    auto connect = ConnectTo(*runtime_, options.engine);
    EngineMachine machine;
    machine.payloads = MakePayloadStore(options.payload_dir);
    machine.networks = networks_;
    machine.gate = Engine::Gate();
    machine.state_dir = Engine::Get().folder() + "/executor";
    executor_ = std::make_unique<DockerExecutor>(
        *runtime_, Logger(), std::move(options), std::move(connect), std::move(machine),
        *Allowance::Parse({"privileged", "device:/dev/null", "gpus"}));
    executor_->Start([](const Status& status) { EXPECT_TRUE(status.ok()) << status; });
  }
  void StopExecutor() {
    executor_->Stop([] {});
    executor_.reset();
  }
  std::unique_ptr<Runtime> runtime_;
  TaskNetworks* const networks_;
  const std::optional<engine::ClientOptions> client_;
  std::unique_ptr<DockerExecutor> executor_;
};

class FixedDependencies final : public Dependencies {
 public:
  Result<std::shared_ptr<const pb::Secret>> Secret(std::string_view) const noexcept override {
    auto secret = std::make_shared<pb::Secret>();
    secret->mutable_spec()->set_data("hush\n");
    return std::shared_ptr<const pb::Secret>(secret);
  }
  Result<std::shared_ptr<const pb::Config>> Config(std::string_view) const noexcept override {
    auto config = std::make_shared<pb::Config>();
    config->mutable_spec()->set_data("open\n");
    return std::shared_ptr<const pb::Config>(config);
  }
};

class RealEngineTest : public testing::Test {
 protected:
  using Method = void (Controller::*)(StepDone);

  explicit RealEngineTest(TaskNetworks* networks = nullptr) : rig_(networks) {}
  ~RealEngineTest() override {
    while (!controllers_.empty()) {
      EXPECT_TRUE(Run(*controllers_.back(), &Controller::Remove).status.ok());
      Close(*controllers_.back());
    }
    EXPECT_TRUE(engine_.Containers({std::string(kLabelTask)}).empty());
  }
  static pb::Task TaskOf(const std::string& text) {
    pb::Task task;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &task)) << text;
    return task;
  }
  Controller& Control(const pb::Task& task) {
    auto made = rig_.executor().NewController(task, std::make_shared<FixedDependencies>());
    EXPECT_TRUE(made.ok()) << made.status();
    controllers_.push_back(*std::move(made));
    return *controllers_.back();
  }
  void Close(Controller& controller) {
    auto closed = std::make_shared<bool>(false);
    controller.Close([this, closed] { rig_.Note([closed] { *closed = true; }); });
    EXPECT_TRUE(rig_.Until([closed] { return *closed; }));
    std::erase_if(controllers_, [&](const auto& one) { return one.get() == &controller; });
  }
  std::shared_ptr<std::optional<StepResult>> Begin(Controller& controller, Method method) {
    auto out = std::make_shared<std::optional<StepResult>>();
    (controller.*method)([this, out](StepResult result) {
      rig_.Note([out, result = std::move(result)]() mutable { *out = std::move(result); });
    });
    return out;
  }
  StepResult Await(const std::shared_ptr<std::optional<StepResult>>& pending) {
    EXPECT_TRUE(rig_.Until([&] { return pending->has_value(); })) << "did not end";
    return pending->value_or(StepResult());
  }
  StepResult Run(Controller& controller, Method method) { return Await(Begin(controller, method)); }
  // Waits for the task to exit, and returns its logs.
  std::string OutputOf(Controller& controller, bool* standard_error = nullptr) {
    auto text = std::make_shared<std::string>();
    auto end = std::make_shared<std::optional<Status>>();
    const auto reading =
        dynamic_cast<LogSource&>(controller)
            .Logs(
                true, 0, 0,
                [this, text, standard_error](LogLine line) {
                  rig_.Note([&] {
                    *text += line.data;
                    if (standard_error) *standard_error = line.standard_error;
                  });
                },
                [this, end](Status status) { rig_.Note([&] { *end = std::move(status); }); });
    EXPECT_TRUE(rig_.Until([end] { return end->has_value(); }));
    EXPECT_TRUE((*end)->ok()) << **end;
    return *text;
  }
  json InspectOf(Controller& controller) {
    const auto status = controller.ContainerStatus();
    EXPECT_TRUE(status.has_value());
    const auto reply =
        engine_.Call(engine::Request::Get("/containers/" + status->container_id() + "/json"));
    EXPECT_TRUE(reply.ok()) << reply.status;
    return *reply.Json();
  }

  DockerEngine& engine_ = Engine::Get();
  EngineRig rig_;
  std::vector<std::unique_ptr<Controller>> controllers_;
};

inline pb::Task Shell(const std::string& id, const std::string& script) {
  pb::Task task;
  task.set_id(id);
  task.set_node_id("nid");
  auto* spec = task.mutable_spec()->mutable_container();
  spec->set_image("busybox");
  spec->mutable_init()->set_value(true);
  spec->add_command("sh");
  spec->add_command("-c");
  spec->add_command(script);
  return task;
}

}  // namespace swarm::executor_docker
