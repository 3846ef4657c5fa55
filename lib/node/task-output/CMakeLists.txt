# The files with the output of tasks, and searches in that output.
swarm_add_library(swarm_task_output SOURCES src/log_records.cpp src/query.cpp LINK swarm_base re2::re2)
