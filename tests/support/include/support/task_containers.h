// Tasks that are containers of a real engine, as that engine reports them.
#pragma once

#include <cstddef>
#include <set>
#include <string>

#include "support/test_cluster.h"

namespace swarm::test {

// Returns the options of a loopback node with its own engine. The node notices the engine's faults
// within seconds.
NodeOptions ContainerNode(const Words& engine_flags = {});

// Returns the arguments of `service create` for a service that uses an image of the engine, and
// restarts without a delay. `more` is appended. If it is empty, the tasks run the image's `serve`.
Words CreateService(const std::string& name, int replicas, const Words& more = {});

// Returns the ids of the running containers of a service.
std::set<std::string> RunningContainers(DockerEngine& engine, const std::string& service);
// Counts the containers that have a task's label, running or not.
std::size_t CountTaskContainers(DockerEngine& engine);
// Returns the tasks that have more than one container.
std::set<std::string> DoubledTasks(DockerEngine& engine);

}  // namespace swarm::test
