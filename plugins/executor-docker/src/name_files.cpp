#include "name_files.h"

#include <string>

#include "posix_file.h"

namespace swarm::executor_docker {
namespace {

// In place, since the container sees this very file and not what its name leads to.
Status Overwrite(const std::string& path, const std::string& text) {
  const Descriptor out(open(path.c_str(), O_WRONLY | O_TRUNC | O_NOFOLLOW | O_CLOEXEC));
  if (out.get() >= 0 && WriteAll(out.get(), text)) return {};
  return SystemError("cannot write the container's file " + path);
}

}  // namespace

Status WriteNames(const ContainerView& container, const ConnectedTask& connected) {
  const std::string before = ReadAll(container.hosts_path);
  std::string hosts = before;
  if (!hosts.empty() && !hosts.ends_with('\n')) hosts += '\n';
  std::string names = container.hostname;
  if (!container.domain.empty()) names = names + "." + container.domain + " " + names;
  for (const std::string& address : connected.addresses) {
    const std::string line = address.substr(0, address.find('/')) + "\t" + names + "\n";
    if (("\n" + hosts).find("\n" + line) == std::string::npos) hosts += line;
  }
  if (hosts != before) SWARM_RETURN_IF_ERROR(Overwrite(container.hosts_path, hosts));
  if (connected.resolv_conf.empty() ||
      ReadAll(container.resolv_conf_path) == connected.resolv_conf) {
    return {};
  }
  return Overwrite(container.resolv_conf_path, connected.resolv_conf);
}

}  // namespace swarm::executor_docker
