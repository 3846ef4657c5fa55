// The Docker executor against the fake engine, on virtual time.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "conformance/executor_suite.h"
#include "docker_executor.h"
#include "fake_engine.h"
#include "swarm/simulation.h"

namespace swarm::executor_docker {

class DockerRig final : public conformance::VirtualRig {
 public:
  // `networks`: the node's. The folder payload_dir then has the containers' files too.
  explicit DockerRig(DockerOptions options = {}, Allowance allowance = {},
                     TaskNetworks* networks = nullptr)
      : sim_(7),
        runtime_(sim_.AddMachine("node").runtime()),
        engine_(runtime_),
        options_(options),
        allowance_(std::move(allowance)),
        networks_(networks) {
    if (networks) engine_.files = options.payload_dir + "/engine";
    engine_.images = {"busybox"};
    engine_.registry = {{"busybox:latest", ""}};
    Open();
  }
  ~DockerRig() override { Shut(); }

  Executor& executor() override { return *executor_; }
  bool Restart() override {
    Shut();
    Open();
    return true;
  }
  void RunForever(pb::ContainerSpec& container) override { Words(container, {"forever"}); }
  void ExitWith(pb::ContainerSpec& container, int code) override {
    Words(container, {"exit", std::to_string(code)});
  }
  void IgnoreStop(pb::ContainerSpec& container) override { Words(container, {"stubborn"}); }
  void FailToStart(pb::ContainerSpec& container) override { Words(container, {"broken"}); }
  bool TakeTooLong(pb::ContainerSpec& container) override {
    // A pull that never gets anywhere, of an image that the engine lacks.
    engine_.pull_time = std::chrono::hours(24);
    engine_.images.clear();
    RunForever(container);
    return true;
  }
  bool Until(const std::function<bool()>& condition) override {
    return sim_.RunUntil(condition, std::chrono::minutes(10));
  }

  Simulation& sim() { return sim_; }
  FakeEngine& engine() { return engine_; }
  DockerExecutor& docker() { return *executor_; }

  images::Archives* archives = nullptr;                // from the next Restart on
  const registry::NodeSettings* registries = nullptr;  // likewise

 private:
  static void Words(pb::ContainerSpec& container, const std::vector<std::string>& words) {
    container.set_image("busybox");
    for (const std::string& word : words) container.add_args(word);
  }
  void Open() {
    EngineMachine machine;
    if (!options_.payload_dir.empty()) machine.payloads = MakePayloadStore(options_.payload_dir);
    machine.networks = networks_;
    machine.archives = archives;
    machine.registries = registries;
    machine.gate = "/usr/bin/swarm-gate";
    machine.proc = engine_.files + "/proc";
    executor_ = std::make_unique<DockerExecutor>(
        runtime_, Logger(), options_,
        [this]() -> Result<Connection> { return Connection{nullptr, engine_.Connect()}; },
        std::move(machine), allowance_);
    executor_->Start([](const Status& status) { EXPECT_TRUE(status.ok()) << status; });
  }
  void Shut() {
    executor_->Stop([] {});
    executor_->Stop([] {});
    executor_.reset();
  }

  Simulation sim_;
  Runtime& runtime_;
  FakeEngine engine_;
  const DockerOptions options_;
  const Allowance allowance_;
  TaskNetworks* const networks_;
  std::unique_ptr<DockerExecutor> executor_;
};

}  // namespace swarm::executor_docker
