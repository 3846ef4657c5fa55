// The log levels, which can be changed at run time: one general level, and overrides for single
// modules.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/log.h"
#include "swarm/status.h"

namespace swarm {

// Threading: [any].
class SWARM_EXPORT LogLevels : public std::enable_shared_from_this<LogLevels> {
 public:
  struct Module {
    std::string name;
    LogLevel level;
    bool own;  // the module overrides the general level
  };

  LogLevel level() const;
  // Returns the modules that have a logger, sorted by name.
  std::vector<Module> modules() const;
  // Sets the general level, which applies to all modules without an override.
  void Set(LogLevel level);
  // Sets a module's override, or removes it if `level` is empty. For an unknown module, returns
  // NotFound with the names of all modules.
  Status SetFor(std::string_view module, std::optional<LogLevel> level);

  // Creates and returns the root backend, a spdlog logger with the same sinks as `plain`.
  // MakeLogger calls this before any other function.
  std::shared_ptr<spdlog::logger> Begin(const std::shared_ptr<spdlog::logger>& plain,
                                        LogLevel level);
  // Returns the backend of a module. If `backend` does not come from a LogLevels, it is returned
  // unchanged.
  static std::shared_ptr<spdlog::logger> ForModule(const std::shared_ptr<spdlog::logger>& backend,
                                                   std::string_view module);

 private:
  struct Entry {
    std::shared_ptr<spdlog::logger> backend;
    std::optional<LogLevel> own;
  };
  class Backend;

  mutable std::mutex mutex_;  // guards all below
  LogLevel level_ = LogLevel::kInfo;
  std::shared_ptr<spdlog::logger> root_;
  std::map<std::string, Entry, std::less<>> modules_;
};

// Returns "debug" and so on, as ParseLogLevel accepts them.
SWARM_EXPORT std::string_view LogLevelName(LogLevel level);

}  // namespace swarm
