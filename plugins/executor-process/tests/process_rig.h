// The process executor on real threads, in a folder that goes with it.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "process_executor.h"
#include "supervised_rig.h"

namespace swarm::executor_process {

class ProcessRig final : public SupervisedRig {
 public:
  explicit ProcessRig(ProcessOptions options = {}) : ProcessRig(NewFolder(), std::move(options)) {}
  // In a folder that exists.
  ProcessRig(std::string folder, ProcessOptions options)
      : SupervisedRig(std::move(folder)), options_(std::move(options)) {
    Place(&options_);
    Open();
  }
  ~ProcessRig() override { Close(); }
  ProcessOptions& options() { return options_; }

 private:
  std::unique_ptr<ExecutorBase> MakeExecutor() override {
    return std::make_unique<ProcessExecutor>(runtime(), Logger(), options_);
  }
  ProcessOptions options_;
};

}  // namespace swarm::executor_process
