// How swarm-unpack reports, fails and writes.
#pragma once

#include <archive.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "helper_protocol.h"

namespace swarm::images::helper {

void PrintField(std::string_view field);
[[noreturn]] void Fail(HelperExit code, const std::string& why);
[[noreturn]] void FailToRead(archive* from);
// Fails with errno's text if `result` is negative, and else returns it.
int Check(int result, std::string_view action, std::string_view path);

// Writes to a disk, and fails before less than a reserve is free on it.
class DiskWriter {
 public:
  // `on_disk` is any descriptor on that disk.
  DiskWriter(int on_disk, std::uint64_t reserve) : on_disk_(on_disk), reserve_(reserve) {}

  void Write(int fd, std::string_view bytes, std::string_view path);
  // Counts space that is taken in another way.
  void Count(std::uint64_t bytes);

 private:
  const int on_disk_;
  const std::uint64_t reserve_;
  std::uint64_t unchecked_ = 0;
};

}  // namespace swarm::images::helper
