#include "name_files.h"

#include <string>

#include "attachment/start_gate.h"

namespace swarm::executor_docker {

Status WriteNames(const ContainerView& container, const ConnectedTask& connected) {
  const std::string before = attachment::ReadContainerFile(container.hosts_path);
  std::string hosts = before;
  if (!hosts.empty() && !hosts.ends_with('\n')) hosts += '\n';
  std::string names = container.hostname;
  if (!container.domain.empty()) names = names + "." + container.domain + " " + names;
  for (const std::string& address : connected.addresses) {
    const std::string line = address.substr(0, address.find('/')) + "\t" + names + "\n";
    if (("\n" + hosts).find("\n" + line) == std::string::npos) hosts += line;
  }
  if (hosts != before)
    SWARM_RETURN_IF_ERROR(attachment::WriteContainerFile(container.hosts_path, hosts));
  if (connected.resolv_conf.empty() ||
      attachment::ReadContainerFile(container.resolv_conf_path) == connected.resolv_conf) {
    return {};
  }
  return attachment::WriteContainerFile(container.resolv_conf_path, connected.resolv_conf);
}

}  // namespace swarm::executor_docker
