#include "attachment/start_gate.h"

#include <fcntl.h>

#include <cerrno>
#include <cstring>

#include "base/fd.h"

namespace swarm::attachment {
namespace {

Status SystemError(const std::string& what) {
  return {Code::kFailedPrecondition, what + ": " + std::strerror(errno)};
}

std::string LastStartFile(const std::string& pipe) {
  return pipe.substr(0, pipe.rfind('/')) + "/started";
}

}  // namespace

Result<bool> OpenGate(const std::string& pipe, const std::string& start) {
  const base::Fd out(open(pipe.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC));
  if (!out && errno == ENXIO) return WasOpened(pipe, start);
  if (!out) return SystemError("cannot open " + pipe);
  // If swarm-gate exits just now, this reader keeps the write from raising SIGPIPE here.
  const base::Fd reader(open(pipe.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  // Record the start before the write. If swarmd exits in between, swarm-gate is still waiting, and
  // the next swarmd sees that.
  const std::string note = LastStartFile(pipe);
  const base::Fd noted(open(note.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!noted || !base::WriteAll(noted.get(), start)) return SystemError("cannot write " + note);
  if (!base::WriteAll(out.get(), "1")) return SystemError("cannot write to " + pipe);
  return true;
}

bool WasOpened(const std::string& pipe, const std::string& start) {
  return !start.empty() && ReadContainerFile(LastStartFile(pipe)) == start;
}

// Also fails for a process that is exiting: it has no namespaces any more, so its mountinfo is
// empty.
Status CheckProcess(const std::string& process, const std::string& container_id) {
  const std::string mounts = ReadContainerFile(process + "/mountinfo");
  if (!mounts.empty() &&
      (mounts + ReadContainerFile(process + "/cgroup")).find(container_id) != std::string::npos) {
    return {};
  }
  return {Code::kFailedPrecondition,
          "the container's process " + process.substr(process.rfind('/') + 1) +
              " cannot be seen: the engine must run on this machine, and swarmd must see its "
              "processes"};
}

std::string ReadContainerFile(const std::string& path) {
  const base::Fd in(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  return in ? base::ReadAll(in.get()) : "";
}

Status WriteContainerFile(const std::string& path, const std::string& text) {
  const base::Fd out(open(path.c_str(), O_WRONLY | O_TRUNC | O_NOFOLLOW | O_CLOEXEC));
  if (out && base::WriteAll(out.get(), text)) return {};
  return SystemError("cannot write the container's file " + path);
}

}  // namespace swarm::attachment
