// Catches a plugin's exceptions, and describes those that end the process.
// Threading: [any].
#pragma once

#include <absl/functional/function_ref.h>

#include <optional>
#include <string>

namespace swarm::containment {

// Runs `fn` as code of `plugin`. If it throws, returns the exception's message. An exception that
// leaves a noexcept function ends the process instead, and counts as a crash of `plugin`.
std::optional<std::string> Contain(const char* plugin, absl::FunctionRef<void()> fn) noexcept;

// Returns the plugin of the innermost Contain on this thread, or null. Safe in a signal handler.
const char* ContainedPlugin() noexcept;

// Makes std::terminate record FatalException before it ends the process. Call it once.
void InstallTerminateHandler();
// Returns the message of the exception that is terminating the process, or "". Safe in a signal
// handler.
const char* FatalException() noexcept;

}  // namespace swarm::containment
