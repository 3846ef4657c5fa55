// The lowest level that is logged, which can be changed while the program runs: for all modules,
// and for single ones.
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
    bool own;  // not that of all
  };

  LogLevel level() const;
  // Those that have a logger, by name.
  std::vector<Module> modules() const;
  // Of all modules but those with a level of their own.
  void Set(LogLevel level);
  // Nothing: the one of all. NotFound names the modules that there are.
  Status SetFor(std::string_view module, std::optional<LogLevel> level);

  // For MakeLogger, before any other call: what writes as `plain` does.
  std::shared_ptr<spdlog::logger> Begin(const std::shared_ptr<spdlog::logger>& plain,
                                        LogLevel level);
  // The backend of a module; `backend` itself if it is none of ours.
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

// "debug" and so on, as ParseLogLevel takes them.
SWARM_EXPORT std::string_view LogLevelName(LogLevel level);

}  // namespace swarm
