#include "supervisor/task_network.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "supervisor/network_files.h"
#include "supervisor/system.h"

namespace swarm::supervisor {
namespace {

std::string MachineResolvConf() {
  std::string text = ReadWhole("/etc/resolv.conf");
  // A server of the machine alone, which says elsewhere whom it asks itself.
  if (text.find("nameserver 127.0.0.53") == std::string::npos) return text;
  std::string behind = ReadWhole("/run/systemd/resolve/resolv.conf");
  return behind.empty() ? text : behind;
}

}  // namespace

Status WriteForAll(const std::string& path, const std::string& text) {
  const base::Fd file(open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644));
  if (file && fchmod(file.get(), 0644) == 0 && base::WriteAll(file.get(), text))
    return Status::Ok();
  return {Code::kUnknown, WithErrno("cannot write " + path)};
}

void TaskNetwork::Connect(std::int32_t pid, Function<void(Result<ConnectedTask>)> done) const {
  ConnectRequest request;
  request.task = *task_;
  request.network_namespace = "/proc/" + std::to_string(pid) + "/ns/net";
  // Its id takes the place of a container's.
  const std::string short_id = task_id_.substr(0, 12);
  request.names = {short_id};
  if (const std::string name = HostnameOf(*task_); name != short_id) request.names.push_back(name);
  networks_.Connect(std::move(request), std::move(done));
}

Status TaskNetwork::Take(const Result<ConnectedTask>& connected, const TaskFolder& folder) {
  if (!connected.ok()) return connected.status();
  if (!task_) return Status::Ok();
  // Also for reading: the task may stop waiting at any time, and a pipe without a reader raises a
  // signal in its writer.
  const base::Fd gate(open(folder.file("unconnected").c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC));
  if (gate) {
    const auto& service = task_->spec().container().dns_config();
    SWARM_RETURN_IF_ERROR(
        WriteForAll(folder.file("resolv.conf"),
                    ResolvConf(service, connected->resolv_conf, MachineResolvConf())));
    SWARM_RETURN_IF_ERROR(
        WriteForAll(folder.file("hosts"), HostsFile(*task_, connected->addresses)));
    if (!base::WriteAll(gate.get(), "!"))
      return {Code::kUnknown, WithErrno("cannot start the process")};
  }
  ports_ = connected->ports;
  task_.reset();
  return Status::Ok();
}

}  // namespace swarm::supervisor
