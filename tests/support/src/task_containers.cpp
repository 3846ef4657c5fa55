#include "support/task_containers.h"

#include "support/docker_engine.h"

namespace swarm::test {

NodeOptions ContainerNode(const Words& engine_flags) {
  return {.engine = true,
          .executor = R"({use: docker, default: true, engine: "$ENGINE", pull: missing, )"
                      R"(payload_dir: "$PAYLOAD", reconnect_maximum: 1s, call_timeout: 5s})",
          .engine_flags = engine_flags};
}

Words CreateService(const std::string& name, int replicas, const Words& more) {
  return Words{"service",         "create",         "--name",     name,
               "--image",         "busybox:latest", "--replicas", std::to_string(replicas),
               "--restart-delay", "100ms"} +
         (more.empty() ? Words{"--args", "serve"} : more);
}

std::set<std::string> RunningContainers(DockerEngine& engine, const std::string& service) {
  std::set<std::string> ids;
  for (const auto& container : engine.Containers({"com.docker.swarm.service.name=" + service})) {
    if (container["State"] == "running") ids.insert(container["Id"]);
  }
  return ids;
}

std::size_t CountTaskContainers(DockerEngine& engine) {
  return engine.Containers({"com.docker.swarm.task"}).size();
}

std::set<std::string> DoubledTasks(DockerEngine& engine) {
  std::set<std::string> seen;
  std::set<std::string> doubled;
  for (const auto& container : engine.Containers({"com.docker.swarm.task.id"})) {
    const std::string task = container["Labels"]["com.docker.swarm.task.id"];
    if (!seen.insert(task).second) doubled.insert(task);
  }
  return doubled;
}

}  // namespace swarm::test
