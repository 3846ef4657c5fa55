// Serves swarmd.v1.Plugins: lists and restarts the programs of this node's external executors.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "program.h"
#include "swarm/provides.h"

namespace swarm::executor_external {

// The registry of programs, a role that is private to this plugin. Threading: [any].
class Programs {
 public:
  static constexpr const char* kRole = "external-programs/1";

  // Replaces an earlier program of that name.
  void Add(const std::shared_ptr<Program>& program);
  // Returns all programs, sorted by name.
  std::vector<std::shared_ptr<Program>> All() const;

 private:
  mutable std::mutex mutex_;
  std::map<std::string, std::weak_ptr<Program>> programs_;  // guarded by mutex_
};

// The node has one instance per external executor. Each knows all programs, but only the first
// serves the calls.
class PluginsService final : public Instance {
 public:
  static constexpr const char* kProvidedRole = Programs::kRole;
  static Result<std::unique_ptr<PluginsService>> Create(InstanceContext& context);
  explicit PluginsService(Router& router) : router_(router) {}

  void* role() noexcept override { return programs_.get(); }
  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;

 private:
  Status Register();

  Router& router_;
  // Shared with the handlers, which may still run after Stop.
  const std::shared_ptr<Programs> programs_ = std::make_shared<Programs>();
  std::unique_ptr<Registration> list_;
  std::unique_ptr<Registration> restart_;
};

}  // namespace swarm::executor_external
