// Preloaded by a test: each second of an alarm lasts a millisecond.
#include <unistd.h>

extern "C" __attribute__((visibility("default"))) unsigned alarm(unsigned seconds) noexcept {
  return ualarm(seconds * 1000, 0) / 1000;
}
