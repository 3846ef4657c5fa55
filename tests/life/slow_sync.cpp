// Preloaded into swarmd by a test: each sync waits for as many milliseconds as the file named by
// SWARM_TEST_SYNC_DELAY says. Lowering the number also releases syncs that are already waiting.
#include <sys/syscall.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <fstream>
#include <thread>

namespace {

std::chrono::milliseconds Delay() {
  long milliseconds = 0;
  if (const char* file = std::getenv("SWARM_TEST_SYNC_DELAY")) std::ifstream(file) >> milliseconds;
  return std::chrono::milliseconds(milliseconds);
}

int Sync(long call, int fd) {
  const auto begin = std::chrono::steady_clock::now();
  while (std::chrono::steady_clock::now() - begin < Delay()) {
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
  return static_cast<int>(syscall(call, fd));
}

}  // namespace

extern "C" __attribute__((visibility("default"))) int fdatasync(int fd) {
  return Sync(SYS_fdatasync, fd);
}
extern "C" __attribute__((visibility("default"))) int fsync(int fd) { return Sync(SYS_fsync, fd); }
