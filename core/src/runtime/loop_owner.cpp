#include "runtime/loop_owner.h"

#include <exception>
#include <utility>

namespace swarm::runtime {
namespace {

thread_local const char* current_owner = nullptr;

}  // namespace

LoopOwner::LoopOwner(const char* plugin) noexcept : outer_(std::exchange(current_owner, plugin)) {}

// An exception that passes here ends the process, and the crash report needs the plugin's name.
LoopOwner::~LoopOwner() {
  if (std::uncaught_exceptions() == 0) current_owner = outer_;
}

const char* LoopOwner::Current() noexcept { return current_owner; }

}  // namespace swarm::runtime
