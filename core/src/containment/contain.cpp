#include "containment/contain.h"

#include <cxxabi.h>

#include <array>
#include <cstdlib>
#include <exception>
#include <utility>

namespace swarm::containment {
namespace {

// This state is global, because the handlers of signals and of std::terminate read it.
thread_local const char* contained_plugin = nullptr;
std::terminate_handler earlier_handler = nullptr;
std::array<char, 256> fatal_exception{};

std::string DescribeCurrentException() {
  if (std::current_exception() == nullptr) return "std::terminate was called";
  const char* mangled = abi::__cxa_current_exception_type()->name();
  char* readable = abi::__cxa_demangle(mangled, nullptr, nullptr, nullptr);
  std::string type = readable != nullptr ? readable : mangled;
  std::free(readable);
  try {
    throw;
  } catch (const std::exception& error) {
    return type + ": " + error.what();
  } catch (...) {
    return type;
  }
}

void OnTerminate() {
  DescribeCurrentException().copy(fatal_exception.data(), fatal_exception.size() - 1);
  earlier_handler();
}

}  // namespace

std::optional<std::string> Contain(const char* plugin, absl::FunctionRef<void()> fn) noexcept {
  const char* const outer = std::exchange(contained_plugin, plugin);
  std::optional<std::string> failure;
  try {
    fn();
  } catch (...) {
    failure = DescribeCurrentException();
  }
  contained_plugin = outer;
  return failure;
}

const char* ContainedPlugin() noexcept { return contained_plugin; }

void InstallTerminateHandler() { earlier_handler = std::set_terminate(OnTerminate); }

const char* FatalException() noexcept { return fatal_exception.data(); }

}  // namespace swarm::containment
