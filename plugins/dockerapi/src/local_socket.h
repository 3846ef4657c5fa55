// The unix sockets of Docker's API, including the sockets for containers and the link
// /run/docker.sock.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "base/fd.h"
#include "privileges/docker_socket.h"
#include "swarm/gateway.h"
#include "swarm/provides.h"
#include "swarm/settings.h"

namespace swarm::dockerapi {

inline constexpr SettingDescriptor kTaskSocketSetting = {
    "task_socket",
    SettingType::kChoice,
    "auto",
    "Whether containers of tasks that mount /var/run/docker.sock get this API in place of the "
    "engine's, and whether tasks can get a viewer's socket. auto means always.",
    0,
    0,
    "auto,always,never"};
inline constexpr SettingDescriptor kLinkDockerSockSetting = {
    "link_docker_sock", SettingType::kBool, "true",
    "Make /run/docker.sock a link to this API's socket, if that socket is in "
    "/run and the machine has no Docker Engine."};

class LocalSocket final : public Provides<privileges::DockerSocket> {
 public:
  // If the socket cannot be opened, the node runs without it.
  static Result<std::unique_ptr<LocalSocket>> Create(InstanceContext& context);

  // Hands the listening socket to the server. The result is empty if there is no socket.
  base::Fd TakeListener() { return std::move(listener_); }
  // Like TakeListener, for the socket whose clients have a viewer's rights.
  base::Fd TakeViewerListener() { return std::move(viewer_listener_); }

  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override { done(); }
  privileges::SocketPaths PathsForTasks() const override { return paths_for_tasks_; }

 private:
  void OpenViewerSocket(Gateway& gateway, const Logger& logger);

  base::Fd listener_;
  base::Fd viewer_listener_;
  privileges::SocketPaths paths_for_tasks_;
};

}  // namespace swarm::dockerapi
