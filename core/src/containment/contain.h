// Catches the exceptions of a plugin, also those that meet a noexcept function of the plugin.
// Threading: [any].
#pragma once

#include <absl/functional/function_ref.h>

#include <optional>
#include <string>

namespace swarm::containment {

// Runs `fn` as code of `plugin`. Returns the message of the exception that has ended it, if any.
//
// Most functions that the host calls are noexcept, so an exception there calls std::terminate. The
// terminate handler then jumps back to this call. That skips the destructors of the noexcept
// function's own variables, so the plugin's instance must not be given further work.
std::optional<std::string> Contain(const char* plugin, absl::FunctionRef<void()> fn) noexcept;

// The plugin of the innermost Contain on this thread, or null. A signal handler may call it.
const char* ContainedPlugin() noexcept;

// Installs the terminate handler. Outside of Contain, std::terminate still ends the process.
void InstallTerminateHandler();
// The message of the exception that is ending the process, or "". A signal handler may call it.
const char* FatalException() noexcept;

}  // namespace swarm::containment
