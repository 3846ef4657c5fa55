// Tests jemalloc with swarmd's configuration.
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

namespace swarm::daemon {
namespace {

constexpr std::size_t kBlockBytes = 100'000;

bool AsksForHugePages(const void* block) {
  const auto address = reinterpret_cast<std::uintptr_t>(block);
  std::ifstream mappings("/proc/self/smaps");
  bool inside = false;
  for (std::string line; std::getline(mappings, line);) {
    std::uintptr_t begin = 0;
    std::uintptr_t end = 0;
    char dash = 0;
    if (std::istringstream(line) >> std::hex >> begin >> dash >> end && dash == '-') {
      inside = begin <= address && address < end;
    }
    if (inside && line.starts_with("VmFlags:")) return line.find(" hg") != std::string::npos;
  }
  ADD_FAILURE() << "no mapping holds " << block;
  return false;
}

TEST(HeapTest, OnlyALargeHeapAsksForHugePages) {
  const std::vector<std::string> blocks(1000, std::string(kBlockBytes, 'x'));
  EXPECT_FALSE(AsksForHugePages(blocks.front().data()));
  EXPECT_EQ(AsksForHugePages(blocks.back().data()),
            std::filesystem::exists("/sys/kernel/mm/transparent_hugepage"));
}

// The first job on a loop's thread may free memory before the thread has allocated any. A deadlock
// shows as a timeout of the suite.
TEST(HeapTest, AThreadMayFreeBeforeItAllocates) {
  std::vector<std::string> blocks(50, std::string(kBlockBytes, 'x'));
  for (std::string& block : blocks) {
    std::thread([&block] { std::string().swap(block); }).join();
    EXPECT_LT(block.capacity(), kBlockBytes);
  }
}

}  // namespace
}  // namespace swarm::daemon
