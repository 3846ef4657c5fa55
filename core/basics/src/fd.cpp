#include "base/fd.h"

#include <algorithm>
#include <cerrno>

namespace swarm::base {

std::string ReadAll(int fd, std::size_t limit) {
  std::string out;
  char buffer[4096];
  while (out.size() < limit) {
    const ssize_t count = read(fd, buffer, std::min(sizeof buffer, limit - out.size()));
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) break;
    out.append(buffer, static_cast<std::size_t>(count));
  }
  return out;
}

bool WriteAll(int fd, std::string_view data) {
  while (!data.empty()) {
    const ssize_t count = write(fd, data.data(), data.size());
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return false;
    data.remove_prefix(static_cast<std::size_t>(count));
  }
  return true;
}

}  // namespace swarm::base
