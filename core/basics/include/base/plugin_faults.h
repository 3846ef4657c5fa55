// How the core tells the shipped plugins that another plugin has failed.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

namespace swarm::base {

// The core logs a plugin's failure under this module prefix, followed by the plugin's name. Such a
// fault is reported as a problem immediately.
inline constexpr std::string_view kFailedPluginModule = "plugin.";

// Optional second interface of a NodeJudge (dynamic_cast), which has no other way to report errors.
class FallibleJudge {
 public:
  virtual ~FallibleJudge() = default;
  // Returns why the plugin gave no answer, or "". After a failure, the judge refuses every node.
  virtual std::string failure() const = 0;
};

// Optional second interface (dynamic_cast) of a placement filter or ranking that runs on another
// thread than its caller.
class AnswersOnThread {
 public:
  virtual ~AnswersOnThread() = default;
  // Returns the total time that the calling thread has spent on switching to the plugin's thread
  // and back. That time must not count against the plugin's time limit.
  virtual std::chrono::nanoseconds TimeInSwitches() const = 0;
};

}  // namespace swarm::base
