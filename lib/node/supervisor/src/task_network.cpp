#include "supervisor/task_network.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <utility>

#include "attachment/host_gateway.h"
#include "model/service.h"
#include "supervisor/network_files.h"
#include "supervisor/system.h"
#include "supervisor/task_names.h"

namespace swarm::supervisor {
namespace {

std::string MachineResolvConf() {
  std::string text = ReadWhole("/etc/resolv.conf");
  // 127.0.0.53 is systemd-resolved, which tasks cannot reach. Use its upstream servers instead.
  if (!text.contains("nameserver 127.0.0.53")) return text;
  std::string behind = ReadWhole("/run/systemd/resolve/resolv.conf");
  return behind.empty() ? text : behind;
}

// Returns the address for `host-gateway` if the network plugin provides none. A machine answers at
// each of its addresses on every interface, so any address will do.
std::string FirstMachineAddress() {
  ifaddrs* all = nullptr;
  if (getifaddrs(&all) != 0) return "";
  std::array<char, INET_ADDRSTRLEN> text{};
  for (const ifaddrs* one = all; one != nullptr && text[0] == 0; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || one->ifa_addr->sa_family != AF_INET) continue;
    if ((one->ifa_flags & (IFF_UP | IFF_LOOPBACK)) != IFF_UP) continue;
    inet_ntop(AF_INET, &reinterpret_cast<const sockaddr_in*>(one->ifa_addr)->sin_addr, text.data(),
              text.size());
  }
  freeifaddrs(all);
  return text.data();
}

std::string HostAddressFor(const pb::Task& task, TaskNetworks* networks) {
  if (networks == nullptr || task.spec().container().hosts().empty()) return "";
  auto* gateway = dynamic_cast<attachment::HostGateway*>(networks);
  return gateway != nullptr ? gateway->HostAddress() : FirstMachineAddress();
}

}  // namespace

Status WriteForAll(const std::string& path, const std::string& text) {
  const base::Fd file(open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644));
  if (file && fchmod(file.get(), 0644) == 0 && base::WriteAll(file.get(), text))
    return Status::Ok();
  return {Code::kUnknown, WithErrno("cannot write " + path)};
}

ConnectRequest RequestToConnect(const pb::Task& task, std::string network_namespace) {
  ConnectRequest request;
  request.task = task;
  request.network_namespace = std::move(network_namespace);
  // The task's short id serves as a name, as a container's id does in Docker.
  const std::string short_id = task.id().substr(0, 12);
  request.names = {short_id};
  if (const std::string name = HostnameOf(task); name != short_id) request.names.push_back(name);
  return request;
}

Status WriteNameFiles(const pb::Task& task, TaskNetworks* networks, const ConnectedTask& connected,
                      const std::string& folder) {
  const auto& service = task.spec().container().dns_config();
  SWARM_RETURN_IF_ERROR(WriteForAll(
      folder + "/resolv.conf", ResolvConf(service, connected.resolv_conf, MachineResolvConf())));
  return WriteForAll(folder + "/hosts",
                     HostsFile(task, connected.addresses, HostAddressFor(task, networks)));
}

Status CheckAllCarried(const TaskNetworks& networks, const pb::Task& task) {
  if (task.networks_size() < 2) return Status::Ok();
  pb::Task alone = task;
  for (const pb::NetworkAttachment& use : task.networks()) {
    const pb::NetworkSpec& spec = use.network().spec();
    alone.clear_networks();
    *alone.add_networks() = use;
    if (spec.annotations().name() == "bridge" || networks.Carries(alone)) continue;
    return {
        Code::kFailedPrecondition,
        "this node cannot connect the task to network " + spec.annotations().name() +
            ", which has the driver \"" + spec.driver_config().name() +
            "\"; replace it by an overlay network, or run the service with the executor docker"};
  }
  return Status::Ok();
}

TaskNetwork::TaskNetwork(TaskNetworks* networks, std::shared_ptr<const pb::Task> task)
    : networks_(model::Of(*task).HasNoNetwork() ? nullptr : networks),
      task_id_(task->id()),
      on_cluster_network_(networks_ != nullptr && networks_->Carries(*task)),
      task_(std::move(task)) {}

void TaskNetwork::Connect(std::int32_t pid, Function<void(Result<ConnectedTask>)> done) const {
  if (networks_ == nullptr) return done(ConnectedTask());
  networks_->Connect(RequestToConnect(*task_, "/proc/" + std::to_string(pid) + "/ns/net"),
                     std::move(done));
}

Status TaskNetwork::Take(const Result<ConnectedTask>& connected, const TaskFolder& folder) {
  if (!connected.ok()) return connected.status();
  if (!task_) return Status::Ok();
  const std::string path = folder.file("unconnected");
  // Open the pipe for reading too. The task may stop waiting at any time, and a write to a pipe
  // without a reader raises SIGPIPE.
  const base::Fd gate(open(path.c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC));
  // A missing pipe means that the command is not waiting. After any other error, it may be waiting.
  if (!gate && errno != ENOENT) return {Code::kUnavailable, WithErrno("cannot open " + path)};
  if (gate) {
    SWARM_RETURN_IF_ERROR(WriteNameFiles(*task_, networks_, *connected, folder.path()));
    if (!base::WriteAll(gate.get(), "!"))
      return {Code::kUnknown, WithErrno("cannot start the process")};
  }
  ports_ = connected->ports;
  task_.reset();
  return Status::Ok();
}

}  // namespace swarm::supervisor
