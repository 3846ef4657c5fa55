// How a plugin tells `swarmd check`, `swarmctl init` and `join` what this machine lacks:
//
//   constexpr UnitDescriptor kUnits[] = {..., machine_check::UnitFor<&CheckMachine>()};
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "swarm/provides.h"

namespace swarm::machine_check {

struct Finding {
  bool error = false;  // if false, this is a warning, and the node can still run
  std::string text;    // one line that includes the remedy
};

struct Report {
  std::string state_dir;  // the node's state folder; it may not exist yet
  // False for `init` and `join`, which skip slow probes and features that few services need.
  bool thorough = false;
  std::vector<Finding> findings = {};

  void Error(std::string text) { findings.push_back({true, std::move(text)}); }
  void Warn(std::string text) { findings.push_back({false, std::move(text)}); }
  void Require(const Status& status) {
    if (!status.ok()) Error(status.message());
  }
};

// A provider of this role may also be created without a running node. Its context then has only the
// settings.
class Check {
 public:
  static constexpr const char* kRole = "machine-check/1";

  virtual ~Check() = default;
  // [blocking] Changes nothing on the machine.
  virtual void Run(Report& report) const noexcept = 0;
};

template <void (*kProbe)(const Settings&, Report&)>
class CheckWith final : public Provides<Check> {
 public:
  static Result<std::unique_ptr<CheckWith>> Create(InstanceContext& context) {
    return std::make_unique<CheckWith>(context.settings());
  }
  explicit CheckWith(const Settings& settings) : settings_(settings) {}

  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override { done(); }
  void Run(Report& report) const noexcept override { kProbe(settings_, report); }

 private:
  const Settings& settings_;
};

template <void (*kProbe)(const Settings&, Report&)>
constexpr UnitDescriptor UnitFor() {
  return UnitOf<CheckWith<kProbe>>(Scope::kNode);
}

// Returns the message for missing kernel options. `loss` is the consequence, such as "no container
// starts".
inline std::string KernelLacks(const std::string& options, const std::string& loss) {
  return "the kernel lacks " + options + ", so " + loss +
         "; install the kernel's missing modules, or boot a kernel that has this";
}

}  // namespace swarm::machine_check
