# Counts of running tasks that follow the store's events.
swarm_add_library(swarm_task_counts SOURCES src/running_tasks.cpp LINK swarm::api)
