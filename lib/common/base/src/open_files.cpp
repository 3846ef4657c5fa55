#include "base/open_files.h"

#include <cstdlib>
#include <string>

namespace swarm::base {
namespace {

// The original limit is kept in an environment variable, because each plugin has its own copy of
// this library and of its globals.
constexpr const char* kOriginalSoftLimit = "SWARMD_ORIGINAL_OPEN_FILES";

}  // namespace

void RaiseOpenFileLimit() {
  unsetenv(kOriginalSoftLimit);
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == limit.rlim_max) return;
  const rlimit raised{limit.rlim_max, limit.rlim_max};
  if (setrlimit(RLIMIT_NOFILE, &raised) != 0) return;
  setenv(kOriginalSoftLimit, std::to_string(limit.rlim_cur).c_str(), 1);
}

std::optional<rlimit> OriginalOpenFileLimit() {
  const char* text = std::getenv(kOriginalSoftLimit);
  rlimit limit{};
  if (text == nullptr || getrlimit(RLIMIT_NOFILE, &limit) != 0) return std::nullopt;
  // Somebody may have lowered this process's limit since it was raised. Never give a child more
  // than the current limit.
  const rlim_t original = std::strtoull(text, nullptr, 10);
  if (original >= limit.rlim_cur) return std::nullopt;
  return rlimit{original, limit.rlim_max};
}

}  // namespace swarm::base
