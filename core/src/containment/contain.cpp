#include "containment/contain.h"

#include <cxxabi.h>

#include <array>
#include <csetjmp>
#include <cstdlib>
#include <exception>
#include <utility>

namespace swarm::containment {
namespace {

struct Frame {
  std::jmp_buf back{};
  const char* plugin = nullptr;
  std::optional<std::string>* failure = nullptr;
};

// This state is global, because the terminate handler takes no arguments.
thread_local Frame* innermost = nullptr;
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
  if (innermost == nullptr) {
    DescribeCurrentException().copy(fatal_exception.data(), fatal_exception.size() - 1);
    return earlier_handler();
  }
  *innermost->failure = DescribeCurrentException();
  // The C++ runtime treats std::terminate as the exception's catch block, so end that block.
  if (std::current_exception() != nullptr) abi::__cxa_end_catch();
  std::longjmp(innermost->back, 1);
}

// Runs `fn`, and records its exception in `frame`. This is separate from Contain, because after a
// longjmp, the function that called setjmp cannot rely on local variables that have changed.
[[gnu::noinline]] void Enter(Frame& frame, absl::FunctionRef<void()> fn) {
  if (setjmp(frame.back) != 0) return;
  try {
    fn();
  } catch (...) {
    *frame.failure = DescribeCurrentException();
  }
}

}  // namespace

std::optional<std::string> Contain(const char* plugin, absl::FunctionRef<void()> fn) noexcept {
  InstallTerminateHandler();
  std::optional<std::string> failure;
  Frame frame{.plugin = plugin, .failure = &failure};
  Frame* const outer = std::exchange(innermost, &frame);
  Enter(frame, fn);
  innermost = outer;
  return failure;
}

const char* ContainedPlugin() noexcept {
  return innermost != nullptr ? innermost->plugin : nullptr;
}

void InstallTerminateHandler() {
  [[maybe_unused]] static const bool installed =
      (earlier_handler = std::set_terminate(OnTerminate)) != nullptr;
}

const char* FatalException() noexcept { return fatal_exception.data(); }

}  // namespace swarm::containment
