// Output, error handling and disk writes for swarm-unpack.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "helper_protocol.h"
#include "tar/reader.h"

namespace swarm::images::helper {

void PrintField(std::string_view field);
[[noreturn]] void Fail(HelperExit code, const std::string& why);
[[noreturn]] void FailToRead(const tar::Reader& from);
// Fails with errno's text if `result` is negative. Otherwise returns `result`.
int Check(int result, std::string_view action, std::string_view path);

// Writes to a disk, and fails before the free space falls below a reserve.
class DiskWriter {
 public:
  // `on_disk` is any descriptor on that disk.
  DiskWriter(int on_disk, std::uint64_t reserve) : on_disk_(on_disk), reserve_(reserve) {}

  void Write(int fd, std::string_view bytes, std::string_view path);
  // Accounts for disk space that is used other than through Write.
  void Count(std::uint64_t bytes);

 private:
  const int on_disk_;
  const std::uint64_t reserve_;
  std::uint64_t unchecked_ = 0;
};

}  // namespace swarm::images::helper
