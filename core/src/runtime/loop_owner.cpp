#include "runtime/loop_owner.h"

#include <utility>

namespace swarm::runtime {
namespace {

thread_local const char* current_owner = nullptr;

}  // namespace

LoopOwner::LoopOwner(const char* plugin) noexcept : outer_(std::exchange(current_owner, plugin)) {}

LoopOwner::~LoopOwner() { current_owner = outer_; }

const char* LoopOwner::Current() noexcept { return current_owner; }

}  // namespace swarm::runtime
