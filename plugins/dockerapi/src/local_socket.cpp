#include "local_socket.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "socket_mounts.h"
#include "swarm/gateway.h"

namespace swarm::dockerapi {
namespace {

// Returns the real path of the socket's file, or nothing.
std::filesystem::path SocketFileOf(const base::Fd& listener) {
  sockaddr_un address{};
  socklen_t size = sizeof address - 1;
  if (getsockname(listener.get(), reinterpret_cast<sockaddr*>(&address), &size) != 0) return {};
  std::error_code ignored;
  return std::filesystem::canonical(address.sun_path, ignored);
}

// Looks for the dockerd executable, not its socket. A stopped engine has no socket, but its clients
// must not reach the cluster instead.
bool IsEngineInstalled() {
  constexpr const char* kPrograms[] = {"/usr/bin/dockerd", "/usr/sbin/dockerd",
                                       "/usr/local/bin/dockerd", "/usr/local/sbin/dockerd",
                                       "/snap/docker/current/bin/dockerd"};
  return std::ranges::any_of(kPrograms, [](const char* path) { return ::access(path, X_OK) == 0; });
}

// Creates or removes the link /run/docker.sock. The link does not hinder an engine that is
// installed later, because dockerd and systemd replace the file at their path. Like the socket
// file, the link stays when the node stops.
void UpdateStandardLink(const std::filesystem::path& socket, bool wanted, const Logger& logger) {
  if (socket.parent_path() != "/run") return;
  const std::filesystem::path link = "/run/docker.sock";
  std::error_code error;
  if (!wanted || IsEngineInstalled()) {
    if (std::filesystem::read_symlink(link, error) == socket.filename()) unlink(link.c_str());
    return;
  }
  std::filesystem::create_symlink(socket.filename(), link, error);
  if (error && std::filesystem::read_symlink(link, error) != socket.filename()) {
    logger.Info(
        "/run/docker.sock is in use or cannot be created; give Docker's clients this socket",
        {{"socket", socket.string()}});
  }
}

}  // namespace

Result<std::unique_ptr<LocalSocket>> LocalSocket::Create(InstanceContext& context) {
  auto out = std::make_unique<LocalSocket>();
  Gateway* gateway = FindGateway(context);
  if (gateway == nullptr) return out;
  const Result<int> listener = gateway->ListenBesideControl("docker");
  if (!listener.ok()) {
    context.logger().Info("Docker's clients have no socket here",
                          {{"reason", listener.status().message()}});
    return out;
  }
  out->listener_.Reset(*listener);
  const std::filesystem::path path = SocketFileOf(out->listener_);
  RenewSocketMounts(path, context.logger());

  const Settings& settings = context.settings();
  // Tasks that mount Docker's socket get this socket instead. On a node with an engine they lose
  // nothing by that, because this socket forwards their requests to the engine.
  if (settings.GetString("task_socket") != "never") {
    out->paths_for_tasks_.full = path;
    out->OpenViewerSocket(*gateway, context.logger());
  }
  // Make no link if `engine` is set: it may name the link, and this node would then call itself.
  const std::string& engine = settings.GetString("engine");
  const bool has_engine = !engine.empty() && engine != "auto";
  UpdateStandardLink(path, !has_engine && settings.GetBool("link_docker_sock"), context.logger());
  return out;
}

void LocalSocket::OpenViewerSocket(Gateway& gateway, const Logger& logger) {
  const Result<int> listener = gateway.ListenBesideControl("viewer");
  if (!listener.ok()) {
    return logger.Warn("tasks with the label swarm.docker-socket=viewer cannot run here",
                       {{"reason", listener.status().message()}});
  }
  viewer_listener_.Reset(*listener);
  paths_for_tasks_.viewer = SocketFileOf(viewer_listener_);
  RenewSocketMounts(paths_for_tasks_.viewer, logger);
}

}  // namespace swarm::dockerapi
