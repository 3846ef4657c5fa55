#include "links/network_namespace.h"

#include <fcntl.h>
#include <linux/nsfs.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include <cerrno>
#include <utility>

#include "errors.h"
#include "swarm/check.h"

namespace swarm::links {
namespace {

constexpr const char* kThreadNamespacePath = "/proc/thread-self/ns/net";

}  // namespace

Result<NetworkNamespace> NetworkNamespace::At(const std::string& path) {
  base::Fd file(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file) return KernelError(errno, "open the network namespace " + path);
  if (ioctl(file.get(), NS_GET_NSTYPE) != CLONE_NEWNET) {
    return Status(Code::kInvalidArgument, path + " is not a network namespace");
  }
  return NetworkNamespace(std::move(file));
}

Result<NetworkNamespace> NetworkNamespace::Current() { return At(kThreadNamespacePath); }

Result<NetworkNamespace> NetworkNamespace::Make() {
  SWARM_ASSIGN_OR_RETURN(const NetworkNamespace before, Current());
  // First test that this thread can re-enter its current namespace. Root in a user namespace may
  // create a network namespace, but may not return to the host's.
  if (setns(before.fd(), CLONE_NEWNET) != 0 || unshare(CLONE_NEWNET) != 0) {
    return KernelError(errno, "make a network namespace");
  }
  Result<NetworkNamespace> made = Current();
  SWARM_CHECK(setns(before.fd(), CLONE_NEWNET) == 0, "a thread can return to its namespace");
  return made;
}

bool NetworkNamespace::Is(const NetworkNamespace& other) const {
  struct stat own{};
  struct stat others{};
  return fstat(fd(), &own) == 0 && fstat(other.fd(), &others) == 0 && own.st_ino == others.st_ino &&
         own.st_dev == others.st_dev;
}

Status NetworkNamespace::Inside(absl::FunctionRef<Status()> work) const {
  SWARM_ASSIGN_OR_RETURN(const NetworkNamespace before, Current());
  if (setns(fd(), CLONE_NEWNET) != 0) return KernelError(errno, "enter a network namespace");
  Status status = work();
  SWARM_CHECK(setns(before.fd(), CLONE_NEWNET) == 0, "a thread can return to its namespace");
  return status;
}

std::string ReadSetting(const std::string& path) {
  const base::Fd file(open(("/proc/sys/" + path).c_str(), O_RDONLY | O_CLOEXEC));
  std::string value(64, '\0');
  const ssize_t size = file ? read(file.get(), value.data(), value.size()) : 0;
  value.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
  while (!value.empty() && value.back() == '\n') value.pop_back();
  return value;
}

Status WriteSetting(const std::string& path, const std::string& value) {
  if (ReadSetting(path) == value) return Status::Ok();
  const base::Fd file(open(("/proc/sys/" + path).c_str(), O_WRONLY | O_CLOEXEC));
  if (!file || write(file.get(), value.data(), value.size()) < 0) {
    return KernelError(errno, "set /proc/sys/" + path + " to " + value);
  }
  return Status::Ok();
}

}  // namespace swarm::links
