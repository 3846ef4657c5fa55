#include "container_paths.h"

#include <fcntl.h>
#include <limits.h>
#include <linux/openat2.h>
#include <unistd.h>

#include <algorithm>

#include "supervisor/mount_calls.h"

namespace swarm::executor_oci {
namespace {

// The kernel has the same limit.
constexpr int kMostLinks = 40;

}  // namespace

void ContainerPaths::Mount(const std::string& target, const std::string& source) {
  // Forget the mounts below the new mount, which hides them. Their targets begin with `target` +
  // '/', and '0' is the next character after '/'.
  sources_.erase(sources_.lower_bound(target + '/'), sources_.lower_bound(target + '0'));
  sources_[target] = source;
}

std::optional<std::string> ContainerPaths::Resolve(const std::string& path) const {
  std::string resolved;
  std::string rest = path;
  for (int links = 0; !rest.empty();) {
    const std::string name = rest.substr(0, rest.find('/'));
    rest.erase(0, name.size() + 1);
    if (name.empty() || name == ".") continue;
    if (name == "..") {
      resolved.resize(std::min(resolved.rfind('/'), resolved.size()));
    } else if (const std::string link = ReadLink(resolved, name); link.empty()) {
      resolved.append("/").append(name);
    } else {
      if (link.starts_with('/')) resolved.clear();
      rest.insert(0, link + "/");
      ++links;
    }
    if (links > kMostLinks || resolved.size() >= PATH_MAX) return std::nullopt;
  }
  return resolved.empty() ? "/" : resolved;
}

base::Fd ContainerPaths::Open(const std::string& path) const {
  const auto resolved = Resolve(path);
  return resolved ? OpenResolved(*resolved) : base::Fd();
}

base::Fd ContainerPaths::OpenResolved(const std::string& path) const {
  std::string target = path;
  while (!sources_.contains(target)) target.resize(target.rfind('/'));
  const std::string& source = sources_.at(target);
  if (source.empty()) return base::Fd();
  if (target == path) return base::Fd(open(source.c_str(), O_PATH | O_CLOEXEC));
  // Refuse symlinks: a running container may have replaced a folder by a link since the path was
  // resolved.
  return supervisor::OpenBelow(source, "." + path.substr(target.size()),
                               RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS);
}

std::string ContainerPaths::ReadLink(const std::string& folder, const std::string& name) const {
  const base::Fd parent = OpenResolved(folder);
  char link[PATH_MAX];
  const ssize_t size = parent ? readlinkat(parent.get(), name.c_str(), link, sizeof link) : 0;
  return size > 0 ? std::string(link, static_cast<std::size_t>(size)) : "";
}

}  // namespace swarm::executor_oci
