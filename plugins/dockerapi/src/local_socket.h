// The unix socket of Docker's API, and the ways to it from containers and from /run/docker.sock.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "base/fd.h"
#include "privileges/docker_socket.h"
#include "swarm/provides.h"
#include "swarm/settings.h"

namespace swarm::dockerapi {

inline constexpr SettingDescriptor kTaskSocketSetting = {
    "task_socket",
    SettingType::kChoice,
    "auto",
    "Whether containers of tasks that mount /var/run/docker.sock get this API in place of the "
    "engine's. auto: with version 2, or if `engine` is set.",
    0,
    0,
    "auto,always,never"};
inline constexpr SettingDescriptor kLinkDockerSockSetting = {
    "link_docker_sock", SettingType::kBool, "true",
    "With version 2, make /run/docker.sock a link to this API's socket, if that lies in /run and "
    "the machine has no Docker Engine."};

class LocalSocket final : public Provides<privileges::DockerSocket> {
 public:
  // A node that cannot have the socket works without it.
  static Result<std::unique_ptr<LocalSocket>> Create(InstanceContext& context);

  // Hands the listening socket to the server. It is empty if there is none.
  base::Fd TakeListener() { return std::move(listener_); }

  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override { done(); }
  std::string PathForTasks() const override { return path_for_tasks_; }

 private:
  base::Fd listener_;
  std::string path_for_tasks_;
};

}  // namespace swarm::dockerapi
