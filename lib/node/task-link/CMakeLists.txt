# The stream between a client's manager and the node of its task. plugins/task-streams tests it.
swarm_add_library(swarm_task_link SOURCES src/checks.cpp src/link.cpp LINK swarm::api)
