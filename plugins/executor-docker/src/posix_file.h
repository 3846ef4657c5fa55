// What the files that containers see are written with.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <string>
#include <string_view>

#include "swarm/status.h"

namespace swarm::executor_docker {

inline Status SystemError(const std::string& what) {
  return {Code::kFailedPrecondition, what + ": " + std::strerror(errno)};
}

class Descriptor {
 public:
  explicit Descriptor(int fd) : fd_(fd) {}
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;
  ~Descriptor() {
    if (fd_ >= 0) close(fd_);
  }
  int get() const { return fd_; }

 private:
  const int fd_;
};

inline bool WriteAll(int fd, std::string_view rest) {
  while (!rest.empty()) {
    const ssize_t count = write(fd, rest.data(), rest.size());
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return false;
    rest.remove_prefix(static_cast<std::size_t>(count));
  }
  return true;
}

// Empty if there is none.
inline std::string ReadAll(const std::string& path) {
  const Descriptor in(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::string out;
  char buffer[4096];
  for (ssize_t count = 1; in.get() >= 0 && count != 0;) {
    count = read(in.get(), buffer, sizeof buffer);
    if (count < 0 && errno != EINTR) break;
    if (count > 0) out.append(buffer, static_cast<std::size_t>(count));
  }
  return out;
}

}  // namespace swarm::executor_docker
